/** The generated cases of `verify`, as a job for the scheduler. It gets all spare time. */
import { join } from 'node:path';

import { skipped, type CheckResult, type RunReport } from '../../reports';
import type { Job, Slot } from '../schedule/job';
import type { Scheduler } from '../schedule/scheduler';
import { runTest, stoppedResult } from '../stage';
import { EXPLORE, exploreTest, finishSecondsOf, SHORT_CASES } from '../searches/explore/explore';
import { casesCheck } from '../plans/search/results';
import { makeTarget, withoutUsers } from '../targets/makeTarget';
import type { ApiJob } from './apiJob';
import { flawsIn } from './leads';
import type { PartOptions } from './options';

/** The usual time of a case, with several of them side by side. */
const CASE_SECONDS = 1.5;

export class ExploreJob {
  readonly notes: string[] = [];
  faults: RunReport['faults'] = [];
  private finished: readonly CheckResult[] | undefined;

  constructor(
    private readonly scheduler: Scheduler,
    private readonly options: PartOptions,
    private readonly api: ApiJob,
    after?: Job,
  ) {
    const { cases } = options.amounts;
    const run = (slot: Slot): Promise<void> => this.run(slot);
    if (cases === 0) this.finished = [skipped(casesCheck, 'this part was not requested')];
    else
      scheduler.add({
        name: EXPLORE,
        kind: 'generated',
        part: EXPLORE,
        isFirstSlice: true,
        seconds: cases * CASE_SECONDS,
        isElastic: true,
        after,
        run,
      });
  }

  get results(): readonly CheckResult[] {
    const results = this.finished ?? [this.scheduler.leftOutResult(casesCheck, EXPLORE)];
    return results.map((result) => ({ ...result, id: `${EXPLORE}/${result.id}` }));
  }

  private async run({ signal, report, secondsLeft, turn }: Slot): Promise<void> {
    const { amounts, progress, seed, profile = 'etcd', memberCount, onTarget } = this.options;
    const { deadlineSeconds = 0, earlier, hasCaseCount } = this.options;
    const target = withoutUsers(this.options.target);
    // A comparison searches until its deadline, and must then have decided its last failures.
    const isTimed = deadlineSeconds > 0 && earlier?.otherBuild && !hasCaseCount;
    // Its failures are run on two builds, so their verdicts take up to twice as long.
    const finishSeconds = finishSecondsOf(deadlineSeconds * (isTimed ? 2 : 1));
    const test = exploreTest({
      cases: isTimed ? Math.min(SHORT_CASES, amounts.cases) : amounts.cases,
      flaws: flawsIn(this.api.outcomes),
      hasTime: () => (isTimed ? this.scheduler.secondsLeft : secondsLeft()) > finishSeconds,
    });
    const run = await runTest(test, {
      makeCluster: (directory, cluster) => makeTarget(target, directory, cluster, signal),
      directory: join(this.options.directory, EXPLORE),
      seed,
      profile,
      memberCount,
      earlier,
      choice: target,
      turn,
      signal,
      onTarget,
      onProgress: report,
      onNotice: (text) => progress.line(`${EXPLORE}: ${text}`),
    });
    this.notes.push(...(run.stage?.notes ?? []));
    this.faults = run.stage?.faults.kinds ?? [];
    this.finished = run.stop
      ? [{ ...stoppedResult(run.stop, casesCheck.title), id: casesCheck.id }]
      : run.result;
  }
}
