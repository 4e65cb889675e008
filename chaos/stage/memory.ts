/** Checks of member memory: an absolute cap, and growth with the bytes written. */
import { defineCheck, findingKinds, findingOf } from '../../models';
import {
  BUDGET_BYTES_DEFAULT,
  BUDGET_BYTES_MAX,
  etcdWindow,
  formatMib,
  type EntryWindow,
} from '../../models/memory';
import { failed, faultBefore, passed, skipped, type CheckResult, type Series } from '../../reports';
import { isEtcd } from '../../reports/defects/upstream';
import { MIB } from '../../src/base/helpers/sizes';
import { wholeLog } from '../cluster/targets/logs/logFiles';
import { checkMemberMemory, logCause, type LogCause } from './checks/memory';
import { loggedLimits } from './gauges/logWindow';
import { samplesIn } from './gauges/memorySampler';
import type { Session } from './session';
import type { Writer } from './writer';

const VALUE_BYTES = 128 * 1024;
/** Memory cap for a member of the reference store, regardless of how much is written. */
export const REFERENCE_BYTES_MAX = 256 * MIB;
const OTHER_STORE_BYTES_MAX = 1024 * MIB;

/** Bytes written by a full and by a short memory test. A short test may be inconclusive. */
export const memoryAmounts = {
  full: { bytes: BUDGET_BYTES_DEFAULT, bytesMax: BUDGET_BYTES_MAX, warmUp: {} },
  short: { bytes: 384 * MIB, bytesMax: 768 * MIB, warmUp: { warmUpBytes: 96 * MIB } },
} as const;

export interface MemoryOptions {
  /** Cap on a member's anonymous memory. Default 256 MiB for the reference store, else 1 GiB. */
  readonly bytesMax?: number;
  /** Whether to write less data, for a shorter run. Default false. */
  readonly isShort?: boolean;
}

export function memoryBytesMax({ isReference }: Session): number {
  return isReference ? REFERENCE_BYTES_MAX : OTHER_STORE_BYTES_MAX;
}

/** Returns how much Raft log a member keeps in memory; known only for an etcd that we started. */
export async function inMemoryLogOf(
  { cluster }: Pick<Session, 'cluster'>,
  name: string,
  snapshotCount?: number,
): Promise<EntryWindow | undefined> {
  if (isEtcd({ name: cluster.description.target }) !== 'yes') return undefined;
  const { version } = await cluster.status(name, 10_000);
  const logged = loggedLimits(wholeLog(cluster.log(name)));
  return etcdWindow(version, logged.snapshotCount ?? snapshotCount, logged.catchUpEntries);
}

/** Checks each member's memory growth over the writes so far. */
export function memoryGrowth(
  session: Session,
  writer: Writer,
  { bytesMax = memoryBytesMax(session), isShort }: MemoryOptions,
): Promise<readonly CheckResult[]> {
  const checkMember = async (name: string): Promise<CheckResult> =>
    checkMemberMemory({
      name,
      entryBytes: writer.writtenBytes / writer.writes,
      budgetBytes: writer.writtenBytes,
      levelMaxBytes: bytesMax,
      window: await inMemoryLogOf(session, name).catch(() => undefined),
      curve: writer.curve(name),
      peakBytes: writer.peakBytes(name),
      ...memoryAmounts[isShort ? 'short' : 'full'].warmUp,
    });
  return Promise.all(session.names.map(checkMember));
}

/** Overwrites one large value until the memory growth check is conclusive for every member. */
export async function boundedMemory(
  session: Session,
  writer: Writer,
  options: MemoryOptions,
): Promise<readonly CheckResult[]> {
  const { bytes, bytesMax } = memoryAmounts[options.isShort ? 'short' : 'full'];
  for (let budgetBytes = bytes; ; budgetBytes = Math.min(2 * budgetBytes, bytesMax)) {
    while (writer.writtenBytes < budgetBytes) {
      session.progress(`${formatMib(writer.writtenBytes)} of ${formatMib(budgetBytes)} written`);
      await writer.write({
        count: (32 * MIB) / VALUE_BYTES,
        valueBytes: VALUE_BYTES,
        compactBytes: 64 * MIB,
      });
    }
    const properties = await memoryGrowth(session, writer, options);
    // The check is inconclusive if the data is noisy or growth may level off, so write more.
    const isInconclusive = properties.some(({ verdict }) => verdict === 'unknown');
    if (!isInconclusive || budgetBytes === bytesMax) return properties;
  }
}

/** The moment at which a member first exceeded the memory limit. */
export interface Excess {
  readonly description: string;
  readonly cause: LogCause | undefined;
}

/** Call it as soon as a member exceeds the limit, because its role and the fault will change. */
export async function describeExcess(
  session: Session,
  { writes, writtenBytes }: Writer,
  member: string,
  peakBytes: number,
): Promise<Excess> {
  const { cluster, recorder, recordings } = session;
  const fault = faultBefore(recorder.history().faults, recordings.clock());
  const when = fault
    ? `${fault.isActive ? 'during' : 'after'} "${fault.name}"`
    : 'before any fault';
  const [status, window] = await Promise.all([
    cluster.status(member, 10_000).catch(() => undefined),
    inMemoryLogOf(session, member).catch(() => undefined),
  ]);
  const role = status?.leaderId === status?.memberId ? 'the leader' : 'a follower';
  const who =
    status?.memberId && cluster.capabilities.has('leader') ? `${member}, ${role},` : member;
  return {
    description: `${who} reached ${formatMib(peakBytes)} of memory ${when}`,
    cause: logCause(window, { entries: writes, entryBytes: writtenBytes / writes, peakBytes }),
  };
}

export function memoryCap(
  series: readonly Series[],
  bytesMax: number,
  excess?: Excess,
): CheckResult {
  const samples = samplesIn(series);
  const peakMib = Math.max(...samples);
  const check = defineCheck({
    ...findingKinds.memory,
    id: 'memory-cap',
    title: `No member ever uses more than ${formatMib(bytesMax)} of anonymous memory`,
    evidence: { samples: 1 },
  });
  if (samples.length === 0) return skipped(check, 'memory cannot be measured here');
  const evidence = { counts: { samples: samples.length, 'MiB at most': Math.round(peakMib) } };
  if (peakMib * MIB <= bytesMax) return passed(check, evidence);
  const largest = series
    .flatMap(({ lines }) => lines)
    .find(({ values }) => values.includes(peakMib))!;
  const peak = `the limit is ${formatMib(bytesMax)}, and ${largest.label} peaked at ${peakMib} MiB`;
  const observed = excess ? `${excess.description}; ${peak}` : peak;
  return failed(check, evidence, findingOf(check, { observed, ...excess?.cause }));
}
