/** Injects the faults of a plan through `chaos/cluster/faults`. */
import {
  drawLosses,
  everything,
  failedPages,
  nameOfState,
  stateNamed,
  type BuiltState,
  type DiskModel,
} from '../../../src/base/disk/crashState';
import { forEachMember } from '../../cluster/faults/fault';
import { faults } from '../../cluster/faults/faults';
import {
  assertCanLosePower,
  crashMember,
  FileCallTrap,
  type PowerLoss,
} from '../../cluster/faults/fileCallTrap';
import { MessageTrap } from '../../cluster/faults/messageTrap';
import type { FileCall } from '../../cluster/targets/intercepted';
import { Random } from '../../time/random';
import { counted, listed } from '../../../src/base/helpers/words';
import { Undecided } from '../../stage';
import type { RunningCluster } from '../../cluster/targets/target';
import { settleAll } from '../../time/wait';
import { without } from '../format/shapes';
import {
  faultsAtCalls,
  isAtMessage,
  faultsAtMessages,
  selectsCall,
  type FaultAtCall,
  type FaultAtMessage,
  type LastingFault,
  type StepFault,
} from '../format/faultShapes';

type Loss = { readonly f: string; readonly state?: string; readonly seed?: number };

/** What a fault did. A power failure of several members has a state for each. */
export interface Effect {
  readonly text: string;
  readonly states: readonly BuiltState[];
}

/** How long the member's other threads go on before a crash at a call. */
const CRASH_DELAY_MS = 5;

/** The fault of `chaos/cluster/faults` for each direction of a partition, and its description. */
const partitions = {
  in: ['deafen', 'drop all traffic to'],
  out: ['mute', 'drop all traffic from'],
  both: ['isolate', 'isolate'],
} as const;

/** Returns what the disk loses in a fault. After an I/O error, that is the pages which failed. */
export function lossIn(
  { f, state, seed }: Loss,
  model: DiskModel = 'journal',
): PowerLoss | undefined {
  if (state !== undefined) return stateNamed(state);
  if (f !== 'power') return f === 'error' ? { model, losses: failedPages } : undefined;
  if (seed === undefined) return { model, losses: everything };
  return { model, losses: (unsynced) => drawLosses(unsynced, new Random(String(seed))) };
}

/** Returns the fault with the one state that it built, so that a replay builds the same. */
export function withState<Fault extends Loss>(fault: Fault, states: readonly BuiltState[]): Fault {
  if (states.length !== 1) return fault;
  return { ...without(fault, 'seed'), state: nameOfState(states[0]!) };
}

export function callSelector({ call, point, skip = 0 }: FaultAtCall): (next: FileCall) => boolean {
  return (next) =>
    (call ?? next.call) === next.call && (point ?? next.point) === next.point && skip-- === 0;
}

export async function injectLasting(
  cluster: RunningCluster,
  fault: LastingFault,
  names: readonly string[],
): Promise<Effect> {
  const members = listed(names.toSorted());
  switch (fault.f) {
    case 'kill':
    case 'stop':
    case 'pause':
      await faults[fault.f]().inject(cluster, names);
      return { text: `${fault.f} ${members}`, states: [] };
    case 'partition': {
      const [name, verb] = partitions[fault.direction ?? 'both'];
      await forEachMember(names, (member) => faults[name]().inject(cluster, [member]));
      return { text: `${verb} ${members}`, states: [] };
    }
    case 'power':
      assertCanLosePower(cluster, names, fault.state !== undefined);
      return effectOf(
        `cut the power of ${members}`,
        names.map((name) => crashMember(cluster, name, lossIn(fault))),
      );
  }
}

async function effectOf(
  text: string,
  crashes: readonly Promise<BuiltState | undefined>[],
): Promise<Effect> {
  const states = (await settleAll(crashes)).filter((state) => state !== undefined);
  return { text: [text, ...states.map(({ description }) => description)].join('; '), states };
}

/** Ends a fault that was armed for a step. It returns the members that must be started again. */
export type Disarm = () => Promise<Effect & { readonly crashed: readonly string[] }>;

/** A fault at a message needs `byIds`, the names of the members by their ids. */
export function arm(
  cluster: RunningCluster,
  fault: StepFault,
  names: readonly string[],
  byIds?: ReadonlyMap<bigint, string>,
): Disarm | Promise<Disarm> {
  return isAtMessage(fault)
    ? armAtMessage(cluster, fault, names, byIds)
    : armAtCall(cluster, fault, names);
}

async function armAtMessage(
  cluster: RunningCluster,
  { f, kinds }: FaultAtMessage,
  senders: readonly string[],
  byIds: ReadonlyMap<bigint, string> | undefined,
): Promise<Disarm> {
  if (!cluster.capabilities.has('messages')) throw new Undecided(`this cluster lacks ${f}`);
  const action = faultsAtMessages[f].action;
  const trap = await MessageTrap.set(cluster, { senders, kinds, action }, byIds);
  return async () => {
    await trap.remove();
    const { victim, hits } = trap;
    const messages = `${counted(hits.length, 'message')} of ${listed(senders)} (${listed(kinds)})`;
    const text = victim ? `kill ${victim} after the first of ${messages}` : `${action} ${messages}`;
    return { text: `meanwhile, ${text}`, states: [], crashed: victim ? [victim] : [] };
  };
}

function armAtCall(cluster: RunningCluster, fault: FaultAtCall, names: readonly string[]): Disarm {
  const { f } = fault;
  const { description, isCrash } = faultsAtCalls[f];
  if (f === 'power') assertCanLosePower(cluster, names, fault.state !== undefined);
  const loss = cluster.capabilities.has('power') ? lossIn(fault) : undefined;
  const isAtCall = selectsCall(fault) || !isCrash;
  // A member that gets an error goes on until the step ends, to show what it makes of it.
  const delayMs = f === 'error' ? Infinity : CRASH_DELAY_MS;
  const traps = (isAtCall ? names : []).map(
    (name) => new FileCallTrap(cluster, name, { fault: f, at: callSelector(fault), delayMs, loss }),
  );
  const end = async (name: string, trap?: FileCallTrap): Promise<BuiltState | undefined> => {
    const state = await trap?.remove();
    const hasCrashed = trap?.hit !== undefined && f !== 'error';
    return hasCrashed || f === 'hold' ? state : crashMember(cluster, name, loss);
  };
  return async () => {
    const places = names.map((name, i) => {
      const hit = traps[i]?.hit;
      if (hit) return `${name} gets ${description} at a call to ${hit.call} ${hit.file}`;
      return f === 'hold'
        ? `no call of ${name} is held`
        : `${name} gets ${isCrash ? description : faultsAtCalls.kill.description} after this step`;
    });
    const effect = await effectOf(
      places.join(', '),
      names.map((name, i) => end(name, traps[i])),
    );
    return { ...effect, crashed: f === 'hold' ? [] : names };
  };
}
