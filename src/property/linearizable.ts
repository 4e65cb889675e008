/**
 * Property tests for your own store: random clients, delayed messages, faults and a checker.
 *
 * ```ts
 * await linearizable({
 *   start: ({ hop }) => new Cluster(hop),
 *   model: models.kv(),
 *   operations: { get: key, put: key, append: key },
 *   faults: { failover: (cluster) => cluster.failover() },
 * });
 * ```
 */

import type { PropertyUnderTest } from './cases';
import { checkPlans } from './checkPlans';
import { LEADER_CHANGE_MARK } from './clusterEvents';
import { RunEvidence } from './evidence';
import { FaultTable, type BuiltInFault } from './faults';
import { startInProcess } from './inProcess';
import { RealTimeStore } from './inRealTime';
import type { ClientOptions, NodeOptions, PropertyOptions, StoreOptions } from './options';
import { checkOptionNames } from './optionNames';
import type { Links, Plan, PlannedCluster, PlanSizes } from './plan';
import { PlanArbitrary, type PlanParts } from './planArbitrary';
import { progressOf } from './progress';
import type { OnLongRun } from './runLoop';
import { runPlan, type PlanRunOptions, type StartStore } from './runPlan';
import { raftMarks, type RaftInvariants } from './raftInvariants';
import { RaftService } from './raftService';
import { RealInvariants } from './realInvariants';
import { startNodes, type AsyncNode } from './sansIo';
import { withStoreGlobals } from './storeGlobals';
import { TestMistake } from './testMistake';
import { defaultOperations, ModelOperations } from './vocabulary';
import { fixedOf, isArbitrary, type Drawable } from './arbitrary';
import { clustersOf, requireValidCluster } from './drawnCluster';
import type { RaftOptions } from './raftNodes';

/** How one kind of store is started, and its default settings. */
interface StoreKind<Store> {
  readonly start: StartStore<Store>;
  readonly sizes: PlanSizes;
  readonly timeoutMs: number;
  readonly numRuns: number;
  /** Faults that are enabled unless the test disables them. */
  readonly faultsOn: readonly BuiltInFault[];
  /** Number of nodes that a plan can send a client to; 0 if the store routes its own requests. */
  readonly nodes: number;
  readonly mustProgress: boolean;
  readonly clusters: PlanParts['clusters'];
  /** Returns how the runs on a drawn cluster differ from the others. */
  readonly adaptTo?: (cluster: PlannedCluster) => Promise<Partial<PlanRunOptions<Store>>>;
  readonly detectsPromises?: boolean;
  readonly search?: Pick<
    PropertyUnderTest<unknown>,
    'mayRun' | 'isMeasured' | 'sweep' | 'ignoresHistories'
  >;
  readonly onLongRun?: OnLongRun | undefined;
  readonly routines?: readonly string[];
  readonly sentinel?: PlanParts['sentinel'];
  readonly hasGoroutines?: boolean;
  /** Whether the nodes state their Raft promises. */
  readonly statesPromises?: boolean;
  /** Custom faults that the test did not ask for, so that a short run may miss them. */
  readonly optionalFaults?: readonly string[];
}

const inProcessDefaults = {
  sizes: { clients: 3, operations: 12, faults: 3, heldMs: 30, gapMs: 8, jitterMs: 5 },
  timeoutMs: 1000,
  numRuns: 4000,
  faultsOn: [],
  nodes: 0,
  mustProgress: false,
} as const;

/** Defaults for sans-I/O nodes. Their test plans are longer, because elections take time. */
export const nodeDefaults = {
  sizes: { clients: 3, operations: 12, faults: 4, heldMs: 60, gapMs: 15, jitterMs: 8 },
  timeoutMs: 50,
  numRuns: 2000,
  faultsOn: ['lost', 'late', 'partition', 'crash', 'pause', 'slowClock', 'leaderLoss'],
} as const;

/** Clients that wait for a leader which is cut off must not keep others from the new one. */
const RAFT_BURST_CLIENTS_MAX = 8;

/** If each plan draws its own size, this one decides which kinds of plan there are. */
export const USUAL_COUNT = 3;

const realTimeDefaults = {
  sizes: { clients: 5, operations: 60, faults: 2, heldMs: 1000, gapMs: 20, jitterMs: 0 },
  timeoutMs: 2000,
  numRuns: 10,
} as const;

/**
 * Tests a store with random plans of operations, delays and faults, and shrinks any plan that
 * fails. A plan fails if its history is not linearizable, or if it violates an invariant.
 *
 * @throws PropertyFailure with the trace of the smallest failure found; NoEvidence if no run failed
 * but the runs checked too little.
 */
export function linearizable<
  State,
  Message,
  Saved,
  Node extends AsyncNode<Message, Saved>,
  Settings = unknown,
  Order extends string = never,
>(options: WithLinks<NodeOptions<State, Message, Saved, Node, Settings>, Order>): Promise<void>;
export function linearizable<State>(options: ClientOptions<State>): Promise<void>;
export function linearizable<State, Store, Settings = unknown, Order extends string = never>(
  options: WithLinks<StoreOptions<State, Store, Settings>, Order>,
): Promise<void>;
export async function linearizable<State>(
  options: ClientOptions<State> | VirtualOptions<State>,
): Promise<void> {
  checkOptionNames(options);
  const vocabulary = new ModelOperations(options.model.name);
  if ('client' in options) await checkClients(options, vocabulary);
  else await check(virtualProperty(options, vocabulary), options.failover);
}

/**
 * Also accepts `links` of the type `string`, but no wrong literal. The compiler infers that type
 * for a value that `satisfies` a `Partial` or `Pick` of the exported options.
 */
type WithLinks<Options, Order> = Omit<Options, 'links'> & {
  readonly links?: Drawable<Links> | (string extends Order ? Order : never);
};

type VirtualOptions<State> =
  | NodeOptions<State, unknown, unknown, AsyncNode<unknown, unknown>, object>
  | StoreOptions<State, unknown, object>;

function virtualProperty<State>(
  options: VirtualOptions<State>,
  vocabulary: ModelOperations,
): PropertyUnderTest<State> {
  const { count, spares, raft: rules = options.raft } = 'nodes' in options ? options.nodes : {};
  const hasSpares = spares !== undefined;
  const checksReads = keyModels.includes(options.model.name);
  const raft = rules && { rules: rules as RaftOptions<unknown, unknown>, checksReads, hasSpares };
  const clusters = clustersOf({ ...options, count });
  const faultsOn: BuiltInFault[] = [...nodeDefaults.faultsOn];
  if (options.faults?.['partition'] !== false) faultsOn.push('oneWayPartition');
  if (hasSpares) faultsOn.push('membership');
  const sizes = { ...nodeDefaults.sizes, burst: raft ? RAFT_BURST_CLIENTS_MAX : 0 };
  const forNodes = { ...nodeDefaults, sizes, faultsOn, statesPromises: raft !== undefined };
  if (!('nodes' in options)) {
    const start = startInProcess(options.start, vocabulary, raft);
    const kind = { ...inProcessDefaults, ...(raft && forNodes), start, clusters };
    return propertyOf(options, vocabulary, kind);
  }
  return propertyOf(options, vocabulary, {
    ...forNodes,
    start: startNodes(options.nodes, vocabulary, raft),
    clusters,
    nodes: fixedOf(count) ?? USUAL_COUNT,
    mustProgress: !hasSpares && canAlwaysRecover(options),
    detectsPromises: true,
  });
}

/** Models in which `get` or `read` must return the latest value. */
const keyModels = ['register', 'kv', 'versioned-kv'];
/** Models whose operations never have to wait for another client. */
const nonBlockingModels = [...keyModels, 'set'];

/** Whether all faults of a test can be healed, so that every correct store responds again. */
function canAlwaysRecover<State, Store>({
  model,
  faults = {},
}: PropertyOptions<State, Store>): boolean {
  const hasCustomFault = Object.values(faults).some((fault) => typeof fault !== 'boolean');
  const isPermanent = faults['clockJump'] === true || faults['membership'] === true;
  return nonBlockingModels.includes(model.name) && !hasCustomFault && !isPermanent;
}

export const NO_LEADER_CHANGE =
  'No change of leader was seen, so the test shows nothing about elections.';

/** Runs a property in virtual time. With `expectsLeaders`, it warns if the leader never changed. */
export async function check<State>(
  property: PropertyUnderTest<State>,
  expectsLeaders = false,
): Promise<void> {
  await withStoreGlobals(() => checkPlans(property));
  if (expectsLeaders && !(LEADER_CHANGE_MARK in property.evidence.reached.marks))
    console.warn(NO_LEADER_CHANGE);
}

function defaultFaultsOf<State, Store>(
  { links, faults = {} }: PropertyOptions<State, Store>,
  { faultsOn, statesPromises }: StoreKind<Store>,
): readonly BuiltInFault[] {
  const isOn = (fault: BuiltInFault): boolean =>
    (faults[fault] ?? faultsOn.includes(fault)) === true;
  const all = [...faultsOn];
  // Duplicate messages only on unordered links; an ordered connection never does.
  if ((links === 'unordered' || isArbitrary(links)) && faultsOn.length > 0) all.push('doubled');
  if (statesPromises === true && isOn('late')) all.push('blocked');
  if (statesPromises === true && isOn('crash')) all.push('crashAtPromise');
  return all;
}

/** Returns the checks of a Raft that the test has turned neither on nor off. */
function serviceOf<State, Store>(
  { model, progress, failover, path }: PropertyOptions<State, Store>,
  { flags }: FaultTable<Store>,
  sizes: PlanSizes,
): RaftService | undefined {
  const checksProgress = progress === undefined;
  const checksFailover =
    failover === undefined && progress !== false && !('outage' in flags) && sizes.faults > 0;
  if (!nonBlockingModels.includes(model.name) || !(checksProgress || checksFailover))
    return undefined;
  const clients = sizes.clients + (sizes.burst ?? 0);
  const isReplay = path !== undefined;
  return new RaftService({ faults: flags, checksProgress, checksFailover, clients, isReplay });
}

/** Combines the options of a test in virtual time with the defaults for its kind of store. */
export function propertyOf<State, Store>(
  options: PropertyOptions<State, Store>,
  vocabulary: ModelOperations,
  kind: StoreKind<Store>,
): PropertyUnderTest<State> {
  const { always, eventually, sometimes = {}, failover } = options;
  const links = fixedOf(options.links) ?? 'ordered';
  const chosen = { ...(failover === true && { outage: true }), ...options.faults };
  const faults = new FaultTable(chosen, defaultFaultsOf(options, kind));
  const hasOutages = chosen.outage === true;
  if (hasOutages && 'membership' in faults.arbitraries)
    throw new TestMistake('"failover" needs a fixed majority: turn off the fault "membership"');
  const marks = kind.statesPromises === true ? raftMarks : marksOf(always);
  const { property, parts, timeoutMs } = resolveOptions(options, kind, faults, marks);
  const runOptions: PlanRunOptions<Store> = {
    start: kind.start,
    faults,
    vocabulary,
    evidence: property.evidence,
    invariants: { always, eventually, sometimes },
    links,
    detectsPromises: kind.detectsPromises === true,
    timeoutMs,
    progress: progressOf(options, timeoutMs, kind.mustProgress),
    checksFailover: failover !== false,
    service: kind.statesPromises === true ? serviceOf(options, faults, parts) : undefined,
    tracksLeaders: hasOutages || kind.search !== undefined,
    onLongRun: kind.onLongRun,
    eventuallyMs: options.eventuallyMs ?? 10_000,
    eventsMax: options.eventsMax ?? 100_000,
  };
  const { nodes, routines = [], sentinel, hasGoroutines, clusters } = kind;
  const optionsFor = async ({ cluster }: Plan): Promise<PlanRunOptions<Store>> => {
    if (!cluster) return runOptions;
    requireValidCluster(cluster);
    return { ...runOptions, links: cluster.links ?? links, ...(await kind.adaptTo?.(cluster)) };
  };
  return {
    ...property,
    faultNames: faults.names,
    isDeterministic: true,
    ...kind.search,
    plans: new PlanArbitrary({
      ...parts,
      nodes,
      clusters,
      routines,
      sentinel,
      hasGoroutines,
      hasOutages,
      hasHardStates: kind.statesPromises === true || options.faults?.['blocked'] === true,
      isAimed: nodes > 0 || kind.statesPromises === true,
      isVirtual: true,
    }),
    runPlan: async (plan, trace) => runPlan(await optionsFor(plan), plan, trace),
    runPlanInOrder: async (plan, trace) => {
      const usual = await optionsFor(plan);
      return runPlan(
        usual.links === 'ordered' ? { ...usual, links: 'one link' } : usual,
        plan,
        trace,
      );
    },
  };
}

async function checkClients<State>(
  options: ClientOptions<State>,
  vocabulary: ModelOperations,
): Promise<void> {
  const { client, faults = {} } = options;
  const table = new FaultTable<void>(faults, []);
  const { property, parts, timeoutMs } = resolveOptions(options, realTimeDefaults, table, []);
  const { evidence } = property;
  const invariants = new RealInvariants(options, evidence, timeoutMs);
  const store = new RealTimeStore({
    client,
    faults,
    vocabulary,
    timeoutMs,
    evidence,
    invariants,
    progress: progressOf(options, timeoutMs, false),
    unresponsiveAfterMs: 2 * timeoutMs + parts.heldMs,
    keyPrefix: options.keyPrefix ?? `${Date.now().toString(36)}-`,
  });
  await checkPlans({
    ...property,
    faultNames: Object.keys(faults),
    isDeterministic: false,
    plans: new PlanArbitrary({ ...parts, isVirtual: false }),
    runPlan: (plan, trace) => store.runPlan(plan, trace),
  });
  invariants.requireEvidence();
}

/** Returns the states that the runs must reach, or else the `always` invariant proves nothing. */
function marksOf(always: unknown): readonly string[] {
  return (always as Partial<RaftInvariants<unknown>> | undefined)?.marks ?? [];
}

/** Applies the defaults to the options that virtual and real time have in common. */
function resolveOptions<State, Store>(
  options: PropertyOptions<State, Store> | ClientOptions<State>,
  defaults: Pick<StoreKind<Store>, 'sizes' | 'timeoutMs' | 'numRuns' | 'optionalFaults'>,
  faults: FaultTable<Store>,
  marks: readonly string[],
) {
  const { model, operations = defaultOperations[model.name], sometimes = {} } = options;
  if (operations === undefined || Object.keys(operations).length === 0) {
    throw new TypeError(
      `"operations" is missing: list the operations of the model ${model.name}, as in ` +
        "operations: { get: fc.constantFrom('x', 'y') }",
    );
  }
  const operationNames = Object.keys(operations);
  const sizes = { ...defaults.sizes, ...options.sizes };
  const required = faults.explicitlyEnabled.filter((f) => !defaults.optionalFaults?.includes(f));
  const evidence = new RunEvidence({
    operations: operationNames,
    faults: sizes.faults > 0 ? required : [],
    marks: [...Object.keys(sometimes), ...marks],
    hasInvariants: marks.length > 0 || Boolean(options.always ?? options.eventually),
    isReported: Boolean(options.report),
  });
  const run = { ...options, numRuns: options.numRuns ?? defaults.numRuns };
  return {
    property: { model, evidence, operationNames, run },
    parts: { ...sizes, operationsOf: operations, faultsOf: faults.arbitraries },
    timeoutMs: options.timeoutMs ?? defaults.timeoutMs,
  };
}
