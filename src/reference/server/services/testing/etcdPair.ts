/**
 * A reference member and a real etcd, each a single-member cluster, that get the same requests.
 * Both are reused as long as they agree. Each run starts from an empty, compacted state without
 * leases or alarms, so only the revision number carries over.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { KVService, LeaseService, MaintenanceService, type ResponseHeader } from '../../../../api';
import { EtcdClient, FROM_KEY, type RequestOutcome } from '../../../../etcd/client';
import { EtcdProcess } from '../../../../etcd/client/testing/etcdProcess';
import { MemberCluster, untilOk } from '../../testing/memberCluster';
import { isNested, meetsEtcdDefect, type RelativeRequest, type ApiRequest } from './etcdRequests';
import { mutate, type Mutation } from './wireMutations';

/** Election timing of both servers, which also determines their minimum lease TTL. */
const HEARTBEAT_MS = 20;
const ELECTION_MS = 200;
/** Leases with a TTL below this are revoked at once, so that they cannot expire during a run. */
const SHORT_TTL_SECONDS = 60n;
const allKeys = { key: FROM_KEY, end: FROM_KEY } as const;

const text = (bytes: Buffer) => bytes.toString('latin1');

export class EtcdPair {
  /** Requests sent since the last reset, listed in the error if the responses differ. */
  private sentRequests: string[] = [];
  /** Whether an alarm was raised. Nested txns are then skipped: etcd 3.4 applies their puts. */
  private alarmRaised = false;

  private constructor(
    private readonly directory: string,
    private readonly etcd: EtcdProcess,
    private readonly members: MemberCluster,
    /** Clients of etcd and of the reference member, in that order. */
    readonly clients: readonly [EtcdClient, EtcdClient],
  ) {}

  static async start(): Promise<EtcdPair> {
    const directory = mkdtempSync(join(tmpdir(), 'crucible-pair-'));
    const timing = { tickMs: HEARTBEAT_MS, electionTicks: ELECTION_MS / HEARTBEAT_MS };
    const members = await MemberCluster.make(directory, 1, timing);
    const [etcd] = await Promise.all([
      EtcdProcess.start([
        '--heartbeat-interval',
        `${HEARTBEAT_MS}`,
        '--election-timeout',
        `${ELECTION_MS}`,
      ]),
      members.start('n1'),
    ]);
    const clientOf = (endpoint: string) =>
      new EtcdClient({ endpoints: [endpoint], timeoutMs: 20_000 });
    const clients = [clientOf(etcd.endpoint), clientOf(members.url('n1'))] as const;
    return new EtcdPair(directory, etcd, members, clients);
  }

  /** Removes all keys, leases and alarms from both servers. */
  async reset(): Promise<void> {
    this.sentRequests = [];
    this.alarmRaised = false;
    await Promise.all(
      this.clients.map(async (client) => {
        const { value: raised } = await untilOk(() => this.alarms(client, 0, 0n, 0));
        for (const { memberID, alarm } of raised.alarms) {
          await untilOk(() => this.alarms(client, 2, memberID, alarm));
        }
        const { value } = await untilOk(() => client.leaseLeases());
        for (const lease of value.leases) await untilOk(() => client.leaseRevoke(lease));
        await untilOk(() => client.deleteRange(allKeys));
        // Compact at a put, because etcd 3.4 watches lose a delete at the compact revision.
        const { revision } = await untilOk(() => client.put({ key: 'reset', value: '' }));
        await untilOk(() => client.compact({ revision, physical: true }));
        await untilOk(() => client.deleteRange(allKeys));
      }),
    );
    // Revoking a lease that only one server had may add a revision, so compare the revisions.
    const revisions = async () =>
      Promise.all(
        this.clients.map(async (client) => (await untilOk(() => client.range(allKeys))).revision),
      );
    const [theirs, ours] = await revisions();
    if (theirs !== ours) throw new Error(`after reset: etcd revision ${theirs}, ours ${ours}`);
  }

  /** Sends a possibly mutated request to both servers. Throws if their responses differ. */
  async compare(makeRequest: RelativeRequest, mutations: readonly Mutation[] = []): Promise<void> {
    const newest = await untilOk(() =>
      this.clients[0].range({ key: 'newest', serializable: true }),
    );
    const input = makeRequest(BigInt(newest.revision));
    // A malformed keep-alive ends its stream, which leaves no response to compare.
    const mutationsToApply = input.call === 'leaseKeepAlive' ? [] : mutations;
    const bytes = mutationsToApply.reduce(mutate, encode(input));
    const request = decode(input.call, bytes);
    if (request !== undefined) {
      if (meetsEtcdDefect(request) || (this.alarmRaised && isNested(request))) return;
      if (request.call === 'alarm') this.alarmRaised = true;
    }
    const outcomes = await Promise.all(
      this.clients.map((client) => send(client, input.call, bytes)),
    );
    const [theirs, ours] = outcomes.map((outcome) => serialize(normalize(request, outcome)));
    this.sentRequests.push(
      `${input.call} ${request === undefined ? bytes.toString('hex') : serialize(request.request)}`,
    );
    if (ours !== theirs) {
      throw new Error(`${this.sentRequests.join('\n')}\netcd: ${theirs}\nours: ${ours}`);
    }
    if (request !== undefined) await this.revokeShortLease(request, outcomes);
  }

  async close(): Promise<void> {
    for (const client of this.clients) client.close();
    await this.members.close();
    await this.etcd.close();
    rmSync(this.directory, { recursive: true });
  }

  private alarms(client: EtcdClient, action: number, memberID: bigint, alarm: number) {
    return client.call(MaintenanceService.alarm, { action, memberID, alarm });
  }

  private async revokeShortLease(
    { call, request }: ApiRequest,
    outcomes: readonly RequestOutcome<object>[],
  ): Promise<void> {
    if (call !== 'leaseGrant') return;
    await Promise.all(
      outcomes.map(async (outcome, side) => {
        if (outcome.type !== 'ok') return;
        const { ID, TTL } = outcome.value as { ID: bigint; TTL: bigint };
        if (TTL < SHORT_TTL_SECONDS || request.ID === 0n) {
          await this.clients[side]!.leaseRevoke(String(ID));
        }
      }),
    );
  }
}

const methods = {
  range: KVService.range,
  put: KVService.put,
  deleteRange: KVService.deleteRange,
  txn: KVService.txn,
  compact: KVService.compact,
  leaseGrant: LeaseService.leaseGrant,
  leaseRevoke: LeaseService.leaseRevoke,
  leaseTimeToLive: LeaseService.leaseTimeToLive,
  leaseLeases: LeaseService.leaseLeases,
  leaseKeepAlive: LeaseService.leaseKeepAlive,
  alarm: MaintenanceService.alarm,
  hashKv: MaintenanceService.hashKv,
} as const;

/** A gRPC method definition with its message types erased. */
interface AnyMethod {
  readonly path: string;
  readonly requestSerialize: (request: object) => Buffer;
  readonly requestDeserialize: (bytes: Buffer) => object;
  readonly responseDeserialize: (bytes: Buffer) => object;
}

const methodOf = (call: ApiRequest['call']) => methods[call] as unknown as AnyMethod;

function encode({ call, request }: ApiRequest): Buffer {
  return methodOf(call).requestSerialize(request);
}

/** Decodes a request. Returns undefined if the bytes are not a valid message. */
function decode(call: ApiRequest['call'], bytes: Buffer): ApiRequest | undefined {
  try {
    return { call, request: methodOf(call).requestDeserialize(bytes) } as ApiRequest;
  } catch {
    return undefined;
  }
}

function send(
  client: EtcdClient,
  call: ApiRequest['call'],
  bytes: Buffer,
): Promise<RequestOutcome<object>> {
  // On the wire, a stream with one keep-alive and one response looks like a unary call.
  const { path, responseDeserialize } = methodOf(call);
  return client.call(
    { path, responseDeserialize, requestSerialize: (encoded: Buffer) => encoded },
    bytes,
  );
}

/** Removes response fields that may differ: member id, term, remaining TTLs, ids and hashes. */
function normalize(decoded: ApiRequest | undefined, outcome: RequestOutcome<object>): object {
  if (outcome.type !== 'ok') {
    // Each server has its own error text for undecodable bytes.
    return outcome.code === 'internal' ? { ...outcome, error: 'no message' } : outcome;
  }
  if (decoded === undefined) return { type: 'ok' };
  const { call, request } = decoded;
  const { header, ...rest } = outcome.value as { header: ResponseHeader };
  const fields: Record<string, unknown> = { ...rest };
  switch (call) {
    case 'leaseGrant':
      if (request.ID === 0n) fields['ID'] = fields['ID'] === 0n ? 'none' : 'drawn';
      break;
    case 'leaseTimeToLive':
      fields['TTL'] = fields['TTL'] === -1n ? 'gone' : 'there';
      // etcd returns the keys in no particular order.
      fields['keys'] = (fields['keys'] as Buffer[]).map(text).sort();
      break;
    case 'leaseLeases':
      // etcd sorts leases by remaining time, which is nearly equal for many of them here.
      fields['leases'] = (fields['leases'] as { ID: bigint }[]).map(({ ID }) => `${ID}`).sort();
      break;
    case 'hashKv':
      fields['hash'] = fields['hashRevision'] = 'own';
      break;
    default:
  }
  // etcd 3.4 returns alarms without a header.
  if (call === 'alarm') return fields;
  return { ...fields, header: { revision: header.revision } };
}

const serialize = (value: unknown) =>
  JSON.stringify(value, (_key, field: unknown) =>
    typeof field === 'bigint' ? `${field}` : isBuffer(field) ? bytesToString(field) : field,
  );

/** Whether a value is a Buffer in the `toJSON` form that a JSON replacer receives. */
function isBuffer(field: unknown): field is { readonly data: number[] } {
  return typeof field === 'object' && field !== null && 'data' in field && 'type' in field;
}

function bytesToString({ data }: { readonly data: number[] }): string {
  return Buffer.from(data).toString('latin1');
}
