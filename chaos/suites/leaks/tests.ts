/** The leak check as a test of `chaos memory`, and as three short tests of `verify`. */
import type { TargetOptions } from '../../cluster/targets/makeTarget';
import { noVerdict, violation, type Stage } from '../../stage';
import { withGaugeChecks } from '../fixed/resources/aftermath';
import type { LongTest } from '../harness/scenario';
import type { Situation } from '../harness/situation';
import { findLeaks, generalScope, wholeScope, type LeakScope } from './builtIn';
import { leakCheck, resultsOf, type LeakOutcome } from './outcome';
import type { Script } from './scripts';
import { leftWhileCompacted, unreadStreams } from './watchScripts';

export const clusterOptions: TargetOptions = {
  profiling: true,
  cheapStarts: true,
  oneCore: true,
  partitions: false,
  electionMs: 1_000,
  electionTicks: 20,
};

/** A member can rejoin only if it takes etcd's flags, which also shorten its log. */
function run(stage: Stage, scope: LeakScope): Promise<LeakOutcome> {
  return findLeaks(stage, scope, stage.cluster.capabilities.has('rejoin'));
}

export const leakTest: LongTest = {
  name: leakCheck.id,
  promise: leakCheck.title,
  needs: ['ownStore'],
  clusterOptions,
  seconds: 150,
  run: async (stage) => {
    const outcome = await run(stage, wholeScope);
    stage.notes.push(`The leak check had ${outcome.limits}.`);
    return resultsOf(outcome);
  },
};

/** Users' known.yaml may have the name of a situation as the signature of its finding. */
function situationOf(name: string, scope: LeakScope): Situation {
  const names = scope.isBroad ? { formerSignature: name } : { signature: name };
  return {
    ...leakTest,
    name,
    seconds: 110,
    failureTitle: leakCheck.failureTitle,
    category: leakCheck.category,
    trigger: 'client',
    replaysFailures: true,
    run: async (stage) => {
      const { findings, counts, limits, doubt } = await run(stage, scope);
      if (stage.crashes.length > 0) return noVerdict('a member crashed');
      if (findings[0] === undefined)
        return doubt ? noVerdict(doubt) : { verdict: 'ok', counts, limits };
      const named = findings.map((one) => ({ ...one, finding: { ...one.finding, ...names } }));
      return { ...violation(findings[0].finding.title, 'no growth'), findings: named, doubt };
    },
  };
}

/** etcd's gauges also show a watch that was freed twice, which no heap does. */
function watchSituation(script: Script, promise: string): Situation {
  const situation = situationOf(script.id, { scripts: [script], isBroad: false, leaksMax: 1 });
  const alone = { ...clusterOptions, memberCount: 1 };
  const title = 'The gauges of a member did not return to normal after clients left their watches';
  return withGaugeChecks({ ...situation, promise, clusterOptions: alone, seconds: 8 }, 0, {
    title,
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
