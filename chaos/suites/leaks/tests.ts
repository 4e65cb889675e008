/** The leak check as a test of `chaos memory`, and as three short tests of `verify`. */
import type { Finding } from '../../../models';
import { isInternalError } from '../../../src/base/helpers/internalError';
import type { TargetOptions } from '../../cluster/targets/makeTarget';
import type { EarlierDefects } from '../../plans/triage/earlier';
import { noVerdict, violation, type Stage, type TestContext } from '../../stage';
import { withGaugeChecks } from '../harness/aftermath';
import type { LongTest } from '../harness/scenario';
import type { Situation } from '../harness/situation';
import { acceptedLeaksOn } from './accepted';
import { findLeaks, generalScope, wholeScope, type LeakScope } from './builtIn';
import { withoutFatalForms } from './fatalForms';
import { leakCheck, resultsOf, type LeakOutcome } from './outcome';
import type { Script } from './trips/script';
import { leftWhileCompacted, unreadStreams } from './trips/streams';

export const clusterOptions: TargetOptions = {
  profiling: true,
  cheapStarts: true,
  oneCore: true,
  partitions: false,
  electionMs: 1_000,
  electionTicks: 20,
};

/** A member can rejoin only if it takes etcd's flags, which also shorten its log. */
async function run(
  first: Stage,
  scope: LeakScope,
  { earlier, startCluster }: TestContext<EarlierDefects>,
): Promise<LeakOutcome> {
  const isAccepted = await acceptedLeaksOn(first, earlier?.entries);
  const hasShortLog = first.cluster.capabilities.has('rejoin');
  return withoutFatalForms(first, startCluster, (stage, fatalForms) =>
    findLeaks(stage, { ...scope, isAccepted, fatalForms }, { hasShortLog }),
  );
}

export const leakTest: LongTest = {
  name: leakCheck.id,
  promise: leakCheck.title,
  needs: ['ownStore'],
  clusterOptions,
  seconds: 150,
  run: async (stage, context) => {
    const outcome = await run(stage, wholeScope, context);
    stage.notes.push(`The leak check had ${outcome.limits}.`);
    return resultsOf(outcome);
  },
};

/** The crash is the finding then, and the error only says where the check has stopped. */
function afterCrash({ crashes }: Stage, error: Error): LeakOutcome {
  if (crashes.length === 0 || isInternalError(error)) throw error;
  return {
    findings: [],
    counts: {},
    limits: '',
    doubt: `the leak check did not finish: ${error.message}`,
  };
}

/** Users' known.yaml may have the name of a situation as the signature of its finding. */
function situationOf(name: string, scope: LeakScope): Situation {
  const namesOf = ({ signature, leak }: Finding, i: number): Partial<Finding> =>
    scope.breadth === 'all' || i > 0
      ? { ...(scope.breadth === 'all' && { formerSignature: name }) }
      : {
          signature: name,
          leak: { ...leak!, otherSignatures: [signature, ...leak!.otherSignatures] },
        };
  return {
    ...leakTest,
    name,
    seconds: 110,
    failureTitle: leakCheck.failureTitle,
    category: leakCheck.category,
    trigger: 'client',
    replaysFailures: true,
    run: async (stage, context) => {
      const { findings, counts, limits, doubt } = await run(stage, scope, context).catch(
        (error: Error) => afterCrash(stage, error),
      );
      const hasCrashed = stage.crashes.length > 0;
      if (findings.length === 0 && !hasCrashed)
        return doubt ? noVerdict(doubt) : { verdict: 'ok', counts, limits };
      // A crash that is accepted must hide neither the leaks before it, nor the work that is left.
      const named = findings.map((one, i) => ({
        ...one,
        finding: { ...one.finding, ...namesOf(one.finding, i) },
      }));
      const actual = findings[0]?.finding.title ?? 'a member crashed';
      return { ...violation(actual, 'no growth'), findings: named, omitsCrashes: true, doubt };
    },
  };
}

/** etcd's gauges also show a watch that was freed twice, which no heap does. */
function watchSituation(script: Script, promise: string): Situation {
  const situation = situationOf(script.id, { scripts: [script], breadth: 'scripts', proofsMax: 1 });
  const alone = { ...clusterOptions, memberCount: 1 };
  const title = 'The gauges of a member did not return to normal after clients left their watches';
  return withGaugeChecks({ ...situation, promise, clusterOptions: alone, seconds: 8 }, 0, {
    title,
    cause: 'gauges',
  });
}

export const leakSituations: readonly Situation[] = [
  situationOf('memory-after-much-work', generalScope),
  watchSituation(
    unreadStreams,
    'Watch streams that clients abandon leave nothing behind in a member',
  ),
  watchSituation(
    leftWhileCompacted,
    'Watches from a compacted revision are freed exactly once when their client disconnects',
  ),
];
