/** Situations that run a few generated cases of `explore`, and judge only their access control. */
import type fc from 'fast-check';
import { findingOf, type Finding } from '../../../../models';
import { AuthService } from '../../../../src/api';
import { kinds } from '../../../plans/format/kinds';
import type { SearchContext } from '../../../plans/triage/earlier';
import {
  noVerdict,
  pass,
  unconfirmedVerdict,
  withoutProof,
  type Stage,
  type TestVerdict,
} from '../../../stage';
import { checkOf, type Situation } from '../../harness/situation';
import { hasFault, type Plan } from '../../../plans/format/plan';
import type { CaseResult } from '../../../plans/execute/caseResult';
import { isAboutPermissions } from '../../../plans/execute/failure';
import { Executor } from '../../../plans/execute/executor';
import { earlierOn, otherBuildOf } from '../../../plans/search/openExecutor';
import {
  detailsOf,
  findingOfDefect,
  reportedFinding,
  storyOf,
} from '../../../plans/search/results';
import { drawing, Search } from '../../../plans/search/search';
import type { Defect } from '../../../plans/triage/defects';

interface Focus {
  readonly plans: fc.Arbitrary<Plan>;
  readonly cases: number;
}

/** Faults make a run of several members slow, so a situation hardly shrinks such a plan. */
const SHRINK_MEMBERS_WITH_FAULTS = 18;

/** Builds a situation from its plans. Each case gets a new cluster with the situation's options. */
export function generated({
  plans,
  cases,
  ...rest
}: Omit<Situation, 'run' | 'category'> & Focus): Situation {
  const situation: Situation = {
    ...rest,
    category: 'access',
    tags: ['permissions'],
    replaysFailures: true,
    run: (stage, context) => searchOn(situation, { plans, cases }, stage, context),
  };
  return situation;
}

function verdictWithoutDefect({ doubts, totals, triage }: Search, cases: number): TestVerdict {
  const pending = triage.register.pending[0]?.reason;
  if (pending !== undefined) return unconfirmedVerdict(pending);
  if (totals.cases < cases)
    return noVerdict(doubts[0]?.reason ?? 'the generated tests did not finish');
  if (totals.compared < totals.answered / 2)
    return noVerdict('the store differs from the model in other ways, so few requests were judged');
  return pass({ requests: totals.compared, denied: totals.denied });
}

async function searchOn(
  situation: Situation,
  { plans, cases }: Focus,
  stage: Stage,
  context: SearchContext,
): Promise<TestVerdict> {
  const { directory = '', signal = new AbortController().signal } = stage.options;
  // A store without users is skipped here.
  await stage.done(stage.client.call(AuthService.userList, {}));
  await stage.close();
  const executor = new Executor({
    makeCluster: (place, options) =>
      context.makeCluster(place, { ...options, ...situation.clusterOptions }),
    hasOwnKeys: true,
    isKubernetes: false,
    directory,
    signal,
  });
  const { random, names } = stage;
  // With several members, a plan depends on the situation's options and cannot be replayed alone.
  const hasPlans = names.length === 1;
  const draw = drawing(plans, random);
  let lacksSnapshot = 'snapshotCount' in { ...situation.clusterOptions };
  const onResult = ({ used }: CaseResult): void => {
    lacksSnapshot &&= !used.has('snapshot');
  };
  const search = new Search({
    executor,
    ...(hasPlans && { earlier: earlierOn(stage, context.earlier) }),
    otherBuild: otherBuildOf(executor, stage, context.earlier, { ...situation.clusterOptions }),
    fit: (plan) =>
      plan.cluster.members === 1 && !plan.cluster.flags && !plan.steps.some(hasFault)
        ? plan
        : 'it needs another cluster',
    findingOf: (defect) => findingIn(situation, defect),
    choose: (number, known) => ({ ...draw(number, known), onResult }),
    sizes: [names.length],
    cases,
    directory,
    signal,
    // Another test reports every other failure, under a better name.
    isSought: (failure) => isAboutPermissions(failure) || failure.crash !== undefined,
    ...(names.length > 1 && { budget: () => ({ members: SHRINK_MEMBERS_WITH_FAULTS }) }),
  });
  await search.run();
  const { defects, triage } = search;
  if (defects[0] === undefined) {
    const verdict = verdictWithoutDefect(search, cases);
    return lacksSnapshot ? withoutProof(verdict, 'a member installed a snapshot') : verdict;
  }
  const findings = defects.map((defect) => {
    const own = {
      ...findingIn(situation, defect),
      ...(defect.builds && { builds: defect.builds }),
    };
    const finding = hasPlans ? reportedFinding(own, defect, search) : own;
    return { finding, lines: storyOf(defect), script: defect.script };
  });
  const { actual, expected } = defects[0].failure;
  return { verdict: 'fail', actual, expected, findings, doubt: triage.register.pending[0]?.reason };
}

function findingIn(situation: Situation, defect: Defect): Finding {
  const { kind, crash } = defect.failure;
  const { name, trigger } = situation;
  if (crash !== undefined) return findingOfDefect(defect);
  const details = detailsOf(defect);
  const isOwnKind = kind === kinds.unauthorized;
  return findingOf(isOwnKind ? checkOf(situation) : kind, {
    ...details,
    // Shrinking is the control: a plan that fails without a fault must not be blamed on one.
    ...(trigger === 'fault' && details.trigger !== 'fault' && { title: kind.failureTitle }),
    // Any example shows the situation's one defect, so two runs must not differ in their traits.
    traits: [],
    signature: isOwnKind ? name : `${name}:${kind.kind}`,
    trigger,
  });
}
