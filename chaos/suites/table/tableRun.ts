/**
 * Chooses which rows run on which cluster, and in which order.
 *
 * Invariant: a row has the same result alone as in the whole table, because the rows that decide
 * its keys, or that may explain its mismatches, run even if they were not selected.
 */
import { groupBy } from '../../../src/base/helpers/lists';
import type { Stage } from '../../stage';
import type { Incident } from '../../stage/supervisor';
import type { ProfileName } from '../../stage/workloads/profile';
import { Attempts } from './attempts';
import { mayExplain, ownMismatch } from './blame';
import { kvRows } from './rows/kvRows';
import type { RowDefinition } from './rowDefinition';
import type { Row } from './profiles';
import { Validation, type Outcome } from './validation';

interface TableRunOptions {
  readonly profile: ProfileName;
  /** The rows of the whole table. */
  readonly all: readonly Row[];
  /** The selected ones. */
  readonly rows: readonly Row[];
  readonly isTraced?: boolean;
  readonly onProgress?: (done: number, total: number, what: string) => void;
}

const anyWrite: RowDefinition = {
  source: 'KV.Put',
  run: async (ctx) => void (await ctx.write('a=1')),
};

export class TableRun {
  readonly incidents: Incident[] = [];
  version = '';
  stopReason: string | undefined;
  busyReason: string | undefined;
  private readonly outcomes = new Map<Row, Outcome>();
  private readonly started = new Set<Row>();
  private doneCount = 0;

  constructor(private readonly options: TableRunOptions) {}

  /** The outcomes before any mismatch is blamed on a row, in the order of the table. */
  get entries(): readonly (readonly [Row, Outcome])[] {
    const { outcomes, options } = this;
    return options.all.filter((row) => outcomes.has(row)).map((row) => [row, outcomes.get(row)!]);
  }

  get hasRowsLeft(): boolean {
    return this.stopReason === undefined && this.options.rows.some((row) => !this.started.has(row));
  }

  /** Tests nothing if the member has started, but needs its peers for a write. */
  async testAlone(stage: Stage): Promise<void> {
    const attempts = await this.attemptsOn(stage);
    if ((await attempts.run(anyWrite)).result === 'works') await this.test(stage, attempts);
  }

  async testRest(stage: Stage): Promise<void> {
    await this.test(stage, await this.attemptsOn(stage));
  }

  private async attemptsOn(stage: Stage): Promise<Attempts> {
    const { profile, isTraced = false } = this.options;
    const status = await stage.client.status();
    if (status.type === 'ok') this.version = status.value.version;
    const attempts = new Attempts(stage, profile === 'kubernetes' ? profile : 'puts');
    // A store may reject puts, or accept and ignore them.
    if (profile === 'etcd' && (await attempts.run(kvRows['put and get']!)).result !== 'works')
      attempts.writeMode = 'transactions';
    attempts.isTraced = isTraced;
    return attempts;
  }

  private async test(stage: Stage, attempts: Attempts): Promise<void> {
    const { all, rows, onProgress } = this.options;
    const validation = new Validation(stage, attempts, (row) => {
      this.outcomes.set(row, validation.outcomes.get(row)!);
      if (rows.includes(row)) onProgress?.(++this.doneCount, rows.length, row.title);
    });
    const run = (wanted: readonly Row[]): Promise<void> => {
      const possible = wanted.filter(
        (row) => !this.started.has(row) && (!row.needsFollowers || stage.names.length > 1),
      );
      for (const row of possible) this.started.add(row);
      return validation.run(possible);
    };
    const keyRows = all.filter(({ isAboutKeys }) => isAboutKeys);
    await run(keyRows);
    // On a store that confuses keys, awkward ones would make every row fail.
    attempts.isAwkward = keyRows.every(
      (row) => this.outcomes.get(row)?.result === 'works' && !(row.control && this.isBlamed(row)),
    );
    // A summary checks the responses of other rows.
    await run(
      rows.some(({ isSummary }) => isSummary)
        ? [...new Set([...rows, ...all.filter(mayExplain)])]
        : rows,
    );
    for (const area of groupBy(all.filter(mayExplain), (row) => row.area).values())
      if (rows.some((row) => !row.control && this.isBlamed(row))) await run(area);
    this.incidents.push(...validation.otherIncidents);
    this.stopReason = validation.stopReason;
    this.busyReason ??= validation.busyReason;
  }

  /** Whether a row would fail only because of a mismatch. */
  private isBlamed(row: Row): boolean {
    const outcome = this.outcomes.get(row);
    if (outcome === undefined || outcome.result === 'wrong') return false;
    return ownMismatch([row, outcome], this.entries) !== undefined;
  }
}
