/** The conformance table of `verify`, as a job for the scheduler. It runs first and alone. */
import { join } from 'node:path';

import { inconclusive, type ApiTable, type CheckResult } from '../../reports';
import type { Slot } from '../schedule/job';
import type { Scheduler } from '../schedule/scheduler';
import { stopReasonOf } from '../stage';
import { makeTarget, withoutUsers, type TargetChoice } from '../targets/makeTarget';
import {
  API,
  behavioursCheck,
  failureOfRow,
  resultsOfTable,
  type LostRows,
} from '../validate/results';
import { rowsOf, type Row } from '../validate/rows';
import {
  validateFully,
  type Outcomes,
  type Validated,
  type ValidateOptions,
} from '../validate/validate';
import { pause } from '../wait';
import type { PartOptions } from './options';

const TRIALS_MS_MAX = 30_000;

export class ApiJob {
  table: ApiTable | undefined;
  /** What the rows have shown. The searches start from that. */
  outcomes: Outcomes = new Map();
  private finished: readonly CheckResult[] | undefined;

  /** The scheduler must have no other job yet. */
  constructor(
    private readonly scheduler: Scheduler,
    private readonly options: PartOptions,
  ) {
    const run = (slot: Slot): Promise<void> => this.run(slot);
    if (options.hasTable === false) this.finished = [];
    else
      scheduler.add({
        name: API,
        kind: 'generated',
        part: API,
        isFirstSlice: true,
        isAlone: true,
        seconds: 15,
        run,
      });
  }

  get results(): readonly CheckResult[] {
    return (
      this.finished ?? [this.scheduler.leftOutResult(behavioursCheck, 'the conformance table')]
    );
  }

  private async run({ signal, report }: Slot): Promise<void> {
    const { profile = 'etcd', target, onTarget, announce } = this.options;
    // A cluster that the run did not start keeps its members, users and past for the other parts.
    const safe = rowsOf(profile).filter(({ needs }) => target.kind !== 'endpoints' || !needs);
    const named = safe.filter(({ title }) => this.options.rows?.includes(title) ?? true);
    const rows = named.some(({ isSummary }) => isSummary) ? safe : named;
    try {
      const validated = await this.validate(target, rows, API, signal, {
        onTarget,
        onProgress: (done, total) => report(`${API}: ${done} of ${total} rows`, done / total),
      });
      this.table = validated.table;
      this.outcomes = validated.outcomes;
      this.finished = resultsOfTable(validated, await this.lostRows(validated, signal));
      // The trials of a wrong row take seconds now, and minutes beside all other parts.
      const tried = new AbortController();
      void Promise.resolve(announce(API, this.finished)).then(() => tried.abort());
      await pause(TRIALS_MS_MAX, AbortSignal.any([signal, tried.signal]));
    } catch (error) {
      this.finished = [inconclusive(behavioursCheck, {}, reasonOf(error as Error, signal))];
    }
  }

  /** The other parts leave out what a store rejects, so only the table can notice such a loss. */
  private async lostRows({ outcomes }: Validated, signal: AbortSignal): Promise<LostRows> {
    const { profile = 'etcd', earlier, isRerun } = this.options;
    const rejected = [...outcomes]
      .filter(([row, one]) => one.result === 'unsupported' && !failureOfRow(row, one, profile))
      .map(([row]) => row);
    if (isRerun) return { rows: rejected };
    if (earlier?.otherBuild === undefined || rejected.length === 0) return { rows: [] };
    const { choice, side } = earlier.otherBuild;
    const unasked = `the ${side} did not say whether it supports what this build rejects`;
    try {
      const { table } = await this.validate(choice, rejected, join(API, side), signal);
      const served = table.findings.filter(({ result }) => ['works', 'differs'].includes(result));
      // Without an incident, a row is untested only if that build lacks what the row needs.
      const untested = table.findings.find(({ result }) => result === 'notTested');
      const reason = table.stopReason ?? (table.incidents[0] && untested?.how);
      return {
        rows: rejected.filter((row) => served.some(({ what }) => what === row.what)),
        doubt: reason && `${unasked}: ${reason}`,
      };
    } catch (error) {
      return { rows: [], doubt: `${unasked}: ${reasonOf(error as Error, signal)}` };
    }
  }

  private async validate(
    target: TargetChoice,
    rows: readonly Row[],
    folder: string,
    signal: AbortSignal,
    listeners?: Pick<ValidateOptions, 'onTarget' | 'onProgress'>,
  ): Promise<Validated> {
    const { profile = 'etcd' } = this.options;
    const directory = join(this.options.directory, folder);
    const cluster = await makeTarget(withoutUsers(target), directory, { memberCount: 1 }, signal);
    const only = rows.map(({ what }) => what);
    return validateFully({ cluster, profile, only, directory, signal, ...listeners });
  }
}

function reasonOf({ message }: Error, signal: AbortSignal): string {
  return signal.aborted ? stopReasonOf(signal) : message.split('\n', 1)[0]!;
}
