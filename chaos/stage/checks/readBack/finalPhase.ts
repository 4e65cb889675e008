/**
 * The phase after the last fault is healed: query every member, read all keys, compare.
 *
 * These reads are the last operations of the history, so nothing can hide a lost or phantom write
 * from them.
 */
import { OperationClient, type EtcdClient } from '../../../../src/etcd/client';
import type { HistoryRecorder } from '../../../../src/history';
import { readChanges, type ChangesRead } from './changeLog';
import { compareMembers, type MemberComparison, type MemberData } from './memberComparison';
import { MachineBusy, ResponsiveTime } from '../../../time/clock';
import { waitForService } from '../../../time/service';
import { clientOf } from '../../../cluster/targets/storeClient';
import type { StoreScope } from '../../../cluster/targets/storeScope';
import type { RunningCluster } from '../../../cluster/targets/target';
import { pause, waitFor, WaitTimeout } from '../../../time/wait';
import type { Workload } from '../../workloads';

export interface FinalPhaseOptions {
  readonly cluster: RunningCluster;
  readonly memberNames: ReadonlyMap<bigint, string>;
  readonly workload: Workload;
  readonly scope: StoreScope;
  readonly recorder: HistoryRecorder;
  /** The first Jepsen-style process id that no client has used; the final reads start from it. */
  readonly firstProcess: number;
  /** How long each member may take to respond, to serve all reads and to catch up. */
  readonly limitMs: number;
  /** How long the whole store has already been unresponsive. This counts toward the limit. */
  readonly silentMs: number;
  /** Called when a member is slow to serve a final read. */
  readonly onNotice?: ((text: string) => void) | undefined;
  /** Aborts the final phase. Checks of data that was not read yet become inconclusive. */
  readonly signal: AbortSignal;
}

/** The state of one member at the end of the run. */
export interface MemberFinalState extends MemberData {
  readonly member: string;
  /** Time until the member served a linearizable read; undefined if it never did. */
  readonly answeredMs: number | undefined;
  /** Whether the member's process had exited. Default false. */
  readonly isDown?: boolean;
  /** Whether all final reads succeeded. */
  readonly hasReadAll: boolean;
  /** All changes since the first revision, as delivered by a watch on this member. */
  readonly replay: ChangesRead;
}

export interface FinalPhaseResult {
  readonly finalStates: readonly MemberFinalState[];
  /** The newest revision that the final reads saw. */
  readonly revision: number;
  /** The revision at which the members were compared. Default: that of the final reads. */
  readonly comparedAt?: number;
  readonly comparedBy: MemberComparison['by'];
  /** Whether this is a live cluster, on which only the run's keys are compared. Default false. */
  readonly isInUse?: boolean;
  /** Whether the run was stopped before all members had responded to all requests. */
  readonly isAborted: boolean;
}

interface FinalReads extends Pick<MemberFinalState, 'answeredMs' | 'hasReadAll' | 'reason'> {
  readonly revision: number;
}

const REQUEST_TIMEOUT_MS = 2_000;
const NOTICE_MS = 5_000;
/** Minimum wait for a member, even if an earlier outage has already used up the time limit. */
const RESPONSE_WAIT_MS_MIN = 3_000;

/** The options of the phase, with a way to abort it because the machine stays busy. */
type Phase = FinalPhaseOptions & { readonly onBusy: (error: MachineBusy) => void };

export async function runFinalPhase(given: FinalPhaseOptions): Promise<FinalPhaseResult> {
  const busy = new AbortController();
  const signal = AbortSignal.any([given.signal, busy.signal]);
  const options: Phase = { ...given, signal, onBusy: (error) => busy.abort(error) };
  const members = options.cluster.members();
  using client = clientOf(options.cluster, { timeoutMs: REQUEST_TIMEOUT_MS });
  // Wait in parallel, because a dead member uses up the whole limit.
  const waits = await Promise.all(members.map((_, i) => untilServing(options, client, i)));
  const reads: FinalReads[] = [];
  for (const [i, wait] of waits.entries()) reads.push(await readFrom(options, client, i, wait));
  const isSilent = (endpoint: number): boolean => reads[endpoint]!.answeredMs === undefined;
  const revision = Math.max(0, ...reads.map((read) => read.revision));
  const { scope, limitMs, workload } = options;
  const { lists } = workload;
  const mayHash = options.cluster.capabilities.has('hash') && lists === undefined;
  const silent = new Set([...members.keys()].filter(isSilent));
  const reading = { client, scope, revision, limitMs, signal };
  const comparison = await compareMembers({ ...reading, mayHash, lists, silent });
  const replays: ChangesRead[] = [];
  for (const endpoint of members.keys()) {
    if (workload.compacts) replays.push({ reason: 'old revisions are compacted in this workload' });
    else if (silent.has(endpoint)) replays.push({ reason: 'the member did not respond' });
    else replays.push(await readChanges({ ...reading, endpoint, vocabulary: workload.vocabulary }));
  }
  const finalStates = options.cluster.members().map(({ name, state }, i): MemberFinalState => {
    const { answeredMs, hasReadAll, reason } = reads[i]!;
    return {
      member: name,
      answeredMs,
      isDown: state === 'down',
      hasReadAll,
      replay: replays[i]!,
      ...comparison.members[i]!,
      ...(reason === undefined ? {} : { reason }),
    };
  });
  const { by: comparedBy, revision: comparedAt } = comparison;
  const isInUse = !options.cluster.capabilities.has('ownStore');
  return { finalStates, revision, comparedAt, comparedBy, isInUse, isAborted: signal.aborted };
}

type ServingResult = Pick<FinalReads, 'answeredMs' | 'reason'>;

function noticeTimer({ onNotice, limitMs }: FinalPhaseOptions, member: string): NodeJS.Timeout {
  const text = `${member} is not serving reads; waiting up to ${limitMs / 1_000} s`;
  return setTimeout(() => onNotice?.(text), NOTICE_MS);
}

/** Waits until the member serves a linearizable read. */
async function untilServing(
  options: Phase,
  client: EtcdClient,
  endpoint: number,
): Promise<ServingResult> {
  const { limitMs, silentMs, signal, cluster } = options;
  using time = new ResponsiveTime();
  const { name, state } = cluster.members()[endpoint]!;
  // Healing the faults restarted every member, so one that is down has crashed since.
  if (state === 'down') return { answeredMs: undefined, reason: `${name} has exited` };
  const leftMs = Math.max(RESPONSE_WAIT_MS_MIN, limitMs - silentMs);
  const notice = noticeTimer(options, name);
  const probe = async (_: number, timeoutMs: number): Promise<string | undefined> =>
    (await client.healthy({ endpoint, timeoutMs })) ? undefined : name;
  try {
    signal.throwIfAborted();
    const wait = { limitMs: leftMs, intervalMs: 50, signal };
    const [silent] = await waitForService([endpoint], probe, wait);
    if (silent === undefined) return { answeredMs: time.elapsedMs };
    const seconds = Math.round((silentMs + leftMs) / 1_000);
    const timeout = new WaitTimeout('a linearizable read', limitMs);
    const reason = leftMs < limitMs ? `no response for ${seconds} s` : timeout.message;
    return { answeredMs: undefined, reason };
  } catch (error) {
    if (error instanceof MachineBusy) options.onBusy(error);
    return { answeredMs: undefined, reason: (error as Error).message };
  } finally {
    clearTimeout(notice);
  }
}

/** Performs the workload's final reads on a responsive member. */
async function readFrom(
  options: Phase,
  client: EtcdClient,
  endpoint: number,
  { answeredMs, reason: silenceReason }: ServingResult,
): Promise<FinalReads> {
  const { workload, recorder, firstProcess, limitMs, memberNames, cluster, signal } = options;
  if (answeredMs === undefined) {
    const reason = silenceReason ?? 'did not respond';
    return { answeredMs, hasReadAll: false, revision: 0, reason };
  }
  // Wait once, before the first member is read, so that the workload's leases can expire.
  if (endpoint === 0) await pause(workload.restMs ?? 0, signal);
  const member = cluster.members()[endpoint]!.name;
  const memberName = (id: bigint): string | undefined => memberNames.get(id);
  const settings = { ...options.scope, vocabulary: workload.vocabulary, endpoint, memberName };
  const operationClient = new OperationClient(client, settings);
  let revision = 0;
  // A lone member is read twice, because one wrong response would otherwise look like data loss.
  const rounds = cluster.members().length === 1 ? [1, 2] : [1];
  for (const request of rounds.flatMap(() => workload.finalReads())) {
    const notice = noticeTimer(options, member);
    try {
      revision = await waitFor(
        async () => {
          const id = recorder.invoke({ process: firstProcess + endpoint, member, ...request });
          const completion = await operationClient.perform(request);
          recorder.complete(id, { member, ...completion });
          return completion.type === 'ok' ? (completion.rev ?? 0) : undefined;
        },
        { what: `the final ${request.f} of ${request.key}`, limitMs, intervalMs: 100, signal },
      );
    } catch (error) {
      if (error instanceof MachineBusy) options.onBusy(error);
      if (!(error instanceof WaitTimeout) && !signal.aborted) throw error;
      // If the member has stopped responding, skip its hash and its change log too.
      const isSilent = !signal.aborted && !(await client.healthy({ endpoint }));
      const { message: reason } = error as Error;
      return { answeredMs: isSilent ? undefined : answeredMs, hasReadAll: false, revision, reason };
    } finally {
      clearTimeout(notice);
    }
  }
  return { answeredMs, hasReadAll: true, revision };
}
