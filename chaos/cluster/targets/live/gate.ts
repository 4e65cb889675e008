/**
 * The request gate of a live cluster. A request passes only if it stays within the run's keys and
 * leases, or was explicitly permitted.
 *
 * Unknown calls are rejected, so each new kind must be added here. Keys must be under the run's
 * prefix, leases must be the run's own, and writes share a budget. No transaction may both write
 * and read a past revision: before etcd 3.7, the receiving member can reject it while the others
 * apply it, so replicas diverge permanently (etcd-io/etcd#18667).
 */
import {
  isWithin,
  prefixEnd,
  usageOf,
  toBuffer,
  type Admission,
  type Interval,
  type RequestUsage,
  type RequestGate,
} from '../../../../src/etcd/client';
import type { Allowance, Intrusion } from './allowance';
import type { RunLeases } from './runLeases';

/** Calls that change nothing and cost little. */
const harmlessCalls = new Set(['Auth/Authenticate', 'Maintenance/Status', 'Lease/LeaseLeases']);
const GRANT = 'Lease/LeaseGrant';
/** Calls that affect other clients, with the `--allow` name that permits them. */
const intrusiveCalls: ReadonlyMap<string, Intrusion> = new Map([
  ['KV/Compact', 'compaction'],
  ['Maintenance/Defragment', 'defragment'],
  ['Maintenance/MoveLeader', 'move-leader'],
  ['Maintenance/HashKV', 'hash'],
] as const);

interface LeaseMessage {
  readonly ID: bigint;
  /** Time to live in seconds. */
  readonly TTL: bigint;
}

export interface GateOptions {
  /** Prefix of all of the run's keys. */
  readonly prefix: string;
  readonly allowance: Allowance;
  readonly leases: RunLeases;
  /** Individual keys outside the prefix that the run may use. Default none. */
  readonly ownKeys?: readonly string[];
}

export class StoreGate implements RequestGate {
  private readonly prefix: Buffer;
  private readonly end: Buffer;

  constructor(private readonly options: GateOptions) {
    this.prefix = toBuffer(options.prefix);
    this.end = toBuffer(prefixEnd(options.prefix));
  }

  admit<Request>(path: string, request: Request): Admission<Request> {
    const { leases } = this.options;
    const call = callOf(path);
    const refusal = this.refusal(call, usageOf(path, request));
    if (refusal !== undefined) {
      this.options.allowance.recordBlocked(`${call}: ${refusal}`);
      return { refusal };
    }
    const hasNoId = call === GRANT && (request as LeaseMessage).ID === 0n;
    return { request: hasNoId ? { ...request, ID: leases.next() } : request };
  }

  turn(): Promise<void> {
    return this.options.allowance.turn();
  }

  answered(path: string, request: unknown, response: unknown): void {
    const { leases } = this.options;
    const call = callOf(path);
    const { ID: requestedId } = request as Partial<LeaseMessage>;
    const { ID: id, TTL: ttl } = response as Partial<LeaseMessage>;
    if (call === 'Lease/LeaseRevoke' && requestedId !== undefined)
      leases.recordRevoked(requestedId);
    const setsTtl = call === GRANT || call === 'Lease/LeaseKeepAlive';
    if (setsTtl && id !== undefined && ttl !== undefined) leases.recordGranted(id, Number(ttl));
  }

  private refusal(call: string, reach: RequestUsage | undefined): string | undefined {
    const { prefix, allowance, leases } = this.options;
    if (reach === undefined) {
      if (harmlessCalls.has(call)) return undefined;
      const intrusion = intrusiveCalls.get(call);
      if (intrusion === undefined) return 'others use this store';
      if (allowance.intrusions.has(intrusion)) return undefined;
      return `others use this store (--allow ${intrusion})`;
    }
    const { ownKeys = [] } = this.options;
    const isOwn = ({ key, end }: Interval): boolean =>
      end.length === 0 && ownKeys.includes(key.toString('utf8'));
    const stray = reach.keys.find((span) => !isWithin(span, this.prefix, this.end) && !isOwn(span));
    if (stray !== undefined) {
      return `${JSON.stringify(stray.key.toString('utf8'))} is not below ${prefix}`;
    }
    const foreignLease = reach.leases.find((id) => id !== 0n && !leases.isOurs(id));
    if (foreignLease !== undefined) return `lease ${foreignLease} does not belong to this run`;
    if (reach.writes && reach.readsPast) {
      return 'a write with a read of a past revision can make replicas diverge';
    }
    if (reach.writes && !allowance.spend(reach.writtenBytes)) return allowance.spentReason;
    return undefined;
  }
}

function callOf(path: string): string {
  return path.replace(/^\/etcdserverpb\./, '');
}
