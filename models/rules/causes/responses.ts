/** Helpers that rewrite fields of responses and events, e.g. to match the full watch history. */

import {
  covers,
  type Compare,
  type DeleteInput,
  type EtcdKeyValue,
  type Operation,
  type RangeInput,
  type RangeOutput,
  type TxnInput,
  type TxnOperation,
  type TxnOutput,
  type WatchEvent,
  type WatchLog,
} from '../../../src/history';
import type { RuleInput } from '../subject';
import { storedValueOf, type Replay } from '../../etcd/replay';

export interface ResponseRewrite {
  /** Maps one key-value pair of a response; `rev` is the response's header revision. */
  readonly mapKey?: (kv: EtcdKeyValue, range: RangeInput, rev?: number) => EtcdKeyValue;
  readonly mapRange?: (output: RangeOutput) => RangeOutput;
}

export function mapEvents(
  logs: readonly WatchLog[] = [],
  change: (event: WatchEvent) => WatchEvent,
): readonly WatchLog[] {
  return logs.map((log) => ({
    ...log,
    responses: log.responses.map((response) => ({
      ...response,
      events: response.events.map(change),
    })),
  }));
}

export function mapResponses(
  operations: readonly Operation[],
  { mapKey = (kv) => kv, mapRange = (range) => range }: ResponseRewrite,
): readonly Operation[] {
  const rewrite = (request: TxnOperation | undefined, output: unknown, rev?: number): unknown => {
    if (request?.f === 'range') {
      const range = output as RangeOutput;
      return mapRange({ ...range, kvs: range.kvs.map((kv) => mapKey(kv, request.value, rev)) });
    }
    if (request?.f !== 'txn') return output;
    const { succeeded, results } = output as TxnOutput;
    const branch = succeeded ? request.value.success : request.value.failure;
    return { succeeded, results: results.map((result, i) => rewrite(branch[i], result, rev)) };
  };
  return operations.map((operation) => {
    const { f, input, output, outcome, rev } = operation;
    if (outcome !== 'ok' || (f !== 'txn' && !f.startsWith('range'))) return operation;
    const request = { f: f === 'txn' ? f : 'range', value: input ?? {} } as TxnOperation;
    return { ...operation, output: rewrite(request, output, rev) };
  });
}

/** A comparison that is always false: no revision is below 0. */
const alwaysFalse: Compare = { key: '', target: 'mod', result: 'less', value: 0 };

/**
 * Removes a txn's compares on a field that the store may not support, but keeps the branch that was
 * taken. The branch is known from the response, or else from the puts that watches saw.
 */
export function withoutCompares(
  operation: Operation,
  target: Compare['target'],
  replay: Replay | undefined,
): Operation {
  const { f, input, output, outcome } = operation;
  if (f !== 'txn' || outcome === 'fail') return operation;
  const txn = input as TxnInput;
  const others = txn.compare.filter((compare) => compare.target !== target);
  if (others.length === txn.compare.length) return operation;
  const wasApplied = (op: TxnOperation): boolean =>
    op.f === 'put' && replay?.revisionOf(op.key, op.value.value) !== undefined;
  const succeeded =
    outcome === 'ok' ? (output as TxnOutput).succeeded : !txn.failure.some(wasApplied);
  return { ...operation, input: { ...txn, compare: succeeded ? others : [alwaysFalse] } };
}

/** Sets each returned key's mod revision to that of its put in the full watch history. */
export function withCorrectedRevisions({ operations, replay }: RuleInput): readonly Operation[] {
  if (replay === undefined) return operations;
  const mapKey: ResponseRewrite['mapKey'] = (kv, { keysOnly, revision = 0 }, rev = 0) => {
    const at = revision > 0 ? revision : rev;
    const mod = keysOnly ? replay.at(kv.key, at)?.mod : replay.revisionOf(kv.key, kv.value);
    return mod === undefined ? kv : { ...kv, mod };
  };
  return mapResponses(operations, { mapKey }).map((operation) => {
    const { f, key = '', output, outcome, mod } = operation;
    const isRead = (f === 'read' || f === 'get') && outcome === 'ok' && mod !== undefined;
    if (!isRead || output === null || output === undefined) return operation;
    return { ...operation, mod: replay.revisionOf(key, storedValueOf(output)) ?? mod };
  });
}

/**
 * Corrects each delete's key count from the full watch history. If deletes share a revision, the
 * first to return gets the count. A delete whose key survived is a lost write, and is not changed.
 */
export function withCorrectedDeleteCounts({ operations, replay }: RuleInput): readonly Operation[] {
  if (replay === undefined) return operations;
  const isDeletion = ({ f, outcome, rev = 0 }: Operation): boolean =>
    f === 'delete' && outcome === 'ok' && rev > 0;
  const endOf = ({ input }: Operation): string | undefined => (input as DeleteInput | null)?.end;
  const countDeleted = (operation: Operation): number => {
    const { key = '', rev = 0 } = operation;
    const deleted = replay.eventsAt(rev).filter(({ type }) => type === 'delete');
    return deleted.filter((event) => covers({ key, end: endOf(operation) }, event.key)).length;
  };
  const owners = new Map<number, Operation>();
  for (const op of operations) {
    if (!isDeletion(op) || countDeleted(op) === 0) continue;
    const owner = owners.get(op.rev!);
    if (owner === undefined || op.return < owner.return) owners.set(op.rev!, op);
  }
  return operations.map((operation) => {
    if (!isDeletion(operation)) return operation;
    const { key = '', rev = 0 } = operation;
    const keysRemain = replay.range(key, endOf(operation), rev).length > 0;
    if (keysRemain) return operation;
    const deleted = owners.get(rev) === operation ? countDeleted(operation) : 0;
    return { ...operation, output: { deleted } };
  });
}
