/**
 * Adapts the naive model to the interface of the reference state machine, so that properties can
 * compare the two directly. It adds lease checkpoints, which clients never see.
 */
import { NaiveModel, noOperation, OracleRejection } from '../../models/oracle/naiveModel';
import { toBuffer } from '../../src/etcd/client/keys';
import {
  op,
  type EtcdKeyValue,
  type EtcdOutput,
  type TxnOperation,
  type Write,
} from '../../src/history';
import { KvError } from '../../src/reference/kv';
import type * as kv from '../../src/reference/kv';
import { toStoreKey, bytesToText, textOfKey } from '../../src/simulator/plan/commands';

type ClientCommand = Exclude<kv.KeyCommand, { kind: 'leaseCheckpoint' }>;

export class MachineModel {
  readonly oracle = new NaiveModel();
  /** The events of each revision. */
  readonly events: (readonly kv.KvEvent[])[] = [[], []];
  readonly leases = new Map<bigint, { readonly ttlSeconds: number; remainingSeconds: number }>();

  get revision(): number {
    return this.oracle.revision;
  }

  get compacted(): number {
    return this.oracle.compacted;
  }

  apply(command: kv.KeyCommand): kv.Applied {
    const result =
      command.kind === 'leaseCheckpoint'
        ? this.applyCheckpoints(command.checkpoints)
        : this.applyToOracle(command);
    const events = (this.oracle.events[this.events.length] ?? []).map(({ type, kv, prevKv }) => {
      return { type, kv: pairOf(kv), prevKv: prevKv && pairOf(prevKv) };
    });
    if (events.length > 0) this.events.push(events);
    return { result, revision: this.revision, events };
  }

  range(request: kv.RangeRequest): kv.CommandResult {
    const result = this.applyToOracle({ kind: 'range', request });
    if (result instanceof KvError) throw result;
    return result;
  }

  /** Returns the events that a watch from revision `from` gets. Compacted `prevKv`s are omitted. */
  history(from: number): { readonly revision: number; readonly events: readonly kv.KvEvent[] }[] {
    if (from < this.compacted) {
      throw new KvError('outOfRange', 'etcdserver: mvcc: required revision has been compacted');
    }
    return this.events.flatMap((events, revision) => {
      if (revision < from || events.length === 0) return [];
      if (revision > this.compacted) return { revision, events };
      return { revision, events: events.map((event) => ({ ...event, prevKv: undefined })) };
    });
  }

  leaseKeys(id: bigint): readonly kv.Key[] {
    return this.oracle.leaseKeys(String(id)).map(toStoreKey);
  }

  private applyCheckpoints(checkpoints: readonly kv.LeaseCheckpoint[]): kv.CommandResult {
    for (const { id, remainingSeconds } of checkpoints) {
      if (this.leases.has(id)) this.leases.get(id)!.remainingSeconds = remainingSeconds;
    }
    return { kind: 'lease', id: 0n, ttlSeconds: 0 };
  }

  private applyToOracle(command: ClientCommand | kv.RequestOp): kv.CommandResult | KvError {
    const response = this.oracle.apply(requestOf(command), { allowsOverlaps: true });
    if (response instanceof OracleRejection)
      return new KvError(response.code as kv.StatusCode, response.message);
    if (command.kind === 'compact') return { kind: 'compact' };
    if (!('id' in command)) return resultOf(response as EtcdOutput);
    const { kind, id } = command;
    const { ttlSeconds } = kind === 'leaseGrant' ? command : this.leases.get(id)!;
    if (kind === 'leaseGrant') this.leases.set(id, { ttlSeconds, remainingSeconds: 0 });
    else this.leases.delete(id);
    return { kind: 'lease', id, ttlSeconds };
  }
}

function requestOf(command: ClientCommand | kv.RequestOp): Write | TxnOperation {
  if (command.kind === 'compact') return { f: 'compact', value: command.request };
  if (!('id' in command)) return operationOf(command);
  const { kind: f, id, ...ttl } = command;
  return { f, value: { lease: String(id), ...ttl } } as Write;
}

function operationOf(operation: kv.RequestOp): TxnOperation {
  switch (operation.kind) {
    case 'none':
      return noOperation;
    case 'txn':
      return op.txn(oracleTxnOf(operation.request));
    case 'put': {
      const { key, value, lease, ...flags } = operation.request;
      return op.put(textOfKey(key), bytesToText(value), { ...flags, lease: String(lease) });
    }
    default: {
      const { key, ...value } = withStringKeys(operation.request);
      return operation.kind === 'range' ? op.range(key, value) : op.delete(key, value);
    }
  }
}

export function withStringKeys<T extends { key: kv.Key; rangeEnd: kv.Key }>({
  key,
  rangeEnd,
  ...rest
}: T) {
  return { ...rest, key: textOfKey(key), end: textOfKey(rangeEnd) };
}

export function oracleTxnOf({ compare, success, failure }: kv.TxnRequest) {
  return {
    compare: compare.map(({ operand, ...rest }) => {
      return {
        ...withStringKeys(rest),
        value: typeof operand === 'object' ? bytesToText(operand) : `${operand}`,
      };
    }),
    success: success.map(operationOf),
    failure: failure.map(operationOf),
  };
}

export function resultOf(output: EtcdOutput): kv.OpResult {
  if ('isEmpty' in output) throw new Error('an empty operation in a transaction response');
  if ('kvs' in output) return { kind: 'range', ...output, kvs: output.kvs.map(pairOf) };
  if ('results' in output)
    return { kind: 'txn', succeeded: output.succeeded, responses: output.results.map(resultOf) };
  if (!('deleted' in output))
    return { kind: 'put', prevKv: output.prevKv && pairOf(output.prevKv) };
  return { kind: 'deleteRange', ...output, prevKvs: output.prevKvs?.map(pairOf) ?? [] };
}

export function pairOf({ key, value, mod, create, version, lease }: EtcdKeyValue): kv.KeyValue {
  return {
    key: toBuffer(key).toString('latin1'),
    value: new Uint8Array(toBuffer(value)),
    createRevision: create ?? 0,
    modRevision: mod,
    version: version ?? 0,
    lease: BigInt(lease ?? 0),
  };
}
