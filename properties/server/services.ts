/**
 * Compares the KV and Lease services with the naive model, through their wire encoding: fields,
 * error codes, headers and limits. The member lags, so linearizable reads must catch up first.
 */
import fc from 'fast-check';
import type * as api from '../../src/api';
import { fromWire, toWire } from '../../src/etcd/client/wire';
import { op } from '../../src/history';
import {
  decodeCommand,
  encodeCommand,
  KvError,
  type Applied,
  type Command,
  type KeyCommand,
  type RangeRequest,
  type RequestOp,
} from '../../src/reference/kv';
import { toGrpcStatus } from '../../src/reference/server/errors';
import { SoloBackend } from '../../src/reference/server/services/testing/soloBackend';
import { assertTrue, assertSame } from '../checks/assertions';
import { hasOverlap } from '../../models/oracle/naiveModel';
import { weighted } from '../arbitraries/lists';
import { propertyCheck } from '../checks/check';
import { commands, compares, everything, rangeRequests } from '../kv/commands';
import { withStringKeys, MachineModel, resultOf, oracleTxnOf } from '../kv/machineModel';
import { resultOrRejection } from '../kv/sequentialModel';
import { UnaryCalls, type UnaryResult } from './unaryCalls';

const claim = {
  check: 'services',
  sentence: "A response matches the state machine's result at the revision in its header.",
};
const RUNS = 4;
const TTL_SECONDS_MIN = 2;

type Action =
  /** `headroom` is the request size limit minus the size of this request. */
  | { readonly do: 'request'; readonly command: KeyCommand; readonly headroom: number }
  /** A command committed through another member. This member applies it when it catches up. */
  | { readonly do: 'commit'; readonly command: KeyCommand }
  | {
      readonly do: 'read';
      readonly requests: readonly RangeRequest[];
      readonly serializable: boolean;
    }
  | { readonly do: 'elect' }
  | { readonly do: 'timeToLive'; readonly id: bigint; readonly keys: boolean };

const reads = fc.array(
  rangeRequests.map((request): RequestOp => ({ kind: 'range', request })),
  { maxLength: 2 },
);
/** Read-only transactions, in which the `serializable` flag of each range matters. */
const readTxns = fc
  .record({ compare: fc.array(compares, { maxLength: 1 }), success: reads, failure: reads })
  .map((request): KeyCommand => ({ kind: 'txn', request }));

const actions: fc.Arbitrary<Action> = fc.oneof(
  weighted(12, 'request', {
    command: fc.oneof({ weight: 5, arbitrary: commands }, readTxns),
    headroom: fc.constantFrom(Infinity, Infinity, 0, -1),
  }),
  weighted(4, 'commit', { command: commands }),
  weighted(8, 'read', {
    requests: fc.array(fc.oneof(rangeRequests, fc.constant(everything)), {
      minLength: 1,
      maxLength: 3,
    }),
    serializable: fc.boolean(),
  }),
  { weight: 1, arbitrary: fc.constant<Action>({ do: 'elect' }) },
  weighted(2, 'timeToLive', { id: fc.constantFrom(1n, 2n, 3n), keys: fc.boolean() }),
);

const inputs = fc.tuple(
  fc.array(actions, { minLength: 1, maxLength: 30, size: 'max' }),
  // The `serializable` flags for the ranges in transactions, in order.
  fc.array(fc.boolean(), { minLength: 1, maxLength: 5 }),
);

export const checkServices = propertyCheck(
  claim,
  inputs,
  ([list, serializableFlags]) => run(list, serializableFlags),
  RUNS,
);

function run(list: readonly Action[], serializableFlags: readonly boolean[]): void {
  const harness = new ServiceHarness(serializableFlags);
  for (const action of list) harness.act(action);
}

/** A backend that applies commands committed by others only when it must catch up. */
class LaggingBackend extends SoloBackend {
  private committed: Command[] = [];

  get isLagging(): boolean {
    return this.committed.length > 0;
  }

  commit(command: Command): void {
    this.committed.push(command);
  }

  override async linearizableRead(): Promise<void> {
    await super.linearizableRead();
    this.catchUp();
  }

  /** Round-trips the command through the log encoding. */
  override propose(command: Command): Promise<Applied> {
    this.catchUp();
    const data = encodeCommand({ origin: 1, sequence: 1, command });
    return super.propose(decodeCommand(data).command);
  }

  private catchUp(): void {
    for (const command of this.committed) {
      this.machine.apply(command, this.machine.appliedIndex + 1);
    }
    this.committed = [];
  }
}

class ServiceHarness {
  private readonly model = new MachineModel();
  private readonly backend = new LaggingBackend();
  private readonly calls = new UnaryCalls(this.backend);
  /** Committed commands that neither the member nor the model has applied yet. */
  private committed: KeyCommand[] = [];
  private ranges = 0;

  constructor(private readonly serializableFlags: readonly boolean[]) {}

  act(action: Action): void {
    switch (action.do) {
      case 'request':
        return this.sendCommand(action.command, action.headroom);
      case 'commit':
        this.committed.push(action.command);
        return this.backend.commit(action.command);
      case 'read':
        return this.read(action.requests, action.serializable);
      case 'elect':
        this.backend.raftTerm++;
        return;
      case 'timeToLive':
        return this.timeToLive(action.id, action.keys);
    }
  }

  private read(requests: readonly RangeRequest[], serializable: boolean): void {
    const wireRequests = requests
      .map(withStringKeys)
      .map((range) => toWire.range(range.key, { ...range, serializable }));
    const results = this.calls.callAll('range', wireRequests);
    this.syncModel();
    results.forEach((outcome, i) => {
      const expected = resultOrRejection(() => this.model.range(requests[i]!));
      this.compare('a range response', outcome, expected, (response: api.RangeResponse) =>
        resultOf(fromWire.range(response)),
      );
      assertTrue(
        'grpcError' in outcome || serializable || !this.backend.isLagging,
        'a read was stale',
      );
    });
  }

  private sendCommand(command: KeyCommand, headroom: number): void {
    const { calls } = this;
    const [name, request] = this.toWire(command);
    if (name === undefined) return;
    const hasSizeLimit = name === 'put' || name === 'deleteRange' || name === 'txn';
    calls.requestBytesMax = hasSizeLimit ? calls.bytesOf(name, request) + headroom : Infinity;
    const outcome = calls.call(name, request);
    this.syncModel();
    const mayBeStale = name === 'txn' && hasOnlySerializableReads(request);
    if (hasSizeLimit && headroom < 0 && 'grpcError' in outcome) return;
    // The service rejects such a request itself, so the state machine never sees it.
    if (command.kind === 'txn' && hasOverlap(op.txn(oracleTxnOf(command.request))))
      return assertTrue('grpcError' in outcome, 'a txn with overlapping writes was accepted');
    const oldRevision = BigInt(this.model.revision);
    const { result, revision, events } = this.model.apply(this.withGrantedLease(command, outcome));
    // The response to a revocation has only a header.
    const isEmpty = name === 'leaseRevoke' && !(result instanceof KvError);
    this.compare(name, outcome, isEmpty ? undefined : result, (response) => {
      return isEmpty ? undefined : decodeResult(name, response);
    });
    if ('grpcError' in outcome) return;
    assertTrue(mayBeStale || !this.backend.isLagging, `${name} was served from stale data`);
    assertTrue(
      !hasSizeLimit || headroom >= 0 || events.length === 0,
      `${name} was applied although it exceeds the request size limit`,
    );
    if (name === 'txn') checkRevisions(outcome.response as api.TxnResponse, revision, oldRevision);
  }

  /** Applies the pending commands to the model once the member has applied them. */
  private syncModel(): void {
    if (this.backend.isLagging) return;
    for (const command of this.committed) this.model.apply(command);
    this.committed = [];
  }

  private timeToLive(ID: bigint, keys: boolean): void {
    const outcome = this.calls.call('leaseTimeToLive', { ID, keys });
    const lease = this.model.leases.get(ID);
    const ttl = BigInt(lease?.ttlSeconds ?? -1);
    const expected = {
      ID,
      TTL: ttl,
      grantedTTL: lease === undefined ? 0n : ttl,
      keys: lease !== undefined && keys ? this.model.leaseKeys(ID) : [],
    };
    this.compare('the time to live', outcome, expected, (response) => {
      const { ID, TTL, grantedTTL, keys } = response as api.LeaseTimeToLiveResponse;
      return { ID, TTL, grantedTTL, keys: keys.map((key) => key.toString('latin1')) };
    });
  }

  private compare<Response>(
    label: string,
    outcome: UnaryResult,
    expected: unknown,
    convert: (response: Response) => unknown,
  ): void {
    if (expected instanceof KvError || 'grpcError' in outcome) {
      const grpcError = expected instanceof KvError ? toGrpcStatus(expected) : undefined;
      return assertSame(label, outcome, grpcError === undefined ? expected : { grpcError });
    }
    assertSame(label, convert(outcome.response as Response), expected);
    const { clusterId, memberId, raftTerm } = this.backend;
    const revision = BigInt(this.model.revision);
    const header = { clusterId, memberId, revision, raftTerm: BigInt(raftTerm) };
    assertSame(`the header of ${label}`, (outcome.response as { header: unknown }).header, header);
  }

  /** Fills in the lease id that the server chose, and raises the TTL to the minimum. */
  private withGrantedLease(command: KeyCommand, outcome: UnaryResult): KeyCommand {
    if (command.kind !== 'leaseGrant') return command;
    const { ID } =
      'response' in outcome ? (outcome.response as api.LeaseGrantResponse) : { ID: -1n };
    const ttlSeconds = Math.max(TTL_SECONDS_MIN, command.ttlSeconds);
    return { ...command, id: command.id === 0n ? ID : command.id, ttlSeconds };
  }

  private toWire(command: KeyCommand) {
    switch (command.kind) {
      case 'put': {
        const { key, value, ...rest } = command.request;
        return [
          'put',
          { ...rest, key: Buffer.from(key, 'latin1'), value: Buffer.from(value) },
        ] as const;
      }
      case 'deleteRange': {
        const { key, ...input } = withStringKeys(command.request);
        return ['deleteRange', toWire.delete(key, input)] as const;
      }
      case 'txn':
        return [
          'txn',
          this.withSerializableFlags(toWire.txn(oracleTxnOf(command.request))),
        ] as const;
      case 'compact': {
        const { revision, physical } = command.request;
        return ['compact', { revision: BigInt(revision), physical }] as const;
      }
      case 'leaseGrant':
        return ['leaseGrant', { ID: command.id, TTL: BigInt(command.ttlSeconds) }] as const;
      case 'leaseRevoke':
        return ['leaseRevoke', { ID: command.id }] as const;
      case 'leaseCheckpoint':
        // Only leaders write checkpoints, so there is no RPC for them.
        return [undefined, undefined] as const;
    }
  }

  private withSerializableFlags({ compare, success, failure }: api.TxnRequest): api.TxnRequest {
    const withFlag = ({ request }: api.RequestOp): api.RequestOp => {
      if (request?.$case !== 'requestRange') return { request };
      const serializable = this.serializableFlags[this.ranges++ % this.serializableFlags.length]!;
      // Replace "no limit" with the largest int64, which a double cannot represent.
      const limit = request.value.limit === 0n ? 2n ** 63n - 1n : request.value.limit;
      const value = { ...request.value, limit, serializable };
      return { request: { $case: 'requestRange', value } };
    };
    return { compare, success: success.map(withFlag), failure: failure.map(withFlag) };
  }
}

function hasOnlySerializableReads({ success, failure }: api.TxnRequest): boolean {
  return [...success, ...failure].every(
    ({ request }) => request?.$case === 'requestRange' && request.value.serializable,
  );
}

function decodeResult(name: string, response: unknown): unknown {
  switch (name) {
    case 'put':
      return resultOf(fromWire.put(response as api.PutResponse));
    case 'deleteRange':
      return resultOf(fromWire.delete(response as api.DeleteRangeResponse));
    case 'txn':
      return resultOf(fromWire.txn(response as api.TxnResponse));
    case 'compact':
      return { kind: 'compact' };
    default: {
      const { ID, TTL } = response as api.LeaseGrantResponse;
      return { kind: 'lease', id: ID, ttlSeconds: Number(TTL) };
    }
  }
}

/**
 * Checks the header revision of each operation in a transaction. It is at least the revision of the
 * previous operation (or `from`) and of each returned key, and at most `end`.
 */
function checkRevisions(response: api.TxnResponse, end: number, from: bigint): bigint {
  let latest = from;
  for (const { response: inner } of response.responses) {
    if (inner === undefined) continue;
    if (inner.$case === 'responseTxn') {
      latest = checkRevisions(inner.value, end, latest);
      continue;
    }
    const revision = inner.value.header?.revision ?? 0n;
    const kvs = inner.$case === 'responseRange' ? inner.value.kvs : [];
    const newest = kvs.reduce((max, kv) => (kv.modRevision > max ? kv.modRevision : max), latest);
    const isInRange = newest <= revision && revision <= BigInt(end);
    assertTrue(isInRange, `${inner.$case} has revision ${revision}, not in ${newest}..${end}`);
    latest = revision;
  }
  return latest;
}
