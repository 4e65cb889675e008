/**
 * Chooses which rows run on which cluster, in which order, and what they leave out.
 *
 * Invariant: a failed row has used no trait that another row shows to be broken, and a late event
 * counts only after a longer wait. A row has the same result alone as in the whole table, because
 * the rows that decide its keys, or that may explain its failure, run even if they were not
 * selected.
 */
import type { Flaw } from '../../cluster/targets/flaws';
import type { Stage } from '../../stage';
import type { Incident } from '../../stage/supervisor';
import type { ProfileName } from '../../stage/workloads/profile';
import { Attempts } from './attempts';
import { failedAmong, flawsOf, mayFollow, rootsAmong } from './flaws';
import { isAbout, withOwners } from './owners';
import { Defects } from './plans/defects';
import { Races, type RunAlone } from './races';
import { kvRows } from './rows/kvRows';
import { mayExplain, risks, type RowDefinition } from './rowDefinition';
import type { Row } from './profiles';
import type { WriteMode } from './rowContext';
import { Validation, type Entry, type Outcome } from './validation';

type RunRows = (rows: readonly Row[], isPatient?: boolean) => Promise<void>;

interface TableRunOptions {
  readonly profile: ProfileName;
  /** The rows of the whole table. */
  readonly all: readonly Row[];
  /** The selected ones. */
  readonly rows: readonly Row[];
  readonly isTraced?: boolean;
  /** Whether the failed rows are shrunk to plans. Default true. */
  readonly shrinks?: boolean;
  readonly onProgress?: (done: number, total: number, what: string) => void;
}

const anyWrite: RowDefinition = {
  source: 'KV.Put',
  run: async (ctx) => void (await ctx.write('a=1')),
};

export class TableRun {
  readonly defects = new Defects();
  writeMode: WriteMode = 'puts';
  version = '';
  stopReason: string | undefined;
  busyReason: string | undefined;
  private readonly crashes: Incident[] = [];
  private readonly races = new Races();
  private readonly outcomes = new Map<Row, Outcome>();
  private readonly started = new Set<Row>();
  /** The failed rows whose results stand, and what they show to be broken. */
  private readonly settled = new Set<Row>();
  private readonly flaws: Flaw[] = [];

  constructor(private readonly options: TableRunOptions) {}

  /** The outcomes in the order of the table. */
  get entries(): readonly Entry[] {
    const { outcomes, options } = this;
    const decided = options.all.filter((row) => outcomes.has(row));
    return withOwners(decided.map((row) => this.races.without([row, outcomes.get(row)!])));
  }

  /** The outcomes of the selected rows, with their plans. */
  get selected(): readonly Entry[] {
    const own = this.entries.filter(([row]) => this.options.rows.includes(row));
    return this.defects
      .attachedTo(own)
      .map((entry) => [entry[0], { ...entry[1], formerNames: this.races.formerNamesOf(entry) }]);
  }

  /** The hangs, crashes and races that no single row causes. */
  get incidents(): readonly Incident[] {
    return [...this.crashes, ...this.races.incidentsBeside(this.failedAmongSelected)];
  }

  private get failedAmongSelected(): readonly Entry[] {
    const { rows, profile } = this.options;
    return failedAmong(this.entries, profile).filter(([row]) => rows.includes(row));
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
    this.writeMode = attempts.writeMode;
    return attempts;
  }

  private async test(stage: Stage, attempts: Attempts): Promise<void> {
    const { all, rows, profile, shrinks = true, onProgress } = this.options;
    const validation = new Validation(stage, attempts, (row) => {
      this.outcomes.set(row, validation.outcomes.get(row)!);
      const doneCount = rows.filter((one) => this.outcomes.has(one)).length;
      if (rows.includes(row)) onProgress?.(doneCount, rows.length, row.title);
    });
    const isPossible = (row: Row): boolean =>
      !this.started.has(row) && (!row.needsFollowers || stage.names.length > 1);
    const runAlone: RunAlone = async (row) => {
      await validation.runAlone(row);
      return this.outcomes.get(row)?.wasOverlapped ? undefined : this.outcomes.get(row);
    };
    const run: RunRows = (wanted, isPatient) => {
      for (const row of wanted) this.started.add(row);
      // A row that gets no new result must not keep the one that was in doubt.
      for (const row of wanted) this.outcomes.delete(row);
      return validation.run(wanted, isPatient);
    };
    const keyRows = all.filter(({ isAboutKeys }) => isAboutKeys);
    await run(keyRows.filter(isPossible));
    for (let isOpen = true; isOpen;)
      isOpen = await this.races.tryNext(failedAmong(this.entries, profile), runAlone);
    // On a store that confuses keys, awkward ones would make every row fail.
    attempts.isAwkward = keyRows.every(
      (row) => (row.control ? new Map(this.entries) : this.outcomes).get(row)?.result === 'works',
    );
    // A summary checks the responses of other rows.
    const hasSummary = rows.some(({ isSummary }) => isSummary);
    const wanted = all.filter((row) => rows.includes(row) || (hasSummary && mayExplain(row)));
    for (const risk of [undefined, ...risks, 'summary']) {
      const isDue = (row: Row): boolean => (row.isSummary ? 'summary' : row.mayDestroy) === risk;
      // Any other flaw may not matter to a row, but nobody need wait for events that cannot come.
      attempts.flaws = this.flaws.filter(({ feature }) => feature.startsWith('watch'));
      await run(wanted.filter((row) => isDue(row) && isPossible(row)));
      attempts.flaws = this.flaws;
      await this.settle(run, runAlone, (row) => isPossible(row) && (!row.mayDestroy || isDue(row)));
      const mayShrink = shrinks && validation.stopReason === undefined;
      if (mayShrink && (await this.defects.shrink(this.failedAmongSelected, attempts, stage)))
        await validation.recover();
    }
    this.crashes.push(...validation.otherIncidents);
    this.stopReason = validation.stopReason;
    this.busyReason ??= validation.busyReason;
  }

  /** Runs the failed rows again without the traits that other rows show to be broken. */
  private async settle(
    run: RunRows,
    runAlone: RunAlone,
    mayStart: (row: Row) => boolean,
  ): Promise<void> {
    const { all, rows, profile } = this.options;
    for (;;) {
      const failed = failedAmong(this.entries, profile).filter(([row]) => !this.settled.has(row));
      const isNeeded = failed.some(([row]) => rows.includes(row));
      if (!isNeeded) return;
      const rivals = all.filter((row) => mayStart(row) && failed.some((one) => mayCause(row, one)));
      const effects = failed.filter((one) => mayFollow(one, this.flaws));
      const roots = rootsAmong(failed);
      const late = roots.filter(([, { isLate, isPatient }]) => isLate && !isPatient);
      if (rivals.length > 0) await run(rivals);
      else if (effects.length > 0) await run(effects.map(([row]) => row));
      else if (await this.races.tryNext(roots, runAlone)) continue;
      else if (late.length > 0)
        await run(
          late.map(([row]) => row),
          true,
        );
      else {
        for (const [row] of roots) this.settled.add(row);
        this.flaws.push(...flawsOf(roots));
      }
    }
  }
}

/** Whether a row may show the defect behind this failure. */
function mayCause(row: Row, [failed, { used = [], mismatch }]: Entry): boolean {
  if (row.tests?.some((trait) => used.includes(trait))) return true;
  if (mismatch === undefined || mismatch.isOwn || failed.control) return false;
  return mayExplain(row) && (!isAbout(failed, mismatch) || isAbout(row, mismatch));
}
