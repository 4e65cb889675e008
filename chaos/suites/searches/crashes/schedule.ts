/**
 * Decides what the crash sweep tries next on clusters of one size, and counts what it has covered.
 *
 * Each combination of an activity and a kind of fault gets a share of the attempts, so a short
 * sweep samples all of them. Within a combination, every point is visited before any is repeated.
 * Power failures at unsynced changes take turns with all of that; see `Risks`.
 */
import { sum } from '../../../../src/base/helpers/lists';
import type { DiskModel } from '../../../../src/base/disk/crashState';
import type { CallFault } from '../../../cluster/faults/fileCallTrap';
import type { FaultAtCall } from '../../../plans/format/faultShapes';
import type { ActivityName } from '../../../plans/format/ledgerSteps';
import type { StepOutcome, Trace } from '../../../plans/ledger/outcome';
import type { Random } from '../../../time/random';
import { activities } from '../../../plans/ledger/activities';
import { stateOf, type Attempt } from '../../../plans/ledger/points';
import { riskKinds, Risks } from './risks';

/** A fault at each point, or `random` for a crash at any moment, or `twice` for two in a row. */
export type Method = CallFault | 'random' | 'twice';

/** Whether a method visits the points one by one, as opposed to choosing its moment at random. */
export function visitsPoints(method: Method): method is CallFault {
  return method !== 'random' && method !== 'twice';
}

const weights: Readonly<Record<Method, number>> = {
  kill: 3,
  power: 2,
  hold: 2.5,
  error: 1.2,
  random: 3,
  twice: 2,
};
/** Races need several tries at one point, so a combination keeps its full share for this long. */
const FULL_SHARE_MS = 10_000;
/** The share that it keeps after that, once it has nothing new to visit. */
const REPEAT_SHARE = 0.25;
/** Such repeats together get at most this part of the time, until every point has been tried. */
const REPEATS_MAX = 0.1;
const ATTEMPT_MS = 700;
/** A point that was not reached in this many attempts is given up. */
const MISSES_MAX = 3;
/** The time for unsynced changes, relative to that of all combinations. */
const riskShares = { urgent: 1, later: 0.3, portability: 0.06 };
/** How many times its usual share an activity gets that is to come first. */
const FIRST_SHARE = 8;
/** What each combination of an activity is charged for a hang. */
const HANG_MS = 10_000;

export interface ScheduleOptions {
  readonly activities: readonly ActivityName[];
  /** The activities that start at once, and get most attempts. Default none. */
  readonly first?: readonly ActivityName[] | undefined;
  /** Whether the activities ignore their `beginsAtMs`. Default false. */
  readonly isEager?: boolean;
  readonly methods: readonly Method[];
  /** The crash states that can fail the store. */
  readonly model: DiskModel;
}

interface Combination {
  /** The points that were neither visited nor given up, in the order of their visits. */
  readonly queue: string[];
  readonly visited: Set<string>;
  readonly misses: Map<string, number>;
  readonly activity: ActivityName;
  readonly method: Method;
  readonly share: number;
  /** For `twice`: each point of a recovery, and a first fault that has led to it. */
  readonly firstFaults: Map<string, FaultAtCall>;
  spentMs: number;
}

/** An attempt to make. `done` must be called after it. */
export interface Turn {
  readonly attempt: Attempt;
  readonly done: (visit: Partial<Pick<StepOutcome, 'injected' | 'recovery'>>) => void;
}

export interface Coverage {
  /** Distinct points, counted once for each activity in which they occur. */
  readonly points: number;
  /** The following count combinations of a point and a fault, and pairs of faults. */
  readonly visited: number;
  readonly missed: number;
  readonly untried: number;
}

/** Shuffles the points. Renames come first, because they switch a store to a new state at once. */
function visitOrder(points: readonly string[], random: Random): string[] {
  const rankOf = (point: string): number => (point.startsWith('rename:') ? 0 : 1);
  return random.shuffled(points.toSorted()).sort((a, b) => rankOf(a) - rankOf(b));
}

/** The usual time is charged, not the measured one, so that every machine tries the same things. */
function costMsOf(activity: ActivityName): number {
  return activities[activity].slowMs ?? ATTEMPT_MS;
}

export class Schedule {
  /** The activities that the store rejected, with its error. */
  readonly rejected = new Map<ActivityName, string>();
  private readonly traces = new Map<ActivityName, Trace>();
  private readonly combinations: Combination[] = [];
  /** The activities that the sweep has not come to yet. */
  readonly untraced: ActivityName[];
  /** The unsynced changes of the chosen model, and then those of `posix` for warnings. */
  private readonly lanes: readonly { readonly risks: Risks; spentMs: number }[];
  private combinationsMs = 0;
  private repeatsMs = 0;
  private readonly retryAtMs = new Map<ActivityName, number>();

  constructor(
    private readonly options: ScheduleOptions,
    private readonly random: Random,
  ) {
    this.untraced = [...options.activities];
    const models = [...new Set([options.model, 'posix'] as const)];
    this.lanes = models.map((model) => ({ risks: new Risks(model, random), spentMs: 0 }));
  }

  /** Returns the activity that must be traced now, if any. The traces decide what comes first. */
  nextTrace(): ActivityName | undefined {
    // Another cluster may still be busy with the first trace.
    if (this.combinations.length === 0) return this.untraced.shift() ?? this.options.activities[0];
    const due = this.untraced.findIndex((name) => {
      return this.combinationsMs >= (this.retryAtMs.get(name) ?? this.beginMsOf(name));
    });
    return due < 0 ? undefined : this.untraced.splice(due, 1)[0];
  }

  /** Whether every activity has been traced, and every point tried. */
  get isComplete(): boolean {
    const { points, untried } = this.coverage();
    const isTraced = this.traces.size + this.rejected.size === this.options.activities.length;
    return isTraced && points > 0 && untried === 0;
  }

  /** Adds the combinations of an activity. Without a trace, the activity is traced again later. */
  addTrace(activity: ActivityName, trace: Trace | undefined): void {
    if (this.traces.has(activity)) return;
    this.retryAtMs.set(activity, this.combinationsMs + FULL_SHARE_MS);
    if (trace === undefined) {
      this.untraced.push(activity);
      return;
    }
    if (trace.rejection !== undefined) {
      this.rejected.set(activity, trace.rejection);
      return;
    }
    const { methods, first = [] } = this.options;
    const own = [...trace.points].filter(
      ([point]) => !this.traces.get('writes')?.points.has(point),
    );
    const points = activities[activity].slowMs === undefined ? trace.points : new Map(own);
    const renames = activity !== 'writes' && own.some(([point]) => point.startsWith('rename:'));
    // A power failure can undo a rename, and with it a whole file.
    const share =
      (renames && methods.includes('power') ? 2 : 1) * (first.includes(activity) ? FIRST_SHARE : 1);
    this.traces.set(activity, { ...trace, points });
    if (methods.includes('power'))
      for (const { risks } of this.lanes) risks.add(activity, trace.unsynced[risks.model]);
    for (const method of methods) {
      const hasPoints = visitsPoints(method);
      if (hasPoints && points.size === 0) continue;
      const queue = hasPoints ? visitOrder([...points.keys()], this.random) : [];
      const progress = { visited: new Set<string>(), misses: new Map(), firstFaults: new Map() };
      this.combinations.push({ activity, method, share, queue, spentMs: 0, ...progress });
    }
  }

  next(): Turn {
    const { urgent, later, portability } = riskShares;
    const lane = this.lanes.find(({ risks, spentMs }, i) => {
      // Nothing comes before one visit to each change of the first kind.
      if (i === 0 && this.isUrgent) return true;
      const share = i > 0 ? portability : risks.rank < riskKinds.length - 1 ? urgent : later;
      return risks.all.length > 0 && spentMs + ATTEMPT_MS <= share * this.combinationsMs;
    });
    if (lane === undefined) return this.nextCombination();
    const { risk, attempt } = lane.risks.next();
    lane.spentMs += costMsOf(attempt.activity);
    const done: Turn['done'] = (visit) => {
      risk.isVisited ||= Boolean(stateOf(visit.injected?.first)?.losses.length);
      if (lane === this.lanes[0]) this.addRecovery(visit);
    };
    return { attempt, done };
  }

  /** Whether a change of the first kind has not had its turn yet. */
  get isUrgent(): boolean {
    return this.lanes[0]!.risks.rank === 0;
  }

  /** Gives the other activities a lead over one that has made a member hang. */
  postpone(activity: ActivityName): void {
    for (const one of this.combinations) if (one.activity === activity) one.spentMs += HANG_MS;
    for (const { risks } of this.lanes) risks.postpone(activity);
  }

  /** Counts the combinations of these methods, by default of all. */
  coverage(methods = this.options.methods): Coverage {
    const pointsOf = (activity: ActivityName): number => this.traces.get(activity)!.points.size;
    const swept = this.combinations.filter(({ method }) => methods.includes(method));
    const visited = sum(swept.map((one) => one.visited.size));
    const missed = sum(
      swept.map((one) => [...one.misses.values()].filter((count) => count >= MISSES_MAX).length),
    );
    const total = sum(
      swept.map((one) =>
        visitsPoints(one.method) ? pointsOf(one.activity) : one.firstFaults.size,
      ),
    );
    const points = sum([...this.traces.keys()].map(pointsOf));
    return { points, visited, missed, untried: total - visited - missed };
  }

  /** Says how many of each kind of unsynced change a power failure has undone. */
  describeRisks(): readonly string[] {
    return riskKinds.flatMap((kind, rank) => {
      const risks = this.lanes[0]!.risks.all.filter((risk) => risk.rank === rank);
      const visited = risks.filter(({ isVisited }) => isVisited);
      return risks.length === 0 ? [] : `${visited.length} of ${risks.length} ${kind}`;
    });
  }

  /** Returns how much other work comes before an activity. */
  private beginMsOf(name: ActivityName): number {
    const { first = [], activities: possible, isEager } = this.options;
    const leadMs = first.some((one) => possible.includes(one)) ? FULL_SHARE_MS : 0;
    if (first.includes(name)) return 0;
    return isEager ? leadMs : Math.max(leadMs, activities[name].beginsAtMs ?? 0);
  }

  private nextCombination(): Turn {
    const chosen = this.leastLoaded();
    const { activity, method, queue, visited, misses } = chosen;
    if (!this.isFresh(chosen)) this.repeatsMs += costMsOf(activity);
    const unvisited = queue.shift();
    const done: Turn['done'] = (visit) => {
      chosen.spentMs += costMsOf(activity);
      this.combinationsMs += costMsOf(activity);
      this.addRecovery(visit);
      if (unvisited === undefined) return;
      if (method === 'twice' ? visit.injected?.second : visit.injected) {
        visited.add(unvisited);
        return;
      }
      misses.set(unvisited, (misses.get(unvisited) ?? 0) + 1);
      if (misses.get(unvisited)! < MISSES_MAX) queue.push(unvisited);
    };
    return { attempt: this.attemptOf(chosen, unvisited), done };
  }

  /** Queues the new points of a recovery. Those that no other recovery had come first. */
  private addRecovery({ injected, recovery = [] }: Parameters<Turn['done']>[0]): void {
    const pairs = this.combinations.filter(({ method }) => method === 'twice');
    const own = pairs.find(({ activity }) => activity === injected?.activity);
    if (injected === undefined || own === undefined) return;
    for (const point of this.random.shuffled(recovery.filter((one) => !own.firstFaults.has(one)))) {
      if (pairs.some(({ firstFaults }) => firstFaults.has(point))) own.queue.push(point);
      else own.queue.unshift(point);
      own.firstFaults.set(point, injected.first);
    }
  }

  private isFresh({ activity, queue, spentMs }: Combination): boolean {
    // Where there are no points, every crash at a random moment is new.
    const hasNoPoints = this.traces.get(activity)!.points.size === 0;
    return queue.length > 0 || spentMs < FULL_SHARE_MS || hasNoPoints;
  }

  /** The time that a combination will have used after its next attempt, relative to its share. */
  private load(combination: Combination): number {
    const { activity, method, share, spentMs } = combination;
    const weight = share * weights[method] * (this.isFresh(combination) ? 1 : REPEAT_SHARE);
    return (spentMs + costMsOf(activity)) / weight;
  }

  private leastLoaded(): Combination {
    const { combinations: all, repeatsMs, combinationsMs } = this;
    const isBehind =
      repeatsMs > REPEATS_MAX * combinationsMs && all.some(({ queue }) => queue.length > 0);
    return all
      .filter((one) => !isBehind || one.queue.length > 0)
      .reduce((best, one) => (this.load(one) < this.load(best) ? one : best));
  }

  private attemptOf({ activity, method, firstFaults }: Combination, point?: string): Attempt {
    const { random, options } = this;
    const { points } = this.traces.get(activity)!;
    const anyOf = (all: ReadonlyMap<string, unknown>): string | undefined =>
      all.size > 0 ? random.pick([...all.keys()]) : undefined;
    const at = (f: CallFault, chosen: string | undefined): FaultAtCall => ({
      f,
      ...(chosen && { point: chosen }),
    });
    if (method === 'random') return { activity, first: { f: 'kill' } };
    if (method !== 'twice') return { activity, first: at(method, point ?? anyOf(points)) };
    // After a kill, recovery reads unsynced data, which a second fault can still take away.
    const first = firstFaults.get(point ?? '') ?? at('kill', anyOf(points));
    const f = options.methods.includes('power') && random.chance(0.5) ? 'power' : 'kill';
    return { activity, first, second: at(f, point ?? anyOf(firstFaults)) };
  }
}
