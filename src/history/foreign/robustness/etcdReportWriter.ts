/**
 * Writes an etcd history as a robustness report, with a `client-N` directory for each process.
 *
 * etcd's checker expects responses to match its model: no id for a lease grant, and revision -1 for
 * a compaction. Rejected requests had no effect and are omitted.
 *
 * Its clients are sequential, so a process that continues with a request open, or in the same
 * nanosecond, gets a new client id. It also needs proof that the store started empty, so a read is
 * added if only the first write shows that.
 *
 * The format compares only mod revisions and versions, and has no nested transactions or range
 * deletes; anything unsupported is an error. Values of 20 bytes or more are hashed, as there.
 */

import type { Handles } from '../../../base/helpers/handles';
import { addTo } from '../../../base/helpers/lists';
import type {
  DeleteOutput,
  RangeInput,
  RangeOutput,
  TxnInput,
  TxnOperation,
  TxnOutput,
} from '../../etcd';
import { unrepresentable } from '../../errors';
import { recordedText } from './etcdReportValues';
import type { History, Operation, WrittenFile } from '../../types';
import type { WatchEvent, WatchLog } from '../../watches';

/** The client id and times of an operation in the report. */
interface ReportSlot {
  readonly client: number;
  readonly call: number;
  readonly end: number;
}

/** Time of the first call. Report times must be positive, and an initial read comes before it. */
const FIRST_CALL = 3;

export function encodeEtcdReport({ operations, watches = [] }: History): readonly WrittenFile[] {
  const written = operations.filter(({ outcome }) => outcome !== 'fail');
  const shift = Math.max(0, FIRST_CALL - Math.floor(earliestCall(written)));
  const slots = slotsOf(written, shift);
  const byProcess = new Map<number, string[]>();
  written.forEach((item, i) => addTo(byProcess, item.process, jsonLine(toReport(item, slots[i]!))));
  const processes = [...byProcess.keys()].sort((a, b) => a - b);
  const clients = processes.map((process) => byProcess.get(process)!);
  if (!showsEmptyStore(written) && written.some(isFirstChange)) {
    const client = slots.reduce((max, slot) => Math.max(max, slot.client), 0) + 1;
    clients.push([jsonLine(toReport(readOfEmptyStore, { client, call: 1, end: 2 }))]);
  }
  const files: WrittenFile[] = clients.map((lines, i) => ({
    path: `client-${i + 1}/operations.json`,
    lines,
  }));
  watches.forEach((log, i) => {
    const path = `client-${clients.length + i + 1}/watch.json`;
    files.push({ path, lines: [jsonLine(reportedWatch(log, shift))] });
  });
  return files;
}

/** Returns warnings about what etcd's own checker will find missing in the report. */
export function missingInEtcdReport({ operations }: History): readonly string[] {
  const hint =
    'etcd validates watches, reads of old revisions and most indeterminate requests only ' +
    "if the run's server-* directories are next to these files";
  if (showsEmptyStore(operations) || operations.some(isFirstChange)) return [hint];
  return ["etcd's checker will reject this: nothing shows that the store was empty at first", hint];
}

function showsEmptyStore(operations: readonly Operation[]): boolean {
  return operations.some(({ f, outcome, rev }) => f === 'range' && outcome === 'ok' && rev === 1);
}

/** Whether an operation is the first write to an empty store, which creates revision 2. */
function isFirstChange({ f, outcome, rev, output }: Operation): boolean {
  if (outcome !== 'ok' || rev !== 2) return false;
  return f === 'put' || (f === 'delete' && (output as DeleteOutput).deleted > 0);
}

const readOfEmptyStore: Operation = {
  id: 0,
  process: 0,
  f: 'range',
  key: '\0',
  input: { end: '\0' },
  call: 1,
  return: 2,
  outcome: 'ok',
  rev: 1,
  output: { kvs: [], count: 0, more: false },
};

function earliestCall(operations: readonly Operation[]): number {
  return operations.reduce((first, { call }) => Math.min(first, call), Infinity);
}

function slotsOf(operations: readonly Operation[], shift: number): readonly ReportSlot[] {
  let last = 0;
  let clients = 0;
  for (const { process, call, return: end } of operations) {
    last = Math.max(last, call, end === Infinity ? 0 : end);
    clients = Math.max(clients, process + 1);
  }
  const endOfRun = Math.ceil(last) + shift + 1;
  const lastSlots = new Map<number, { readonly client: number; readonly end: number }>();
  return operations.map(({ process, call: called, return: returned }) => {
    const call = Math.floor(called) + shift;
    const end = returned === Infinity ? endOfRun : Math.max(Math.ceil(returned) + shift, call + 1);
    const previous = lastSlots.get(process);
    const isFree = previous === undefined || previous.end < call;
    const client = isFree ? (previous?.client ?? process) : clients++;
    lastSlots.set(process, { client, end });
    return { client, call, end };
  });
}

/** Serializes a line, turning 64-bit lease ids from strings into JSON numbers. */
function jsonLine(value: object): string {
  return `${JSON.stringify(value).replace(/"LeaseID":"(-?\d+)"/g, '"LeaseID":$1')}\n`;
}

const emptyUnion = {
  LeaseGrant: null,
  LeaseRevoke: null,
  Range: null,
  Txn: null,
  Defragment: null,
  Compact: null,
};

function toReport(operation: Operation, { client, call, end }: ReportSlot): object {
  const { f, outcome, rev = 0, error } = operation;
  const { input, output } = exchange(operation);
  const isUnknown = outcome === 'info';
  return {
    ClientId: client,
    Input: { ...emptyUnion, ...input },
    Call: call,
    Output: {
      ...emptyUnion,
      ...(outcome === 'ok' ? output : {}),
      ClientError: '',
      Revision: isUnknown ? 0 : f === 'compact' ? -1 : rev,
      Persisted: false,
      PersistedRevision: 0,
      Error: isUnknown ? (error ?? 'unknown outcome') : '',
    },
    Return: end,
  };
}

interface Exchange {
  readonly input: object;
  readonly output: object;
}

/** Whether the input is an etcd request; other models use the same operation names. */
function isRequest(f: string, input: unknown): boolean {
  if (input === null || input === undefined) return f !== 'txn' && f !== 'put';
  if (typeof input !== 'object' || Array.isArray(input)) return false;
  return f !== 'txn' || 'compare' in input;
}

function exchange(operation: Operation): Exchange {
  const { f, key = '', input, output } = operation;
  if (!isRequest(f, input)) {
    throw unrepresentable('etcd-report', operation, 'its value is not an etcd request');
  }
  switch (f) {
    case 'range': {
      const { Revision, ...options } = rangeOf(key, input ?? {}, operation);
      return {
        input: { Type: 'range', Range: { ...options, Revision } },
        output: { Range: output === undefined ? null : resultsOf(output as RangeOutput) },
      };
    }
    case 'put':
    case 'delete': {
      const item = { f, key, value: input ?? {} } as TxnOperation;
      const txn = { compare: [], success: [item], failure: [] };
      const results = [output ?? {}];
      return txnExchange(operation, txn, { succeeded: true, results });
    }
    case 'txn':
      return txnExchange(operation, input as TxnInput, output as TxnOutput | undefined);
    case 'leaseGrant':
    case 'leaseRevoke': {
      const { lease } = { ...(input as object), ...(output as object) } as { lease: string };
      const name = f === 'leaseGrant' ? 'LeaseGrant' : 'LeaseRevoke';
      return { input: { Type: f, [name]: { LeaseID: lease } }, output: { [name]: {} } };
    }
    case 'compact': {
      const { revision } = input as { revision: number };
      return {
        input: { Type: 'compact', Compact: { Revision: revision } },
        output: { Compact: {} },
      };
    }
    default:
      throw unrepresentable('etcd-report', operation, `the format has no ${f}`);
  }
}

type Written = 'end' | 'limit' | 'keysOnly' | 'revision';
type Rejected = 'countOnly' | 'serializable';
type Dropped = 'sortOrder' | 'sortTarget' | `${'min' | 'max'}${'Mod' | 'Create'}Revision`;

function rangeOf(
  key: string,
  input: Handles<RangeInput, Written | Rejected | Dropped>,
  operation: Operation,
) {
  const { end = '', limit = 0, keysOnly = false, revision = 0 } = input;
  if (input.countOnly === true || input.serializable === true) {
    const reason = 'the format has no count-only or serializable ranges';
    throw unrepresentable('etcd-report', operation, reason);
  }
  return { Start: key, End: end, Limit: limit, KeysOnly: keysOnly, Revision: revision };
}

function txnExchange(operation: Operation, txn: TxnInput, output?: TxnOutput): Exchange {
  const conditions = txn.compare.map(({ key, end, target, result, value }) => {
    const isEquality = result === 'equal' && end === undefined;
    if (
      !isEquality ||
      (target !== 'mod' && target !== 'version') ||
      (target === 'version' && !value)
    ) {
      const reason =
        isEquality && target === 'version'
          ? 'it tests for a missing key by version, but the format uses the mod revision'
          : `it compares ${target} by ${result}, but the format has only mod and version equality`;
      throw unrepresentable('etcd-report', operation, reason);
    }
    const [expected, version] = target === 'mod' ? [value, 0] : [0, value];
    return { Key: key, ExpectedRevision: expected, ExpectedVersion: version };
  });
  const branchOf = (list: readonly TxnOperation[]) =>
    list.length === 0 ? null : list.map((item) => txnPart(operation, item));
  const Txn = {
    Conditions: conditions.length === 0 ? null : conditions,
    OperationsOnSuccess: branchOf(txn.success),
    OperationsOnFailure: branchOf(txn.failure),
  };
  const Results = output?.results.map((item) => resultsOf(item)) ?? [];
  const response = { Txn: { Failure: output?.succeeded === false, Results } };
  return { input: { Type: 'txn', Txn }, output: response };
}

function txnPart(operation: Operation, item: TxnOperation): object {
  const empty = {
    Range: { Start: '', End: '', Limit: 0, KeysOnly: false },
    Put: { Key: '', Value: {}, LeaseID: 0 },
    Delete: { Key: '' },
  };
  switch (item.f) {
    case 'range': {
      const { Revision, ...Range } = rangeOf(item.key, item.value, operation);
      if (Revision > 0) throw unrepresentable('etcd-report', operation, 'it reads a past revision');
      return { ...empty, Type: 'range-operation', Range };
    }
    case 'put': {
      const { value, lease = '0' } = item.value;
      const Put = { Key: item.key, Value: valueOrHash(value), LeaseID: lease };
      return { ...empty, Type: 'put-operation', Put };
    }
    case 'delete':
      if (item.value?.end !== undefined) {
        throw unrepresentable('etcd-report', operation, 'it deletes a range');
      }
      return { ...empty, Type: 'delete-operation', Delete: { Key: item.key } };
    case 'txn':
      throw unrepresentable('etcd-report', operation, 'it has a nested transaction');
  }
}

function resultsOf(output: TxnOutput['results'][number]): object {
  if ('kvs' in output) {
    const KVs = output.kvs.map(({ key, value, mod, version }) => {
      return { Key: key, Value: valueOrHash(value), ModRevision: mod, Version: version };
    });
    return { KVs, Count: output.count, Deleted: 0 };
  }
  return { KVs: null, Count: 0, Deleted: 'deleted' in output ? output.deleted : 0 };
}

function valueOrHash(value: string): object {
  const text = recordedText(value);
  const hashed = /^hash:(\d+)$/.exec(text);
  if (hashed !== null) return { Hash: Number(hashed[1]) };
  return text === '' ? {} : { Value: text };
}

function reportedWatch({ request, responses }: WatchLog, shift: number): object {
  const { key, end, revision = 0, progressNotify = false, prevKv = false } = request;
  const isAll = end === '\0' && (key === '\0' || key === '');
  return {
    Request: {
      Key: isAll ? '' : key,
      Revision: revision,
      WithPrefix: end !== undefined,
      WithProgressNotify: progressNotify,
      WithPrevKV: prevKv,
    },
    Responses: responses.map(({ rev, events, isProgress = false, time, error }) => ({
      ...(events.length > 0 ? { Events: events.map(reportedEvent) } : {}),
      ...(isProgress ? { IsProgressNotify: true } : {}),
      Revision: rev,
      ...(time === undefined ? {} : { Time: Math.round(time) + shift }),
      ...(error === undefined ? {} : { Error: error }),
    })),
  };
}

function reportedEvent({ type, key, value = '', rev, isCreate, prev }: WatchEvent): object {
  return {
    Type: `${type}-operation`,
    Key: key,
    Value: type === 'put' ? valueOrHash(value) : {},
    Revision: rev,
    ...(isCreate === true ? { IsCreate: true } : {}),
    ...(prev === undefined
      ? {}
      : {
          PrevValue: {
            Value: valueOrHash(prev.value),
            ModRevision: prev.mod ?? 0,
            Version: prev.version ?? 0,
          },
        }),
  };
}
