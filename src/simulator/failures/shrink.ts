/**
 * Shrinks a failing plan by removing faults, operations and non-default options while the same
 * invariant still fails (delta debugging, Zeller and Hildebrandt 2002).
 *
 * Each subsystem has its own random stream, so a plan without a fault runs identically up to that
 * fault. The result still fails even if shrinking stops early.
 */
import { sum } from '../../base/helpers/lists';
import {
  calmOptions,
  finalSteps,
  hasFinalStep,
  type SimPlan,
  type SimulationOptions,
} from '../plan/plan';
import type { PlannedRequest } from '../plan/requests';
import { simplerFaults, simplerRequests, simplerWatchers } from './simplerSteps';

export interface ShrinkOptions {
  /** Whether a candidate plan still fails in the same way. */
  readonly fails: (plan: SimPlan) => boolean;
  /** Time of the failure, if known; nothing scheduled later can matter. */
  readonly failedAtMs?: number;
  /** Returns false to stop the search. By default it runs until nothing more can be removed. */
  readonly shouldContinue?: () => boolean;
  /** Maximum number of runs. Default 2,000. */
  readonly runsMax?: number;
}

export interface ShrinkResult {
  readonly plan: SimPlan;
  readonly runs: number;
  /** True if shrinking finished within its limits, so the plan cannot be shrunk further. */
  readonly complete: boolean;
}

export function shrinkPlan(plan: SimPlan, options: ShrinkOptions): ShrinkResult {
  return new SimPlanShrinker(plan, options).run();
}

const lists = [
  'faults',
  'operations',
  'requests',
  'userRequests',
  'watchers',
  'outsiders',
] as const;

type ListName = (typeof lists)[number];
type StepOf<List extends ListName> = NonNullable<SimPlan[List]>[number];

/** Other delays are tried for each step of a plan that is this short, and this many times. */
const RETIMED_STEPS_MAX = 60;
const TIMINGS = 12;

const requestGroups: readonly ((request: PlannedRequest) => unknown)[] = [
  ({ call }) => call.f,
  ({ call }) => ('lease' in call ? call.lease : undefined),
  ({ client }) => client,
  ({ member }) => member,
];

class SimPlanShrinker {
  private best: SimPlan;
  private runs = 0;
  private outOfTime = false;

  constructor(
    plan: SimPlan,
    private readonly options: ShrinkOptions,
  ) {
    this.best = plan;
  }

  run(): ShrinkResult {
    this.cutAt(this.options.failedAtMs);
    while (!this.outOfTime) {
      const previous = this.best;
      this.shortenFaultPhase();
      this.removeGroups();
      this.simplifyLivenessPhase();
      for (const list of lists) this.shrinkList(list);
      this.resetOptions();
      this.snapshotSooner();
      this.simplifySteps('faults', simplerFaults);
      this.simplifySteps('requests', simplerRequests);
      this.simplifySteps('watchers', simplerWatchers);
      this.joinClients('operations');
      this.joinClients('requests');
      if (this.best === previous && !this.removeWithOtherTiming()) break;
    }
    return { plan: this.best, runs: this.runs, complete: !this.outOfTime };
  }

  private attempt(plan: SimPlan): boolean {
    // An attempt that changes nothing would count as progress, and the search would never end.
    if (this.outOfTime || JSON.stringify(plan) === JSON.stringify(this.best)) return false;
    const { fails, shouldContinue, runsMax } = this.options;
    if (this.runs >= (runsMax ?? 2000) || shouldContinue?.() === false) {
      this.outOfTime = true;
      return false;
    }
    this.runs++;
    if (!fails(plan)) return false;
    this.best = plan;
    return true;
  }

  private simplifyLivenessPhase(): void {
    if (this.best.estranged === true) this.attempt({ ...this.best, estranged: false });
    if (this.best.rival === true) this.attempt({ ...this.best, rival: false });
    if (this.best.core === 'divergent') this.attempt({ ...this.best, core: 'planned' });
    // A failure during the faults never gets to these steps, and its regression test keeps them.
    if (this.options.failedAtMs !== undefined) return;
    for (const step of finalSteps) {
      if (!hasFinalStep(this.best, step)) continue;
      this.attempt({ ...this.best, skipped: [...(this.best.skipped ?? []), step] });
    }
  }

  /** Halves the duration of the fault (safety) phase as long as the plan still fails. */
  private shortenFaultPhase(): void {
    for (;;) {
      const safetyMs = Math.ceil(this.best.options.safetyMs / 2);
      if (safetyMs < 100 || !this.attempt(endingAt(this.best, safetyMs))) return;
    }
  }

  private cutAt(failedAtMs: number | undefined): void {
    if (failedAtMs === undefined) return;
    const safetyMs = Math.ceil(failedAtMs) + 1;
    if (safetyMs < this.best.options.safetyMs) this.attempt(endingAt(this.best, safetyMs));
  }

  /** Tries removing whole groups: operations and requests by a field, and faults by kind. */
  private removeGroups(): void {
    for (const field of ['client', 'kind', 'key', 'member'] as const) {
      const values = new Set(this.best.operations.map((operation) => operation[field]));
      for (const value of values) {
        const operations = this.best.operations.filter((operation) => operation[field] !== value);
        this.attempt({ ...this.best, operations });
      }
    }
    for (const groupOf of requestGroups) {
      for (const group of new Set(this.best.requests?.map(groupOf))) {
        const requests = this.best.requests!.filter((request) => groupOf(request) !== group);
        this.attempt({ ...this.best, requests });
      }
    }
    for (const kind of new Set(this.best.faults.map((fault) => fault.kind))) {
      const faults = this.best.faults.filter((fault) => fault.kind !== kind);
      this.attempt({ ...this.best, faults });
    }
  }

  /** Tries keeping or removing ever smaller chunks of a list; usually few of its items matter. */
  private shrinkList(list: ListName): void {
    const items = (): readonly unknown[] => this.best[list] ?? [];
    if (items().length === 0 || this.attempt({ ...this.best, [list]: [] })) return;
    let chunks = 2;
    while (!this.outOfTime) {
      const size = Math.ceil(items().length / chunks);
      if (chunks <= 8 && this.keepOneChunk(list, size)) {
        chunks = 2;
        continue;
      }
      const removed = this.removeChunks(list, size);
      if (size <= 1 && !removed) return;
      chunks = Math.min(items().length, removed ? Math.max(2, chunks) : chunks * 2);
    }
  }

  private keepOneChunk(list: ListName, size: number): boolean {
    const items = this.best[list] ?? [];
    if (size >= items.length) return false;
    for (let at = 0; at < items.length; at += size) {
      if (this.attempt({ ...this.best, [list]: items.slice(at, at + size) })) return true;
    }
    return false;
  }

  private removeChunks(list: ListName, size: number): boolean {
    let removed = false;
    for (let at = 0; at < (this.best[list] ?? []).length && !this.outOfTime;) {
      const items = this.best[list] ?? [];
      const remaining = [...items.slice(0, at), ...items.slice(at + size)];
      if (this.attempt({ ...this.best, [list]: remaining })) removed = true;
      else at += size;
    }
    return removed;
  }

  /** Tries resetting each option to its fault-free value. */
  private resetOptions(): void {
    const calm = calmOptions;
    this.tryOptions({ network: calm.network });
    this.tryOptions({ disk: calm.disk });
    this.tryOptions({ clock: calm.clock });
    this.tryOptions({ valueBytes: calm.valueBytes });
    if (this.best.options.watches !== undefined) this.tryOptions({ watches: {} });
    const { network, member } = this.best.options;
    for (const field of Object.keys(network) as (keyof typeof network)[]) {
      if (this.best.options.network[field] === calm.network[field]) continue;
      this.tryOptions({ network: { ...this.best.options.network, [field]: calm.network[field] } });
    }
    for (const field of Object.keys(member)) {
      if (field in calm.member) continue;
      const remaining = Object.entries(this.best.options.member).filter(([name]) => name !== field);
      this.tryOptions({ member: Object.fromEntries(remaining) });
    }
  }

  /** A failure that needs a snapshot needs fewer writes if the members take one sooner. */
  private snapshotSooner(): void {
    for (const field of ['catchUpEntries', 'snapshotEntries'] as const) {
      const { member } = this.best.options;
      const entries = member[field];
      if (entries === undefined) continue;
      this.tryOptions({ member: { ...member, [field]: Math.ceil(entries / 2) } });
    }
  }

  private tryOptions(change: Partial<SimulationOptions>): void {
    this.attempt({ ...this.best, options: { ...this.best.options, ...change } });
  }

  /** Tries simpler variants of each step of a list. */
  private simplifySteps<List extends 'faults' | 'requests' | 'watchers'>(
    list: List,
    simplerOf: (step: StepOf<List>) => readonly StepOf<List>[],
  ): void {
    const steps = () => (this.best[list] ?? []) as readonly StepOf<List>[];
    for (let at = 0; at < steps().length && !this.outOfTime;) {
      const isSimplified = simplerOf(steps()[at]!).some((simpler) =>
        this.attempt({ ...this.best, [list]: steps().with(at, simpler) }),
      );
      if (!isSimplified) at++;
    }
  }

  /**
   * Removing a step shifts the random delays of the later ones, so a step may seem necessary only
   * for that. It is not, if the plan fails without it under other delays.
   */
  private removeWithOtherTiming(): boolean {
    const previous = this.best;
    if (sum(lists.map((list) => previous[list]?.length ?? 0)) > RETIMED_STEPS_MAX) return false;
    for (const list of lists) {
      for (let at = (this.best[list]?.length ?? 0) - 1; at >= 0; at--) {
        const without = { ...this.best, [list]: this.best[list]!.toSpliced(at, 1) };
        for (let timing = 1; timing <= TIMINGS; timing++) {
          if (this.attempt({ ...without, timing })) break;
        }
      }
    }
    return this.best !== previous;
  }

  /** Some operations only delay others. One client that never pauses needs none of those. */
  private joinClients(list: 'operations' | 'requests'): void {
    const steps: readonly { readonly atMs: number }[] = this.best[list] ?? [];
    if (steps.length < 2) return;
    const inOrder = steps.toSorted((a, b) => a.atMs - b.atMs);
    const joined = inOrder.map((step) => ({ ...step, client: 0, atMs: inOrder[0]!.atMs }));
    this.attempt({ ...this.best, [list]: joined });
  }
}

/** Truncates the plan's safety phase to `safetyMs`, dropping everything scheduled later. */
function endingAt(plan: SimPlan, safetyMs: number): SimPlan {
  return {
    ...plan,
    options: { ...plan.options, safetyMs },
    faults: plan.faults.filter(({ atMs }) => atMs <= safetyMs),
    operations: plan.operations.filter(({ atMs }) => atMs <= safetyMs),
    ...(plan.requests && { requests: plan.requests.filter(({ atMs }) => atMs <= safetyMs) }),
    ...(plan.userRequests && {
      userRequests: plan.userRequests.filter(({ atMs }) => atMs <= safetyMs),
    }),
    ...(plan.watchers && { watchers: plan.watchers.filter(({ atMs }) => atMs <= safetyMs) }),
  };
}
