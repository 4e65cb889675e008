/**
 * A fault bundles its required capabilities, how to inject and heal it, how to verify recovery, and
 * its chart style. Its targets are resolved at injection time, when the leader is known.
 */
import type { Random } from '../../time/random';
import { waitForService } from '../../time/service';
import {
  allNames,
  membersAndHelpers,
  TargetError,
  type Capability,
  type MemberState,
  type RunningCluster,
} from '../targets/target';
import { describeExit, whyExited } from '../targets/logs/exitReason';
import { endOfLog } from '../targets/processes/memberProcess';
import { WaitTimeout, type WaitOptions } from '../../time/wait';

/**
 * Which members a fault targets: `minority` is just under half, `majority` just over half. Helpers
 * are targeted only by name.
 */
export type Aim =
  | 'leader'
  | 'follower'
  | 'minority'
  | 'majority'
  | 'all'
  | 'random'
  | { readonly member: string }
  | readonly string[];

export interface Shading {
  /** A short label for the shaded interval that shows the fault in the report's chart. */
  readonly label: string;
  /** A CSS colour that is legible on light and dark backgrounds. */
  readonly colour: string;
}

/** The definition of a fault. Its chart label is derived from its name. */
export interface FaultParts extends Omit<Fault, 'shading' | 'verifyHealed'> {
  readonly colour: string;
  /** Waits for recovery. Default: until all members respond and follow one leader. */
  readonly verifyHealed?: Fault['verifyHealed'];
}

/** Injects or heals a part of a fault. */
export type FaultStep = (cluster: RunningCluster, members: readonly string[]) => Promise<void>;

export type HealedOptions = Pick<WaitOptions, 'limitMs' | 'signal'>;

export interface Fault {
  /** Name of the fault, unique within a run, e.g. `kill leader`. */
  readonly name: string;
  readonly needs: readonly Capability[];
  readonly aim: Aim;
  readonly shading: Shading;
  /** Injects the fault. Resolves once its effect is observable, or once it is armed. */
  inject(cluster: RunningCluster, members: readonly string[], random?: Random): Promise<void>;
  /** Called before `heal`: whether the fault took effect, and so is counted. Default true. */
  hasStruck?(cluster: RunningCluster, members: readonly string[]): boolean | Promise<boolean>;
  /** Undoes the fault. Members that the fault did not affect are left alone. */
  heal(cluster: RunningCluster, members: readonly string[]): Promise<void>;
  /** Called after `heal`: says what the fault did, if that differs from one time to the next. */
  outcome?(): string;
  /** Resolves once the cluster has recovered; rejects after the time limit. */
  verifyHealed(
    cluster: RunningCluster,
    members: readonly string[],
    options: HealedOptions,
  ): Promise<void>;
}

export function defineFault({ colour, ...parts }: FaultParts): Fault {
  return {
    verifyHealed: (cluster, members, options) => untilAllFollowOneLeader(cluster, options, members),
    ...parts,
    shading: { label: parts.name, colour },
  };
}

type AimedParts = Omit<FaultParts, 'name' | 'aim' | 'colour'>;

/** Returns a `defineFault` for faults of one colour that are named like `kill leader`. */
export function faultsIn(colour: string): (verb: string, aim: Aim, parts: AimedParts) => Fault {
  return (verb, aim, parts) =>
    defineFault({ ...parts, name: `${verb} ${describeAim(aim)}`, aim, colour });
}

/** Returns a step that runs `work` for each member in parallel. */
export function each(work: (cluster: RunningCluster, name: string) => Promise<unknown>): FaultStep {
  return (cluster, members) => forEachMember(members, (name) => work(cluster, name));
}

/** Returns the members that are in the given state, so that a fault heals only its own damage. */
export function membersInState(
  cluster: RunningCluster,
  members: readonly string[],
  state: MemberState,
): readonly string[] {
  const matching = membersAndHelpers(cluster).filter((member) => member.state === state);
  return members.filter((name) => matching.some((member) => member.name === name));
}

/** Runs `work` for each member in parallel. */
export async function forEachMember(
  members: readonly string[],
  work: (name: string) => Promise<unknown>,
): Promise<void> {
  await Promise.all(members.map(work));
}

/** Returns the capabilities that a fault needs and the target lacks. */
export function missingCapabilities(
  fault: Fault,
  target: { readonly capabilities: ReadonlySet<Capability> },
): readonly Capability[] {
  return fault.needs.filter((capability) => !target.capabilities.has(capability));
}

export function describeAim(aim: Aim): string {
  return typeof aim === 'string' ? aim : namesIn(aim).join(', ');
}

/** Returns the names that an aim lists. */
export function namesIn(aim: Exclude<Aim, string>): readonly string[] {
  if (Array.isArray(aim)) return aim as readonly string[];
  return 'member' in aim ? [aim.member] : [];
}

/** Describes a process that has exited by itself, and so will never respond. */
function describeDeadProcess(
  cluster: RunningCluster,
  healed: readonly string[],
): string | undefined {
  for (const { name } of membersAndHelpers(cluster).filter(({ state }) => state === 'down')) {
    const exit = cluster.unexpectedExits().findLast(({ member }) => member === name);
    if (exit !== undefined) return describeExit(exit);
    // Some faults allow their members to exit, so that no crash is recorded.
    const logFile = healed.includes(name) ? cluster.log(name) : undefined;
    if (logFile === undefined) continue;
    const reason = whyExited(endOfLog(logFile)) || 'its log is empty';
    return `${name} is down after healing: ${reason}`;
  }
  return undefined;
}

/**
 * Waits until all processes respond and the members agree on the leader, if there is one. Probing
 * only the targeted members would miss that the others still follow another leader.
 * @throws TargetError at once if a process has crashed, or if one of `healed` is down.
 */
export async function untilAllFollowOneLeader(
  cluster: RunningCluster,
  { limitMs, signal }: HealedOptions,
  healed: readonly string[] = [],
): Promise<void> {
  const members = cluster.members();
  const probe = async (names: readonly string[], timeoutMs: number): Promise<Error | undefined> => {
    signal?.throwIfAborted();
    const death = describeDeadProcess(cluster, healed);
    if (death !== undefined) throw new TargetError('notReady', death);
    try {
      const statuses = await Promise.all(names.map((name) => cluster.status(name, timeoutMs)));
      if (!cluster.capabilities.has('leader')) return undefined;
      const reports = statuses.slice(0, members.length).filter(({ isFollower }) => !isFollower);
      const leaders = new Set(reports.map(({ leaderId }) => leaderId));
      return leaders.size === 1 && !leaders.has(0n) ? undefined : new Error('no common leader');
    } catch (error) {
      return error as Error;
    }
  };
  const options = { limitMs, intervalMs: 50, signal, firstTimeoutMs: 1_000 };
  const [cause] = await waitForService([allNames(cluster)], probe, options);
  const what = `all ${members.length} members to respond and follow one leader`;
  if (cause !== undefined) throw new WaitTimeout(what, limitMs, { cause });
}
