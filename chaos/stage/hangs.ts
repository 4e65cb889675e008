/**
 * Distinguishes a member that hangs from a request that timed out on a busy machine. A member hangs
 * if it runs and no fault is active, but it stays silent while this machine and its disk respond.
 */
import { findingKinds } from '../../models';
import type { EtcdClient, RequestOptions, RequestOutcome } from '../../src/etcd/client';
import { waitForService } from '../time/service';
import type { RunningCluster } from '../cluster/targets/target';
import { untilAborted } from '../time/wait';
import { hasResponse, type Session } from './session';
import { violation, type FailVerdict } from './verdict';

export type Probe = (
  client: EtcdClient,
  options: RequestOptions,
) => Promise<RequestOutcome<unknown>>;

export interface Hang {
  readonly member: string;
  /** For how much responsive time the member was silent. */
  readonly limitMs: number;
  /** The last request that got no response. */
  readonly outcome: RequestOutcome<unknown>;
}

export interface HangOptions {
  /** The members that should respond. Default: all that are running. */
  readonly members?: readonly string[];
  /** The request that they should respond to. Default: a linearizable read. */
  readonly probe?: Probe;
  /** How long a member may be silent. Default 20,000 ms. */
  readonly limitMs?: number;
  /** Whether the probes appear in the test's history. Default false. */
  readonly isRecorded?: boolean;
  /** Whether something else has come to explain the silence. Default: nothing can. */
  readonly isMoot?: () => boolean;
  readonly signal?: AbortSignal;
}

const LIMIT_MS_DEFAULT = 20_000;
const RETRY_MS = 100;
/** These actions leave a member's process and files as they were. */
const transientActions: readonly (keyof RunningCluster & string)[] = [
  'cut',
  'shape',
  'breakConnections',
  'pause',
  'resume',
];

const linearizableRead: Probe = (client, options) =>
  client.range({ key: client.healthKey }, options);

/** A member responds to this read even without a quorum. */
const serializableRead: Probe = (client, options) =>
  client.range({ key: client.healthKey, serializable: true }, options);

/**
 * Waits until the members respond, and returns those that did not. It is quick if all do.
 * @throws MachineBusy if it cannot find out.
 */
export async function findHangs(
  session: Session,
  options: HangOptions = {},
): Promise<readonly Hang[]> {
  const { members = session.running, probe = linearizableRead, signal = session.signal } = options;
  const { limitMs = LIMIT_MS_DEFAULT, isRecorded = false, isMoot = () => false } = options;
  if (signal.aborted) return [];
  const client = session.connect({ isRecorded });
  const hangOf = async (member: string, timeoutMs: number): Promise<Hang | undefined> => {
    if (isMoot() || !session.running.includes(member)) return undefined;
    const outcome = await probe(client, { endpoint: session.names.indexOf(member), timeoutMs });
    return hasResponse(outcome) || isMoot() ? undefined : { member, limitMs, outcome };
  };
  const { directory } = session.options;
  const wait = { limitMs, intervalMs: RETRY_MS, signal, directory };
  const waiting = waitForService(members, hangOf, wait).finally(() => client.close());
  return (await untilAborted(waiting, signal)) ?? [];
}

/**
 * Checks whether a hang explains why a script did not finish. The script may have cost the cluster
 * its quorum, so only three cases count:
 * - A member that the script never touched does not respond even to a serializable read.
 * - A member does not respond to that after a partition or a pause, while all others respond.
 * - A restarted member is silent while all others respond.
 */
export async function hangInScript(session: Session): Promise<FailVerdict | undefined> {
  const { names, running, restarted, untouched } = session;
  if (session.describeObserved().fault?.isActive || 2 * running.length <= names.length)
    return undefined;
  const probeAll = (members: readonly string[], probe: Probe): Promise<readonly Hang[]> =>
    findHangs(session, { members, probe, isRecorded: true });
  const unharmed = session.touchedOnlyBy(transientActions);
  const hadFaults = restarted.length > 0 || unharmed.length > untouched.length;
  const [[first, second], silent] = await Promise.all([
    probeAll(hadFaults ? running : [], linearizableRead),
    probeAll(unharmed, serializableRead),
  ]);
  const withoutFault = silent.find(({ member }) => untouched.includes(member));
  if (withoutFault !== undefined) return hangVerdict(withoutFault, '', true);
  if (first === undefined || second !== undefined) return undefined;
  if (restarted.includes(first.member)) return hangVerdict(first, ' after its restart', false);
  const afterHealing = silent.find(({ member }) => member === first.member);
  return afterHealing && hangVerdict(afterHealing, ' and its faults were healed', false);
}

function hangVerdict(hang: Hang, when: string, isShared: boolean): FailVerdict {
  const details = { step: hang.outcome, kind: findingKinds.hang, isShared };
  return violation(`${describeHang(hang)}${when}`, 'a response', details);
}

export function describeHang({ member, limitMs }: Hang): string {
  return `no response for ${limitMs / 1_000} s, although ${member} is running`;
}
