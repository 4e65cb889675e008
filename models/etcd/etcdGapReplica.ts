/** An etcd replica that also says which keys each response depends on, for a backjumping search. */

import {
  valueText,
  type Compare,
  type EtcdKeyValue,
  type Operation,
  type PutInput,
  type RangeInput,
  type RangeOutput,
  type TxnOperation,
  type TxnOutput,
} from '../../src/history';
import type { GapReplica } from '../revisions/revisionedStore';
import type { EtcdInitialContents } from './etcdInitialContents';
import { EtcdReplica } from './etcdReplica';
import { sameKv, type Unchecked } from './etcdResponses';
import { evaluate, txnOf } from './etcdStore';

/** A request or a comparison. Only a comparison has a `target`. */
type Access = Partial<Compare> & { readonly key: string } & Pick<RangeInput, 'revision'>;

function accessesOf(request: TxnOperation): readonly Access[] {
  if (request.f !== 'txn') return [{ ...request.value, key: request.key }];
  const { compare, success, failure } = request.value;
  return [...compare, ...[...success, ...failure].flatMap(accessesOf)];
}

/** Whether a response returns a create revision or a version, at any depth. */
function showsLifetime(output: unknown): boolean {
  const { kvs, results } = (output ?? {}) as Partial<RangeOutput & TxnOutput>;
  const hasLifetime = ({ create, version }: EtcdKeyValue): boolean =>
    create !== undefined || version !== undefined;
  return kvs?.some(hasLifetime) === true || results?.some(showsLifetime) === true;
}

export class EtcdGapReplica extends EtcdReplica implements GapReplica {
  /** Whether anything depends on a key's create revision, version or lease. */
  private hasLifetimes = false;
  /** The values that transactions compare keys with; undefined if one of them orders values. */
  private comparedValues: Set<string> | undefined = new Set();

  constructor(operations: readonly Operation[], revision: number, past?: EtcdInitialContents) {
    super(revision, past);
    for (const operation of operations) {
      this.hasLifetimes ||= operation.f === 'leaseRevoke' || showsLifetime(operation.output);
      if (operation.f !== 'txn') continue;
      for (const { target, result, value } of accessesOf({ f: 'txn', value: txnOf(operation) })) {
        if (target === undefined) continue;
        if (target !== 'value') this.hasLifetimes ||= target !== 'mod';
        else if (result === 'greater' || result === 'less') this.comparedValues = undefined;
        else this.comparedValues?.add(String(value));
      }
    }
  }

  keysOf({ f, key = '', input }: Operation): readonly string[] | undefined {
    if (f.startsWith('lease')) return undefined;
    const accesses = accessesOf({ f, key, value: input ?? {} } as TxnOperation);
    if (accesses.some(({ end, revision = 0 }) => Boolean(end) || revision > 0)) return undefined;
    return [...new Set(accesses.map((access) => access.key))];
  }

  keysAgainst(operation: Operation, isPastRead: boolean): readonly string[] | undefined {
    const request = (operation.input ?? {}) as RangeInput;
    if (operation.f !== 'range' || (!isPastRead && (request.revision ?? 0) > 0)) {
      return this.keysOf(operation);
    }
    const current = { ...operation, input: { ...request, revision: 0 } };
    const expected = (evaluate(this.state, current).output as RangeOutput).kvs;
    const actual = (operation.output as Unchecked<RangeOutput>)?.kvs ?? [];
    // The lists are sorted, so the smaller key at their first difference is wrong by itself.
    for (let i = 0; i < Math.max(expected.length, actual.length); i++) {
      const [want, got] = [expected[i], actual[i]];
      if (want === undefined || got === undefined) return [(want ?? got)!.key];
      if (!sameKv(want, got)) return [want.key < got.key ? want.key : got.key];
    }
    return this.keysOf(current);
  }

  fixes({ f, key: from, input, output }: Operation, key: string): boolean {
    const { end, revision = 0, limit = 0, keysOnly, countOnly } = (input ?? {}) as RangeInput;
    if (from === undefined || !/^(?:put|delete|range)$/.test(f)) return false;
    if (end ? key < from || (end !== '\0' && key >= end) : key !== from) return false;
    if (f !== 'range') return f === 'delete' || !this.hasLifetimes;
    if (revision > 0 || keysOnly === true || countOnly === true) return false;
    const kv = (output as Partial<RangeOutput>).kvs?.find((other) => other.key === key);
    if (kv === undefined) return limit <= 0;
    return !this.hasLifetimes || (kv.create !== undefined && kv.version !== undefined);
  }

  labelOf({ f, key, input }: Operation, isObserved: boolean): string {
    const { value, lease } = (input ?? {}) as PutInput;
    const isAnonymous =
      f === 'put' && !isObserved && this.comparedValues?.has(`${value}`) === false;
    return valueText(isAnonymous ? [key ?? '', lease ?? ''] : [f, key ?? '', input ?? {}]);
  }
}
