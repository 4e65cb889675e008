/** Situations that run a few generated cases of `explore`, and judge only their access control. */
import type fc from 'fast-check';
import { findingOf, type Finding } from '../../../models';
import { AuthService } from '../../../src/api';
import { kinds } from '../../plans/format/kinds';
import {
  noVerdict,
  pass,
  unconfirmedVerdict,
  type Stage,
  type TestContext,
  type TestVerdict,
} from '../../stage';
import { checkOf, type Situation } from '../../runners/situation';
import type { Plan } from '../../plans/format/plan';
import { isAboutPermissions } from '../../plans/run/failure';
import { Ground } from '../../plans/run/ground';
import { describeUnconfirmed } from '../../plans/search/defects';
import { detailsOf, findingOfDefect, storyOf, withPlan } from '../../plans/search/results';
import { drawing, Search } from '../../plans/search/search';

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

function verdictWithoutDefect({ doubts, totals, register }: Search, cases: number): TestVerdict {
  const { unconfirmed } = register;
  if (unconfirmed[0]) return unconfirmedVerdict(describeUnconfirmed(unconfirmed[0]));
  if (totals.cases < cases) return noVerdict(doubts[0]?.reason ?? 'the cases did not finish');
  if (totals.compared < totals.answered / 2)
    return noVerdict('the store differs from the model in other ways, so few requests were judged');
  return pass({ requests: totals.compared, denied: totals.denied });
}

async function searchOn(
  situation: Situation,
  { plans, cases }: Focus,
  stage: Stage,
  context: TestContext,
): Promise<TestVerdict> {
  const { directory = '', signal = new AbortController().signal } = stage.options;
  // A store without users is skipped here.
  await stage.done(stage.client.call(AuthService.userList, {}));
  await stage.close();
  const ground = new Ground({
    makeCluster: (place, options) =>
      context.makeCluster(place, { ...options, ...situation.clusterOptions }),
    hasOwnKeys: true,
    isKubernetes: false,
    directory,
    signal,
  });
  const { random, names } = stage;
  const search = new Search({
    ground,
    choose: drawing(plans, random),
    sizes: [names.length],
    cases,
    directory,
    signal,
    // Another test reports every other failure, under a better name.
    isSought: (failure) => isAboutPermissions(failure) || failure.crash !== undefined,
    ...(names.length > 1 && { budget: () => ({ members: SHRINK_MEMBERS_WITH_FAULTS }) }),
  });
  await search.run();
  const [defect] = search.defects;
  if (defect === undefined) return verdictWithoutDefect(search, cases);
  const { kind, crash, actual, expected } = defect.failure;
  // With several members, a plan depends on the situation's options and cannot be replayed alone.
  const stored = (finding: Finding): Finding =>
    names.length === 1 ? withPlan(finding, defect) : finding;
  const failure = (finding: Finding): TestVerdict => ({
    verdict: 'fail',
    actual,
    expected,
    findings: [{ finding: stored(finding), lines: storyOf(defect), script: defect.script }],
  });
  const { name, trigger } = situation;
  if (crash !== undefined) return failure(findingOfDefect(defect));
  const details = detailsOf(defect);
  const isOwnKind = kind === kinds.unauthorized;
  const finding = findingOf(isOwnKind ? checkOf(situation) : kind, {
    ...details,
    // Shrinking is the control: a plan that fails without a fault must not be blamed on one.
    ...(trigger === 'fault' && details.trigger !== 'fault' && { title: kind.failureTitle }),
    // Any example shows the situation's one defect, so two runs must not differ in their traits.
    traits: [],
    signature: isOwnKind ? name : `${name}:${kind.kind}`,
    trigger,
  });
  return failure(finding);
}
