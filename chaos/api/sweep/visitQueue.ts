/**
 * Learns the visits of a sweep from the calls that it sees, and decides which comes next.
 *
 * A visit is made as soon as its moment comes, unless a riskier one is waiting. So a rare call can
 * get its fault the first time that it appears. The risk depends on the kind of a call or change,
 * never on its file.
 */
import {
  changeOf,
  drawLoss,
  everything,
  fileOf,
  lossOf,
  type DiskModel,
  type Loss,
  type Unsynced,
} from '../../../src/base/disk/crashState';
import { matchesFile, type CallFault } from '../../cluster/faults/fileCallTrap';
import type { Random } from '../../time/random';
import type { SweepResult } from './options';
import { isMomentOf, nameOfVisit, type PendingCall, type Visit } from './visit';

/**
 * The lowest goes first. Changes from before the work lead, because any other power failure would
 * make them durable. Single losses follow, so that a failure shows a small one.
 */
const risks = {
  leftover: 0,
  /** A lost name or resize, or a torn append. */
  structure: 1,
  /** Any other loss of one kind of change. */
  data: 2,
  /** A fault at a call that changes a name or a length. */
  rareCall: 3,
  /** A fault at a write or sync. */
  commonCall: 5,
  /** What each earlier visit of the same point adds. */
  round: 10,
};
const faultRisks: Readonly<Record<CallFault, number>> = { power: 0, error: 1, kill: 1, hold: 3 };
const DATA_CHANGE = /^(?:write|append|zeros|length|sync|failed)/;

/** Before the first round ends, the work runs this long without a fault, to show its rare calls. */
const longTrace = { runs: 20, calls: 1_000 };
/** A visit is given up after this many times the runs that it usually takes to come. */
const PATIENCE = 4;

export interface VisitQueueOptions {
  readonly faults: readonly CallFault[];
  readonly model: DiskModel;
  readonly rounds: number;
  readonly exclude: readonly (string | RegExp)[];
  /** Whether a start is swept. Its calls are the same each time, and it has no leftovers. */
  readonly isStart: boolean;
  readonly random: Random;
}

interface Entry {
  readonly key: string;
  visit: Visit;
  readonly risk: number;
  /** The number of runs in which its moment came, and the last of them. */
  seenCount: number;
  seenIn: number;
  /** The runs without a fault in which its moment did not come. */
  waited: number;
  misses: number;
  isMissed: boolean;
}

export class VisitQueue {
  readonly points = new Set<string>();
  private readonly entries = new Map<string, Entry>();
  /** The masked names of the excluded files. */
  private readonly excluded = new Set<string>();
  private run = 0;
  private previous: Unsynced = new Map();
  /** What has happened since the last fault. */
  private quiet = { runs: 0, calls: 0 };
  private hasTrace = false;
  private hasLongTrace = false;

  /** `passes` counts the visits by their keys, and may come from an earlier run. */
  constructor(
    private readonly options: VisitQueueOptions,
    readonly passes: Map<string, number>,
  ) {}

  get isDone(): boolean {
    return this.hasLongTrace && this.pending.length === 0;
  }

  get remaining(): number {
    return this.pending.filter(({ key }) => !this.passes.has(key)).length;
  }

  get missed(): SweepResult['missed'] {
    // The first call after a start differs from the later ones only in the call before it.
    const callOf = (key: string): string => key.replace(/^([^@]+):[\w-]+$/, '$1');
    const visitedCalls = new Set([...this.passes.keys()].map(callOf));
    return [...this.entries.values()]
      .filter(({ key, isMissed }) => isMissed && !visitedCalls.has(callOf(key)))
      .map(({ visit }) => {
        const { fault, point = nameOfVisit(visit).slice(fault.length) } = visit;
        return { point, fault };
      });
  }

  /** Forgets the visits of earlier runs, and returns whether there were any. */
  restart(): boolean {
    const { size } = this.passes;
    this.passes.clear();
    return size > 0;
  }

  /** Whether a file, given by its masked name, gets no faults. */
  isExcluded(file: string): boolean {
    return this.excluded.has(file) || this.options.exclude.some((one) => matchesFile(file, one));
  }

  /** Learns the visits that a call offers. */
  see(pendingCall: PendingCall, isArmed: boolean): void {
    const { faults, model, isStart } = this.options;
    const { point, file, isFirst } = pendingCall;
    const [call = '', masked = ''] = point.split(':');
    this.quiet.calls += 1;
    if (this.isExcluded(file)) this.excluded.add(masked);
    if (!this.isExcluded(masked)) {
      this.points.add(point);
      const risk = DATA_CHANGE.test(call) ? risks.commonCall : risks.rareCall;
      for (const fault of faults) this.offer({ fault, point }, risk + faultRisks[fault]);
    }
    if (!faults.includes('power')) return;
    const all = [...pendingCall.unsynced(model)];
    const unsynced = new Map(all.filter(([label]) => !this.isExcluded(fileOf(label))));
    if (isFirst && isArmed && !isStart) {
      const isNew = ({ label }: Loss) => !this.entries.has(this.keyOf([lossOf(label)]));
      const leftovers = everything(unsynced).filter(isNew);
      if (leftovers.length > 0) this.offerLoss(leftovers, risks.leftover, ' left over');
    }
    for (const [label, count] of isFirst ? [] : unsynced)
      if (count > (this.previous.get(label) ?? 0)) this.offerLosses(label, count);
    this.previous = unsynced;
  }

  /** Returns the visit to make at this call, with its key; undefined if the call may proceed. */
  choose(pendingCall: PendingCall): { readonly key: string; readonly visit: Visit } | undefined {
    const entry = this.due.find(({ visit }) => isMomentOf(visit, pendingCall));
    if (entry === undefined) return undefined;
    const { key, visit } = entry;
    return { key, visit: this.passes.has(key) ? this.varied(visit, pendingCall) : visit };
  }

  /** Must be called after each run of the work. `key` is that of its visit, if it had one. */
  endRun(key: string | undefined, isOutOfPatience: boolean): void {
    const { quiet, run, options } = this;
    this.run += 1;
    if (key !== undefined) {
      this.passes.set(key, (this.passes.get(key) ?? 0) + 1);
      Object.assign(this.entries.get(key)!, { waited: 0, misses: 0 });
      this.quiet = { runs: 0, calls: 0 };
      return;
    }
    quiet.runs += 1;
    const { due } = this;
    for (const entry of this.pending) {
      entry.waited = entry.seenIn < run || due.includes(entry) ? entry.waited + 1 : 0;
      const usualRuns = options.isStart ? 1 : (entry.seenIn + 1) / entry.seenCount;
      const isOverdue = isOutOfPatience && entry.waited >= quiet.runs;
      entry.isMissed = isOverdue || entry.waited >= PATIENCE * usualRuns;
      if (entry.isMissed) entry.misses += 1;
    }
    this.hasTrace = true;
    const isLong =
      quiet.runs >= longTrace.runs && (quiet.calls >= longTrace.calls || quiet.calls === 0);
    this.hasLongTrace ||= options.isStart || isOutOfPatience || isLong;
    if (isOutOfPatience) quiet.runs = 0;
  }

  private get pending(): readonly Entry[] {
    return [...this.entries.values()].filter(
      ({ key, isMissed }) => !isMissed && (this.passes.get(key) ?? 0) < this.options.rounds,
    );
  }

  /** The visits that are made as soon as their moment comes. */
  private get due(): readonly Entry[] {
    const { pending } = this;
    const rankMax = Math.min(
      ...pending.map((entry) => this.rankOf(entry)),
      // The first run shows what else there is, and the long trace must not be cut short.
      !this.hasTrace ? risks.structure : !this.hasLongTrace ? risks.round - 1 : Infinity,
    );
    return pending.filter((entry) => this.rankOf(entry) <= rankMax);
  }

  private rankOf({ key, risk }: Entry): number {
    return risk + risks.round * (this.passes.get(key) ?? 0);
  }

  private keyOf(losses: readonly Loss[]): string {
    const name = nameOfVisit({ fault: 'power', state: { model: this.options.model, losses } });
    // A torn end has another number each time.
    return name.replace(/=\d+-$/, '=end');
  }

  /** Offers the loss of a whole kind of change, of its end, and of its beginning. */
  private offerLosses(label: string, count: number): void {
    const change = changeOf(label);
    const isData = DATA_CHANGE.test(change);
    this.offerLoss([lossOf(label)], isData ? risks.data : risks.structure);
    if (count < 2 || change === 'length') return;
    this.offerLoss([lossOf(label, count)], change === 'append' ? risks.structure : risks.data);
    if (change !== 'zeros') this.offerLoss([lossOf(label, 1, 1)], risks.data);
  }

  private offerLoss(losses: readonly Loss[], risk: number, suffix = ''): void {
    const state = { model: this.options.model, losses };
    this.offer({ fault: 'power', state }, risk, this.keyOf(losses) + suffix);
  }

  private offer(visit: Visit, risk: number, key = nameOfVisit(visit)): void {
    const fresh = { seenCount: 0, seenIn: -1, waited: 0, misses: 0, isMissed: false };
    const entry = this.entries.get(key) ?? { key, visit, risk, ...fresh };
    this.entries.set(key, entry);
    entry.visit = visit;
    if (entry.seenIn < this.run) entry.seenCount += 1;
    entry.seenIn = this.run;
    // A point that comes back after it was given up gets one more chance.
    if (entry.isMissed && entry.misses === 1) Object.assign(entry, { isMissed: false, waited: 0 });
  }

  private varied(visit: Visit, pendingCall: PendingCall): Visit {
    const { state } = visit;
    if (state === undefined) return { ...visit, isDrawn: true };
    const unsynced = pendingCall.unsynced(state.model);
    const draw = (loss: Loss): Loss =>
      loss.first === 1 && loss.last === Infinity
        ? loss
        : drawLoss(loss.label, unsynced.get(loss.label)!, this.options.random);
    return { ...visit, state: { ...state, losses: state.losses.map(draw) } };
  }
}
