/**
 * Generates test plans and shrinks failing ones.
 *
 * Plans vary in kind (swarm testing): one has many late messages and the next none; one uses all
 * faults and the next only one. Each kind reaches states that a uniform mix rarely would.
 */

import fc, { type Arbitrary, type Random } from 'fast-check';

import { requireArbitraries, type ValueArbitrary } from './arbitrary';
import { simplestOf } from './drawnCluster';
import type { BuiltInFault } from './faults';
import { drawAimedSteps, drawBurst, drawStalls, eventsOf, type PlanDraft } from './focusedPlans';
import { absences, drawHardStates } from './hardStates';
import type {
  Argument,
  Plan,
  PlanSizes,
  PlannedCluster,
  PlannedFault,
  PlannedOperation,
} from './plan';
import { perturbedPlans } from './perturbedPlans';
import { oneIn, pick, randomDuration } from './randomNumbers';
import { rearrangedPlans, smallerPlans, type SmallerPlan } from './smallerPlans';

export interface PlanParts extends PlanSizes {
  readonly operationsOf: Readonly<Record<string, ValueArbitrary<Argument>>>;
  readonly faultsOf: Readonly<Record<string, ValueArbitrary<unknown>>>;
  /** Draws the cluster of each plan, if the test varies it. */
  readonly clusters?: Arbitrary<PlannedCluster> | undefined;
  /** Whether cases run in virtual time, where shrinking can afford thousands of runs. */
  readonly isVirtual: boolean;
  /** Number of nodes that a plan can send a client to. Default 0: the store routes requests. */
  readonly nodes?: number;
  /** Faults that are routine work, such as snapshots. They matter most on top of other faults. */
  readonly routines?: readonly string[];
  /** A write that opens each plan with a crash. No later write to its key can hide its loss. */
  readonly sentinel?: Pick<PlannedOperation, 'f' | 'argument'> | undefined;
  /** Whether some plans aim their steps at events. */
  readonly isAimed?: boolean;
  /** Whether the fault `stall` holds a goroutine, and is not a test's own of that name. */
  readonly hasGoroutines?: boolean | undefined;
  /** Whether some plans end in an outage, for the failover check. */
  readonly hasOutages?: boolean;
  /** Whether some plans build hard states. That changes the plans of every seed. */
  readonly hasHardStates?: boolean;
}

/** Number of messages per operation that a plan may delay. */
const DELAYABLE_MESSAGES = 10;
const delayProbabilities = [0, 0.1, 0.3, 0.6];
/** Duration of a burst of faults. Many bugs need two faults closer than chance provides. */
const BURST_MS = 6;
const FAULT_KINDS_MAX = 3;
/** Faults that can remove a leader. Other faults rarely do, so these get double weight. */
const leaderFaults: readonly string[] = ['partition', 'crash', 'pause'] satisfies BuiltInFault[];
/** An outage adds an election to its plan, so only some plans have one. */
const OUTAGE_ONE_IN = 4;
const SEED_MAX = 1_000_000;
/** A simpler cluster elects other leaders at other times, so it gets several seeds. */
const CLUSTER_SEEDS = 16;

interface DrawnArguments {
  readonly operations: fc.Value<Argument>[];
  readonly faults: fc.Value<unknown>[];
  readonly cluster: fc.Value<PlannedCluster> | undefined;
  readonly hasShrunkSteps?: boolean;
}

/**
 * The kind of bug that a generated plan's faults aim for.
 *
 * - `operations`: many short faults among operations that are spread out, so that the store
 *   recovers and works between them.
 * - `races`: members restart while all clients work on one key without a break.
 * - `quorums`: operations of one kind, such as reads, race past a few others that stall halfway.
 * - `leaders`: one leader after another is lost, while requests keep coming.
 * - `first election`: crashes before there is a leader, since elections are rare afterwards.
 * - `events`: requests and faults follow a new leader, a transfer, a snapshot or a restart.
 * - `stalls`: goroutines are stalled as requests arrive, among the usual faults.
 * - `burst`: many more clients than usual send at once, among the usual faults.
 * - `hard states`: members are away in turn, while logs diverge, grow and are compacted.
 */
type PlanFocus =
  | 'nothing'
  | 'races'
  | 'quorums'
  | 'operations'
  | 'leaders'
  | 'first election'
  | 'events'
  | 'stalls'
  | 'burst'
  | 'hard states';

/** The state of a plan while it is being generated. */
interface DrawState {
  readonly random: Random;
  readonly biasFactor: number | undefined;
  readonly focus: PlanFocus;
  readonly nodes: number;
  readonly delayProbability: number;
  readonly drawn: DrawnArguments;
}

export class PlanArbitrary extends fc.Arbitrary<Plan> {
  private readonly operationsOf: Readonly<Record<string, Arbitrary<Argument>>>;
  private readonly faultsOf: Readonly<Record<string, Arbitrary<unknown>>>;
  private readonly operationNames: readonly string[];
  private readonly faultNames: readonly string[];
  private readonly focuses: PlanFocus[] = ['nothing', 'nothing'];

  constructor(private readonly parts: PlanParts) {
    super();
    this.operationsOf = requireArbitraries(parts.operationsOf);
    this.faultsOf = requireArbitraries(parts.faultsOf);
    this.operationNames = Object.keys(parts.operationsOf);
    this.faultNames = Object.keys(parts.faultsOf)
      .filter((name) => name !== 'outage' || parts.hasOutages !== true)
      .flatMap((name) => (leaderFaults.includes(name) ? [name, name] : [name]));
    if ((parts.nodes ?? 0) > 1) this.focuses.push('quorums');
    if (this.faultNames.length > 0) this.focuses.push('operations');
    if (this.faultNames.includes('leaderLoss')) this.focuses.push('leaders', 'leaders');
    else if (this.faultNames.includes('crash')) this.focuses.push('races');
    if (parts.sentinel && this.faultNames.includes('tornWrites')) this.focuses.push('races');
    if (leaderFaults.every((name) => this.faultNames.includes(name)))
      this.focuses.push('first election');
    // An aimed plan has an operation before its event, and one after it.
    const canAim = parts.isAimed === true && parts.faults > 0 && parts.operations > 1;
    if (canAim && eventsOf(this.faultNames).length > 0)
      this.focuses.push('events', 'events', 'events', 'events');
    if (parts.hasGoroutines === true && this.faultNames.includes('stall'))
      this.focuses.push('stalls', 'stalls');
    if ((parts.burst ?? 0) > 0) this.focuses.push('burst');
    const hasAbsences = parts.faults > 0 && absences.some((f) => this.faultNames.includes(f));
    // These get a third of the plans.
    if (parts.hasHardStates === true && hasAbsences)
      this.focuses.push(...Array<PlanFocus>(this.focuses.length >> 1).fill('hard states'));
  }

  generate(random: Random, biasFactor: number | undefined): fc.Value<Plan> {
    const { parts } = this;
    const cluster = parts.clusters?.generate(random, biasFactor);
    const focus = pick(random, this.focuses);
    const delayProbability = focus === 'leaders' ? 0 : pick(random, delayProbabilities);
    const draw: DrawState = {
      random,
      biasFactor,
      focus,
      delayProbability,
      nodes: cluster?.value.count ?? parts.nodes ?? 0,
      drawn: { operations: [], faults: [], cluster },
    };
    const { operations, faults } = this.steps(draw);
    const seed = random.nextInt(0, SEED_MAX);
    // Latency jitter causes split votes and frequent leader changes.
    const hasJitter =
      focus === 'races' || focus === 'first election' || oneIn(random, focus === 'leaders' ? 4 : 2);
    const jitterMs = hasJitter ? random.nextInt(0, parts.jitterMs) : 0;
    const plan = { ...(cluster && { cluster: cluster.value }), operations, faults, seed, jitterMs };
    return new fc.Value(plan, draw.drawn);
  }

  /** Gives a written plan the simplest value of whatever the test draws and the plan omits. */
  withCluster(plan: Plan): Plan {
    if (this.parts.clusters === undefined) return plan;
    const simplest = simplestOf(this.parts.clusters);
    const settings = { ...simplest.settings, ...plan.cluster?.settings };
    const cluster = { ...simplest, ...plan.cluster, ...(simplest.settings && { settings }) };
    return { ...plan, cluster };
  }

  private steps(draw: DrawState): Pick<Plan, 'operations' | 'faults'> {
    const { random, focus } = draw;
    const operations: PlannedOperation[] = [];
    const faults: PlannedFault[] = [];
    if (focus !== 'events' && focus !== 'hard states') {
      operations.push(...(focus === 'quorums' ? this.quorumRace(draw) : this.operations(draw)));
      faults.push(...this.faults(draw, operations.at(-1)?.at ?? 0));
    }
    const draft = this.draftOf(draw, operations, faults);
    if (focus === 'events') {
      drawAimedSteps(draft);
      for (const fault of this.parts.routines ?? [])
        if (oneIn(random, 4))
          draft.addFault({ fault, at: pick(random, operations).at, for: 0, held: [] });
    }
    if (focus === 'hard states') drawHardStates(draft, this.parts.routines ?? []);
    if (focus === 'stalls') drawStalls(draft, operations);
    if (focus === 'burst') drawBurst(draft, pick(random, [...operations, ...faults]).at);
    if (this.parts.hasOutages === true && oneIn(random, OUTAGE_ONE_IN)) {
      const { at, on } = pick(random, [...operations, ...faults]);
      const start = on ? { at, on } : { at: at + random.nextInt(0, this.parts.gapMs) };
      draft.addFault({ fault: 'outage', ...start, for: 0, held: [] });
    }
    const { sentinel } = this.parts;
    if (sentinel && faults.some(({ fault }) => fault === 'crash' || fault === 'tornWrites')) {
      operations.unshift({ client: 0, at: 0, held: [], ...sentinel });
      draw.drawn.operations.unshift(new fc.Value(sentinel.argument, undefined));
    }
    return { operations, faults };
  }

  /** Returns a draft that appends to the given steps. Its operations mostly share one key. */
  private draftOf(
    draw: DrawState,
    operations: PlannedOperation[],
    faults: PlannedFault[],
  ): PlanDraft {
    const { random, biasFactor, drawn } = draw;
    const { parts, operationNames, faultNames } = this;
    const hotKeys = new Map<unknown, fc.Value<Argument>>();
    return {
      random,
      sizes: parts,
      nodes: draw.nodes,
      operationNames,
      faultNames,
      held: () => this.held(draw),
      addOperation: (step) => {
        const argument = this.argumentOf(step.f, draw, oneIn(random, 8) ? undefined : hotKeys);
        operations.push({ ...step, argument });
      },
      addFault: (step, member) => {
        const arbitrary = this.faultsOf[step.fault]!;
        const isChosen = member !== undefined && arbitrary.canShrinkWithoutContext(member);
        const argument = isChosen
          ? new fc.Value(member, undefined)
          : arbitrary.generate(random, biasFactor);
        drawn.faults.push(argument);
        faults.push({ ...step, argument: argument.value });
      },
    };
  }

  /** Draws the argument of an operation, or repeats the key that `hotKeys` has for it. */
  private argumentOf(
    f: string,
    { random, biasFactor, drawn }: DrawState,
    hotKeys: Map<unknown, fc.Value<Argument>> | undefined,
  ): Argument {
    const arbitrary = this.operationsOf[f]!;
    const argument = hotKeys?.get(arbitrary) ?? arbitrary.generate(random, biasFactor);
    if (typeof argument.value === 'string') hotKeys?.set(arbitrary, argument);
    drawn.operations.push(argument);
    return argument.value;
  }

  private operations(draw: DrawState): readonly PlannedOperation[] {
    const { random, focus } = draw;
    const { parts } = this;
    const max = focus === 'first election' ? Math.min(3, parts.operations) : parts.operations;
    const isLong = focus === 'leaders' || focus === 'races';
    const count = random.nextInt(isLong ? Math.ceil(max / 2) : Math.min(2, max), max);
    const gapMax = focus === 'races' ? 1 : randomDuration(random, parts.gapMs);
    // Operations conflict only on the same key, so half of the plans use a single key.
    const hotKeys =
      focus === 'races' || oneIn(random, 2) ? new Map<unknown, fc.Value<Argument>>() : undefined;
    const operations: PlannedOperation[] = [];
    let at = 0;
    while (operations.length < count) {
      const f = pick(random, this.operationNames);
      const argument = this.argumentOf(f, draw, hotKeys);
      const client = random.nextInt(0, parts.clients - 1);
      operations.push({ client, at, f, argument, held: this.held(draw) });
      if (focus === 'leaders' || focus === 'operations') at += random.nextInt(0, parts.gapMs);
      else if (oneIn(random, 2)) at += random.nextInt(0, gapMax);
    }
    return operations;
  }

  private quorumRace(draw: DrawState): readonly PlannedOperation[] {
    const { random, nodes } = draw;
    const { clients, operations: max } = this.parts;
    const main = pick(random, this.operationNames);
    const others = this.operationNames.filter((f) => f !== main);
    const hotKeys = new Map<unknown, fc.Value<Argument>>();
    let at = 0;
    let node = random.nextInt(0, nodes - 1);
    return Array.from({ length: random.nextInt(Math.ceil(max / 2), max) }, (_, i) => {
      const isStalled = oneIn(random, 4);
      const f = isStalled && others.length > 0 ? pick(random, others) : main;
      const argument = this.argumentOf(f, draw, hotKeys);
      // Concurrent clients often share a node here, whereas in other plans each has its own.
      if (oneIn(random, 2)) node = random.nextInt(0, nodes - 1);
      if (oneIn(random, 4)) at++;
      const held = isStalled ? this.stall(draw) : [];
      return { client: i % clients, node, at, f, argument, held };
    });
  }

  private faults(draw: DrawState, lastCallAt: number): readonly PlannedFault[] {
    const { random, biasFactor, focus, drawn } = draw;
    const { gapMs, heldMs } = this.parts;
    if (this.faultNames.length === 0 || this.parts.faults === 0 || focus === 'quorums') return [];
    const faults: PlannedFault[] = [];
    const add = (fault: string, at: number, durationMs: number): void => {
      const argument = this.faultsOf[fault]!.generate(random, biasFactor);
      drawn.faults.push(argument);
      faults.push({ at, fault, argument: argument.value, for: durationMs, held: this.held(draw) });
    };
    for (const routine of this.parts.routines ?? [])
      while (oneIn(random, 2)) add(routine, random.nextInt(0, lastCallAt + heldMs), 0);
    const max = this.parts.faults + faults.length;
    if (focus === 'leaders') {
      // Make the loss last long enough for the other members to elect a successor.
      add('leaderLoss', random.nextInt(0, lastCallAt >> 1), random.nextInt(heldMs >> 1, heldMs));
      if (!oneIn(random, 4)) return faults;
    } else if (focus === 'races') {
      const crash =
        this.faultNames.includes('tornWrites') && oneIn(random, 2) ? 'tornWrites' : 'crash';
      while (faults.length < max) add(crash, random.nextInt(0, 2 * gapMs), 0);
    } else if (focus === 'first election') {
      add('crash', 0, randomDuration(random, heldMs));
    }
    // Use only a few fault kinds per plan: many bugs need the same kind twice, or a given pair.
    const kinds = [pick(random, this.faultNames)];
    for (let i = random.nextInt(1, FAULT_KINDS_MAX); i > 1; i--)
      kinds.push(pick(random, this.faultNames));
    const end = focus === 'first election' ? gapMs : lastCallAt + gapMs;
    const burstAt = random.nextInt(0, end);
    const isBurst = focus !== 'operations' && oneIn(random, 2);
    const count = focus === 'operations' ? max : random.nextInt(0, max);
    while (faults.length < count) {
      const at = isBurst ? burstAt + random.nextInt(0, BURST_MS) : random.nextInt(0, end);
      add(
        pick(random, kinds),
        at,
        randomDuration(random, focus === 'operations' ? Math.min(gapMs, heldMs) : heldMs),
      );
    }
    return faults;
  }

  canShrinkWithoutContext(value: unknown): value is Plan {
    const plan = value as Partial<Plan> | null | undefined;
    return Array.isArray(plan?.operations) && Array.isArray(plan.faults);
  }

  shrink(plan: Plan, context: unknown): fc.Stream<fc.Value<Plan>> {
    return fc.stream(this.shrinks(plan, context as DrawnArguments | undefined));
  }

  private *shrinks(plan: Plan, drawn: DrawnArguments | undefined): Generator<fc.Value<Plan>> {
    const valueOf = (candidate: SmallerPlan): fc.Value<Plan> => {
      const remaining = drawn && {
        cluster: drawn.cluster,
        hasShrunkSteps: true,
        operations: candidate.operations.map((i) => drawn.operations[i]!),
        faults: candidate.faults.map((i) => drawn.faults[i]!),
      };
      return new fc.Value(candidate.plan, remaining);
    };
    // A plan that still has all of its steps is the most likely to fail on another cluster too.
    if (drawn?.hasShrunkSteps !== true) yield* this.simplerClusters(plan, drawn, [plan.seed]);
    for (const candidate of smallerPlans(plan)) yield valueOf(candidate);
    // Hand-written plans lack fast-check's shrink context, so their arguments are not shrunk.
    if (drawn !== undefined) yield* this.smallerArguments(plan, drawn);
    yield* this.simplerClusters(plan, drawn, new Set([plan.seed, ...Array(CLUSTER_SEEDS).keys()]));
    for (const candidate of rearrangedPlans(plan)) yield valueOf(candidate);
    if (this.parts.isVirtual)
      for (const candidate of perturbedPlans(plan)) yield valueOf(candidate);
  }

  private *simplerClusters(
    plan: Plan,
    drawn: DrawnArguments | undefined,
    seeds: Iterable<number>,
  ): Generator<fc.Value<Plan>> {
    if (drawn?.cluster === undefined) return;
    for (const seed of seeds) {
      for (const cluster of this.parts.clusters!.shrink(drawn.cluster.value, drawn.cluster.context))
        yield new fc.Value({ ...plan, cluster: cluster.value, seed }, { ...drawn, cluster });
    }
  }

  private *smallerArguments(plan: Plan, drawn: DrawnArguments): Generator<fc.Value<Plan>> {
    for (const [i, operation] of plan.operations.entries()) {
      const { value, context } = drawn.operations[i]!;
      for (const shrunk of this.operationsOf[operation.f]!.shrink(value, context)) {
        const operations = plan.operations.with(i, { ...operation, argument: shrunk.value });
        const remaining = { ...drawn, operations: drawn.operations.with(i, shrunk) };
        yield new fc.Value({ ...plan, operations }, remaining);
      }
    }
    for (const [i, fault] of plan.faults.entries()) {
      const { value, context } = drawn.faults[i]!;
      for (const shrunk of this.faultsOf[fault.fault]!.shrink(value, context)) {
        const faults = plan.faults.with(i, { ...fault, argument: shrunk.value });
        yield new fc.Value({ ...plan, faults }, { ...drawn, faults: drawn.faults.with(i, shrunk) });
      }
    }
  }

  /**
   * Delays one broadcast of an operation, from a random message on. That can leave a write on a
   * minority, which independent delays rarely do because they must hit every receiver.
   */
  private stall({ random, nodes }: DrawState): readonly number[] {
    const { heldMs } = this.parts;
    const first = random.nextInt(1, 2 * nodes + 2);
    const ms = random.nextInt(Math.ceil(heldMs / 4), Math.ceil(heldMs / 2));
    return Array.from({ length: first + nodes }, (_, i) => (i < first ? 0 : ms));
  }

  private held({ random, delayProbability: probability }: DrawState): readonly number[] {
    if (probability === 0) return [];
    const held: number[] = [];
    for (let i = 0; i < DELAYABLE_MESSAGES; i++) {
      if (random.nextInt(0, 99) >= probability * 100) continue;
      while (held.length < i) held.push(0);
      held.push(randomDuration(random, this.parts.heldMs));
    }
    return held;
  }
}
