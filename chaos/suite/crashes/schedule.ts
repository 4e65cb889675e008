/**
 * Decides what the crash sweep tries next on clusters of one size, and counts what it has covered.
 *
 * Each combination of an activity and a kind of fault gets a share of the attempts, so a short
 * sweep samples all of them. Within a combination, every point is visited before any is repeated.
 */
import { sum } from '../../../src/basics/lists';
import type { CallFault } from '../../faults/fileCallTrap';
import type { Random } from '../../random';
import { activities, type Activity, type ActivityName } from './activities';
import type { Trace } from './crashAttempt';
import type { CrashPlan } from './crashPlan';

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
const ATTEMPT_MS = 700;
/** A point that was not reached in this many attempts is given up. */
const MISSES_MAX = 3;

interface Progress {
  /** The points that were neither visited nor given up, in the order of their visits. */
  readonly queue: string[];
  readonly visited: Set<string>;
  readonly misses: Map<string, number>;
}

interface Combination extends Progress {
  readonly activity: ActivityName;
  readonly method: Method;
  spentMs: number;
}

/** An attempt to make. `done` must be called after it. */
export interface Turn {
  readonly plan: CrashPlan;
  readonly trace: Trace;
  readonly done: (isReached: boolean) => void;
}

export interface Coverage {
  /** Distinct points, counted once for each activity in which they occur. */
  readonly points: number;
  /** The following count combinations of a point and a fault. */
  readonly visited: number;
  readonly missed: number;
  readonly untried: number;
}

/** Shuffles the points. Renames come first, because they switch a store to a new state at once. */
function visitOrder(points: readonly string[], random: Random): string[] {
  const rankOf = (point: string): number => (point.startsWith('rename:') ? 0 : 1);
  return random.shuffled(points.toSorted()).sort((a, b) => rankOf(a) - rankOf(b));
}

function slowMsOf(name: ActivityName): number | undefined {
  const activity: Activity = activities[name];
  return activity.slowMs;
}

/** The time that a combination will have used after its next attempt, relative to its share. */
function loadOf({ activity, method, spentMs }: Omit<Combination, keyof Progress>): number {
  const nextMs = slowMsOf(activity) ?? ATTEMPT_MS;
  return (spentMs + nextMs) / (activities[activity].weight * weights[method]);
}

export class Schedule {
  /** The activities that the store rejected, with its error. */
  readonly rejected = new Map<ActivityName, string>();
  private readonly traces = new Map<ActivityName, Trace>();
  private readonly combinations: Combination[] = [];
  /** The activities that the sweep has not come to yet. */
  readonly untraced: ActivityName[];

  constructor(
    private readonly names: readonly ActivityName[],
    private readonly methods: readonly Method[],
    private readonly random: Random,
  ) {
    this.untraced = [...names];
  }

  /** Returns the activity that must be traced now, if any. */
  nextTrace(): ActivityName | undefined {
    const [activity] = this.untraced;
    // Another cluster may still be busy with the first trace.
    if (this.combinations.length === 0) return this.untraced.shift() ?? this.names[0];
    if (activity === undefined) return undefined;
    const isDue = loadOf({ activity, method: 'kill', spentMs: 0 }) <= this.load(this.leastLoaded());
    return isDue ? this.untraced.shift() : undefined;
  }

  /** Adds the combinations of an activity. Without a trace, the activity is traced again later. */
  addTrace(activity: ActivityName, trace: Trace | undefined): void {
    if (this.traces.has(activity)) return;
    if (trace === undefined) return void this.untraced.push(activity);
    if (trace.rejection !== undefined) return void this.rejected.set(activity, trace.rejection);
    const common = slowMsOf(activity) === undefined ? undefined : this.traces.get('writes')?.points;
    const points = new Map([...trace.points].filter(([point]) => !common?.has(point)));
    this.traces.set(activity, { ...trace, points });
    for (const method of this.methods) {
      const hasPoints = visitsPoints(method);
      if (hasPoints && points.size === 0) continue;
      const queue = hasPoints ? visitOrder([...points.keys()], this.random) : [];
      const state = { queue, visited: new Set<string>(), misses: new Map<string, number>() };
      this.combinations.push({ activity, method, ...state, spentMs: 0 });
    }
  }

  next(): Turn {
    const chosen = this.leastLoaded();
    const { activity, queue, visited, misses } = chosen;
    const trace = this.traces.get(activity)!;
    const unvisited = queue.shift();
    const done = (isReached: boolean): void => {
      // Charge the usual time, not the measured one, so that every machine tries the same things.
      chosen.spentMs += slowMsOf(activity) ?? ATTEMPT_MS;
      if (unvisited === undefined) return;
      if (isReached) return void visited.add(unvisited);
      misses.set(unvisited, (misses.get(unvisited) ?? 0) + 1);
      if (misses.get(unvisited)! < MISSES_MAX) queue.push(unvisited);
    };
    return { plan: this.planOf(chosen, trace, unvisited), trace, done };
  }

  coverage(): Coverage {
    const pointsOf = (activity: ActivityName): number => this.traces.get(activity)!.points.size;
    const swept = this.combinations.filter(({ method }) => visitsPoints(method));
    const visited = sum(swept.map((one) => one.visited.size));
    const missed = sum(
      swept.map((one) => [...one.misses.values()].filter((count) => count >= MISSES_MAX).length),
    );
    const total = sum(swept.map(({ activity }) => pointsOf(activity)));
    const points = sum([...this.traces.keys()].map(pointsOf));
    return { points, visited, missed, untried: total - visited - missed };
  }

  private load(combination: Combination): number {
    // Where there are no points, every crash at a random moment is new.
    const hasNoPoints = this.traces.get(combination.activity)!.points.size === 0;
    const { queue, spentMs } = combination;
    const isFresh = queue.length > 0 || spentMs < FULL_SHARE_MS || hasNoPoints;
    return loadOf(combination) / (isFresh ? 1 : REPEAT_SHARE);
  }

  private leastLoaded(): Combination {
    return this.combinations.reduce((best, one) => (this.load(one) < this.load(best) ? one : best));
  }

  private planOf({ activity, method }: Combination, trace: Trace, point?: string): CrashPlan {
    const { random, methods } = this;
    const points = [...trace.points.keys()];
    const anyPoint = (): string | undefined =>
      points.length > 0 ? random.pick(points) : undefined;
    const crash = () => (methods.includes('power') && random.chance(0.5) ? 'power' : 'kill');
    if (method === 'random') return { activity, first: { fault: 'kill' } };
    if (method !== 'twice')
      return { activity, first: { fault: method, point: point ?? anyPoint() } };
    // After a kill, recovery reads unsynced data, which a second fault can still take away.
    return { activity, first: { fault: 'kill', point: anyPoint() }, second: { fault: crash() } };
  }
}
