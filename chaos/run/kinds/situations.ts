/** The situations as one test, since they share their retries and their time. Each reruns alone. */
import { join } from 'node:path';

import { inconclusive, type PropertyResult } from '../../../reports';
import { checkNameOf } from '../../../reports/result/checkNames';
import { beside } from '../../time/quiet';
import { EarlyScripts } from '../../stage/script/runScripts';
import { SituationJobs } from '../../suites/harness/runSituations';
import { checkOf, type Situation } from '../../suites/harness/situation';
import { hasPassed, situationResults } from '../../suites/harness/situationResults';
import type { SituationRun } from '../../suites/harness/situationRun';
import { hasTag, isInProfile } from '../../stage';
import { situations } from '../../suites/fixed';
import { singleJobTest, skippedTest, tested, type Session, type Test } from '../test';

export const SITUATIONS = 'situations';

/** The situations with these names, or all short ones, or as many as fit the `seconds`. */
export function situationsTest(
  names?: readonly string[],
  seconds?: number,
  all = situations,
): Test {
  const queue: Test['queue'] = (session) => {
    const { build, scheduler, progress } = session;
    // With `--auth`, default to the permission tests, since auth makes no difference to the others.
    const hasAuth = 'auth' in build.choice && build.choice.auth === true;
    // A comparison has its own upgrade, from the baseline.
    const isReplaced = ({ needs }: Situation): boolean =>
      session.other !== undefined &&
      needs.includes('upgrade') &&
      !(build.choice.kind === 'etcd' && build.choice.newer);
    const chosen = all.filter(
      (one) =>
        names?.includes(one.name) ?? ((!hasAuth || hasTag(one, 'permissions')) && !isReplaced(one)),
    );
    const early = new EarlyScripts(scheduler);
    const jobs = new SituationJobs(scheduler, {
      ...optionsOf(session),
      situations: chosen.filter((one) => whyExcluded(one, session) === undefined),
      seconds,
      areNamed: names !== undefined,
      runOnce: build.situation,
      onNotice: progress.line,
      onFailure: (name, checks) => {
        for (const { finding } of checks) if (finding?.breaks) session.broken.add(finding.breaks);
        session.announce?.(name, tested(test, { checks, again }).results);
        if (session.runsScripts && seconds === undefined) early.queue(checks);
      },
    });
    // A run must not pass without a situation that the user has named.
    const excluded = chosen.flatMap((one) => {
      const reason = names && whyExcluded(one, session);
      if (reason === undefined) return [];
      return { ...inconclusive(checkOf(one), {}, reason), notRun: [{ what: one.name, reason }] };
    });
    return async () => {
      const { results, notes } = await jobs.outcome();
      return { checks: [...early.attach(results), ...excluded], notes, again };
    };
  };
  const test = { name: [SITUATIONS, ...(names ?? [])].join(), queue };
  return test;
}

function optionsOf({ build: { makeCluster }, settings }: Session) {
  return { ...settings, makeCluster, directory: join(settings.directory, SITUATIONS) };
}

function whyExcluded(
  situation: Situation,
  { build, settings: { profile } }: Session,
): string | undefined {
  if (build.choice.kind === 'endpoints') return 'a short test must start its own cluster';
  return isInProfile(situation, profile) ? undefined : `it is not in the profile ${profile}`;
}

/** A comparison repeats the test anyway, and the other build is the control for a timeout. */
function again(result: PropertyResult): Test {
  const situation = situations.find((one) => checkOf(one).id === checkNameOf(result));
  if (situation === undefined) return skippedTest(result.id);
  const { name, seconds, runs: runCount = 1 } = situation;
  const run = async (session: Session) => {
    const runs: SituationRun[] = [];
    while (runs.length < runCount && runs.every(hasPassed))
      runs.push(await session.build.situation(situation, runs.length + 1, optionsOf(session)));
    return { checks: situationResults(situation, runs) };
  };
  const isSearch = hasTag(situation, 'search');
  return singleJobTest({
    name,
    rerunsAtOnce: isSearch || hasTag(situation, 'measured') ? 1 : 4,
    job: () => ({ seconds }),
    // A search has its plans held back one by one, and would otherwise wait for itself.
    run: (session) => (isSearch ? run(session) : beside(() => run(session))),
  });
}
