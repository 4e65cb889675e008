/**
 * Helpers for injecting defects into a recorded run. They derive the true state from the run's
 * acknowledged writes and watches, and use none of the diagnosis code.
 */
import type {
  EtcdKeyValue,
  Operation,
  RangeInput,
  RangeOutput,
  PutInput,
  TxnInput,
  TxnOutput,
  WatchEvent,
  WatchLog,
  WatchResponse,
} from '../../src/history';
import { checkerMetaOf, type RecordedRun } from './recordedRuns';

/** Chooses one of the candidates. @throws NotApplicable if there is none. */
export type Chooser = <T>(candidates: readonly T[]) => T;

export class NotApplicable extends Error {}

export interface Injection {
  readonly name: string;
  /** The kind of finding that the diagnosis should report. */
  readonly kind: string;
  /** Workloads that the defect applies to. Default: all. */
  readonly workloads?: readonly string[];
  inject(run: RecordedRun, pick: Chooser): RecordedRun;
}

export const isFinal = ({ history }: RecordedRun, { process }: Operation): boolean =>
  process >= checkerMetaOf(history).firstFinalProcess && process < 10_000;

export const isUntouched = (
  { touched }: RecordedRun,
  ...names: readonly (string | undefined)[]
): boolean => !names.some((name) => touched.includes(name!));

/** Returns the successful operations, except final reads, that no defect has touched yet. */
export function candidates(run: RecordedRun): readonly Operation[] {
  return run.history.operations.filter((op) => {
    const isUsed = !isUntouched(
      run,
      `operation ${op.id}`,
      op.member,
      op.key,
      keyValueOfPut(op)?.key,
    );
    return op.outcome === 'ok' && !isFinal(run, op) && !isUsed;
  });
}

export function withOperations(
  run: RecordedRun,
  operations: readonly Operation[],
  ...touchedNames: string[]
): RecordedRun {
  const sorted = operations.toSorted((a, b) => a.call - b.call);
  return {
    ...run,
    history: { ...run.history, operations: sorted },
    touched: [...run.touched, ...touchedNames],
  };
}

/** Replaces the operations that have the same ids as `changed`. */
export function replaceOperations(run: RecordedRun, ...changed: readonly Operation[]): RecordedRun {
  const operations = run.history.operations.map(
    (op) => changed.find(({ id }) => id === op.id) ?? op,
  );
  return withOperations(run, operations, ...changed.map(({ id }) => `operation ${id}`));
}

/** Adds operations of a new client. */
export function addOperations(
  run: RecordedRun,
  ...fields: readonly Partial<Operation>[]
): RecordedRun {
  const { operations } = run.history;
  const firstId = Math.max(...operations.map(({ id }) => id)) + 1;
  const base = { process: 0, outcome: 'ok', member: 'm1', input: undefined, output: undefined };
  const newOps = fields.map((one, i) => ({ ...base, id: firstId + i, ...one }) as Operation);
  return withOperations(
    run,
    [...operations, ...newOps],
    ...newOps.map(({ id }) => `operation ${id}`),
  );
}

/** Returns an operation's input, typed with the fields of any request. */
export function inputOf({ input }: Operation): Partial<TxnInput & RangeInput & PutInput> {
  return Object(input) as object;
}

export function hasSucceeded({ f, output }: Operation): boolean {
  return f === 'txn' && (output as TxnOutput | undefined)?.succeeded === true;
}

export interface Put {
  readonly key: string;
  readonly value: string;
}

/** Returns the key and value of a plain put or a Kubernetes guarded put, unless it has a lease. */
export function keyValueOfPut(operation: Operation): Put | undefined {
  const { f, key = '', input } = operation;
  if (f === 'write') return { key, value: JSON.stringify(input) };
  const { success = [], compare = [], value, lease } = inputOf(operation);
  if (f === 'put') return lease ? undefined : { key, value: value ?? (input as string) };
  const isGuarded = hasSucceeded(operation) && compare[0]?.target === 'mod' && success.length === 1;
  const [put] = isGuarded ? success : [];
  const isObjectPut = put?.f === 'put' && put.key.startsWith('/') && !put.value.lease;
  return isObjectPut ? { key: put.key, value: put.value.value } : undefined;
}

/** Builds the request and response of a put, in the form that the run's workload uses. */
export function buildPut(
  { workload }: RecordedRun,
  { key, value }: Put,
  guard = 0,
): Partial<Operation> {
  if (workload === 'register')
    return { f: 'write', key, input: Number(value), output: Number(value) };
  if (workload === 'kv') return { f: 'put', key, input: value, output: value };
  if (workload !== 'kubernetes') return { f: 'put', key, input: { value }, output: {} };
  const compare = [{ key, target: 'mod', result: 'equal', value: guard }];
  const input = { compare, success: [{ f: 'put', key, value: { value } }], failure: [] };
  return { f: 'txn', key: undefined, input, output: { succeeded: true, results: [{}] } };
}

/** Whether an operation is a linearizable read of current values, without a limit. */
export function isPlainRead({ f, input, key }: Operation): boolean {
  const options = Object.keys(input ?? {}).filter((name) => name !== 'end');
  const readsUserData = key !== 'compact_rev_key' && !key?.startsWith('leased');
  return /^(?:read|get|range)$/.test(f) && options.length === 0 && readsUserData;
}

export function keysIn({ f, key, output, mod }: Operation): readonly EtcdKeyValue[] {
  if (f === 'range') return (output as RangeOutput).kvs;
  const value = typeof output === 'string' ? output : JSON.stringify(output);
  return output === null ? [] : [{ key: key!, value, mod: mod! }];
}

export function withKeys(read: Operation, kvs: readonly EtcdKeyValue[]): Operation {
  if (read.f === 'range') return { ...read, output: { kvs, count: kvs.length, more: false } };
  const [kv] = kvs;
  const output = kv === undefined ? null : read.f === 'read' ? Number(kv.value) : kv.value;
  return { ...read, output, mod: kv?.mod ?? 0 };
}

/** Returns every change of the run, from its change log or else from its watch events. */
export function changesOf({
  history: { watch, watches = [] },
}: RecordedRun): readonly WatchEvent[] {
  const logged = watch?.map(({ rev, key, value }): WatchEvent => {
    if (value === null) return { type: 'delete', key, rev };
    return {
      type: 'put',
      key,
      rev,
      value: typeof value === 'string' ? value : JSON.stringify(value),
    };
  });
  const events =
    logged ?? watches.flatMap(({ responses }) => responses.flatMap((one) => one.events));
  const distinct = new Map(events.map((one) => [`${one.rev} ${one.key}`, one]));
  return [...distinct.values()].sort((a, b) => a.rev - b.rev);
}

/** Returns the keys that a read would have returned at revision `at`. */
export function stateAt(
  run: RecordedRun,
  { key, input }: Operation,
  at: number,
): readonly EtcdKeyValue[] {
  const { end = `${key}\0` } = (input ?? {}) as RangeInput;
  const state = new Map<string, EtcdKeyValue>();
  for (const { key: changedKey, rev: mod, type, value = '' } of changesOf(run)) {
    if (mod > at || changedKey < key! || changedKey >= end) continue;
    const { create = mod, version = 0 } = state.get(changedKey) ?? {};
    if (type === 'delete') state.delete(changedKey);
    else state.set(changedKey, { key: changedKey, value, mod, create, version: version + 1 });
  }
  return [...state.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
}

/** Returns the highest revision that a response to a write had reported before `time`. */
export function revisionBefore(run: RecordedRun, time: number): number {
  const earlierPuts = candidates(run).filter(
    (write) => keyValueOfPut(write) && write.return < time,
  );
  return Math.max(1, ...earlierPuts.map(({ rev = 0 }) => rev));
}

/** Returns the puts that were acknowledged before a read began and whose values it returned. */
export function putsSeenBy(run: RecordedRun, read: Operation): readonly Operation[] {
  const kvs = keysIn(read);
  return candidates(run).filter((write) => {
    const put = write.return < read.call ? keyValueOfPut(write) : undefined;
    return put !== undefined && kvs.some(({ key, mod }) => key === put.key && mod === write.rev);
  });
}

export interface Delivery {
  readonly log: WatchLog;
  readonly response: WatchResponse;
  /** Index of `response` in `log.responses`. */
  readonly at: number;
  readonly event: WatchEvent;
}

/** Lists the watch responses that have events, skipping watches that a defect has touched. */
export function deliveries(run: RecordedRun): readonly Delivery[] {
  const logs = (run.history.watches ?? []).filter(({ name, member, request }) => {
    return isUntouched(run, name, member) && request.key !== 'compact_rev_key';
  });
  return logs.flatMap((log) =>
    log.responses.flatMap((response, at) => {
      const [event] = response.events;
      return event && isUntouched(run, event.key) ? [{ log, response, at, event }] : [];
    }),
  );
}

/** Replaces `count` responses of a watch, starting at the given delivery. */
export function replaceResponses(
  run: RecordedRun,
  { log, at }: Delivery,
  responses: readonly WatchResponse[],
  count = 1,
): RecordedRun {
  const changedLog = { ...log, responses: log.responses.toSpliced(at, count, ...responses) };
  const watches = run.history.watches!.map((watch) => (watch === log ? changedLog : watch));
  return { ...run, history: { ...run.history, watches }, touched: [...run.touched, log.name] };
}
