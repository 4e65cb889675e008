/**
 * Checks each key of any history of etcd requests for linearizability. The model of the whole store
 * cannot check a history that is abridged, lacks other clients, or has requests of every kind. This
 * one reads no revision of a response, and forgets a key after a request that it cannot follow.
 */
import {
  covers,
  kvsOf,
  leavesOf,
  type Operation,
  type RequestOf,
  type TxnOperation,
  type TxnOutput,
} from '../../src/history';
import { causeOfKind } from '../check';
import { checkLinearizable } from '../checker/linearizability';
import { counterexamples } from '../explain/counterexample';
import { findingKinds } from '../findingKinds';
import { ILLEGAL, labelByValues, type Model } from '../model';
import { defineRule, indeterminate, opName, ruleResult, type RuleResult } from './rule';

export const wrongGuard = {
  kind: 'guards',
  category: 'data',
  failureTitle: 'A write that was guarded by a revision had the wrong outcome',
  effect: 'Kubernetes relies on these guards to detect conflicts and missing objects.',
} as const;

/** What a search can say of a guard: that it cannot have had its outcome. */
const unexplainedGuard = causeOfKind(wrongGuard, 'no-order');

const rule = defineRule({
  id: 'single-keys',
  title: 'The gets, puts and guarded writes of each key are linearizable',
  ...findingKinds.impossible,
});

interface KeyState {
  /** Null if the key is missing, and undefined if that is not known. */
  readonly value?: string | null | undefined;
  /** A key with a lease may disappear at any time. */
  readonly isLeased?: boolean;
  /** The highest mod revision that a write has replaced, which the key never has again. */
  readonly replaced?: number;
}

/** A write sets the state, if the key has the mod revision `guard`. */
type Write = KeyState & { readonly guard?: number };

/** Raw calls and the services for locks write keys that the history does not show. */
const OPAQUE = /^(?:KV|Lock|Election)\./;
const limits = { nodesMax: 200_000 };

function step(state: KeyState, { f, input, output, outcome }: Operation): KeyState | undefined {
  const { value, isLeased, replaced = 0 } = state;
  const mayBeMissing = typeof value !== 'string' || isLeased;
  if (f === 'get' && output === null) return mayBeMissing ? { value: null, replaced } : ILLEGAL;
  if (f === 'get') return value === undefined || value === output ? state : ILLEGAL;
  const { guard, ...next } = input as Write;
  if (output === false) return guard === 0 && value === null ? ILLEGAL : state;
  const mayHold =
    guard === undefined || (guard === 0 ? mayBeMissing : value !== null && guard > replaced);
  if (mayHold) return { ...next, replaced: guard || replaced };
  return outcome === 'info' ? state : ILLEGAL;
}

const model: Model<KeyState> = {
  name: rule.rule,
  init: () => ({}),
  step,
  partition: ({ key }) => key!,
  label: labelByValues,
};

function writeOf({ f, value }: TxnOperation): Write | undefined {
  if (f === 'delete' && !value.end) return { value: null };
  if (f !== 'put' || value.ignoreValue || value.ignoreLease) return undefined;
  return { value: value.value, isLeased: (value.lease ?? '0') !== '0' };
}

/** Returns a get or a write of one key in the terms of the model. */
function simplified(operation: Operation, request: TxnOperation): Operation | undefined {
  if (request.f === 'range') {
    const isGet = Object.keys(request.value).every((option) => option === 'limit');
    if (!isGet || operation.outcome !== 'ok') return undefined;
    return { ...operation, f: 'get', output: kvsOf(operation.output as never)[0]?.value ?? null };
  }
  if (request.f !== 'txn')
    return writeOf(request) && { ...operation, input: writeOf(request), output: true };
  const { compare, success, failure } = request.value;
  const [[test], [action]] = [compare, success];
  const isSingle =
    compare.length === 1 && success.length === 1 && failure.every(({ f }) => f === 'range');
  const isGuard =
    test?.target === 'mod' && test.result === 'equal' && !test.end && test.key === action?.key;
  const write = isSingle && isGuard ? writeOf(action) : undefined;
  const output = (operation.output as TxnOutput | undefined)?.succeeded;
  return (
    write && {
      ...operation,
      key: test!.key,
      input: { ...write, guard: Number(test!.value) },
      output,
    }
  );
}

function byKey(operations: readonly Operation[]): readonly Operation[] {
  const isOpaque = ({ f, input }: Operation): boolean =>
    OPAQUE.test(f) || (f === 'txn' && JSON.stringify(input).includes('"omitted":'));
  const end = operations.find(isOpaque)?.call ?? Infinity;
  const requests = operations
    .filter(
      ({ f, call, outcome }) =>
        /^(?:range|put|delete|txn)$/.test(f) && call < end && outcome !== 'fail',
    )
    .map((one) => {
      const operation = one.return < end ? one : indeterminate(one);
      const request = { f: one.f, key: one.key, value: one.input ?? {} } as TxnOperation;
      return { operation, request, simple: simplified(operation, request) };
    });
  // Plain writes cannot contradict each other, and a test may have made very many.
  const keys = new Set(
    requests.flatMap(({ simple }) =>
      simple?.f === 'get' || simple?.f === 'txn' ? simple.key! : [],
    ),
  );
  return requests.flatMap(({ operation, request, simple }) => {
    if (simple) return keys.has(simple.key!) ? simple : [];
    const spans = (leavesOf(request) as readonly RequestOf<'range' | 'put' | 'delete'>[]).flatMap(
      ({ f, key, value }) => (f === 'range' ? [] : { ...value, key }),
    );
    const changed =
      spans.length === 0 ? [] : [...keys].filter((key) => spans.some((span) => covers(span, key)));
    return changed.map((key) => ({ ...operation, key, input: {}, output: true }));
  });
}

export function checkSingleKeys(all: readonly Operation[]): RuleResult {
  const steps = byKey(all);
  const verdict = checkLinearizable(steps, model, limits);
  const [example] = counterexamples(steps, model, verdict, { ...limits, partsMax: 1 });
  if (example === undefined)
    return ruleResult(rule, verdict.verdict === 'ok' ? steps.length : 0, undefined, verdict.reason);
  const ids = new Set([...example.operations, ...example.context].map(({ id }) => id));
  const culprit = all.find(({ id }) => id === example.culprit.id)!;
  return ruleResult(rule, steps.length, {
    message: `no order of the requests for ${example.key} explains ${opName(culprit)}`,
    operations: all.filter(({ id }) => ids.has(id)),
    culprit,
    kind: example.operations.some(({ f }) => f === 'get') ? undefined : unexplainedGuard,
  });
}
