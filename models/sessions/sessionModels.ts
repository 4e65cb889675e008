/**
 * Models for guarantees that are weaker than linearizability. Each key is a register, and each
 * process is a session. A failed operation is ignored, also a failed compare-and-set.
 */

import { listed } from '../../src/base/helpers/words';
import type { Operation } from '../../src/history';
import { defineCheck, type Check } from '../check';
import type { Decision, Explanation, Partition } from '../checker/decider';
import { plainDescription } from '../checker/explain';
import { stateless } from '../jepsen/criterion';
import type { Model } from '../model';
import { describeRegisterOperation } from '../objects/register';
import { registerValue, type RegisterValue } from '../registers/registerValue';
import { responseEvidence } from '../rules/rule';
import { accessesOf, NONE, readNames, valuesOf, type SessionCheck } from './accesses';
import { minimize, type MinimalViolation } from './minimize';
import { checkMonotonicReads, checkReadYourWrites } from './ownView';
import { checkSequential } from './sequential';

export interface SessionOptions {
  /** Value of a key that was never written. Default null. */
  readonly initial?: RegisterValue;
}

interface Guarantee extends Pick<Check, 'id' | 'title' | 'failureTitle' | 'effect'> {
  /** The name of the guarantee in a sentence. */
  readonly term: string;
  readonly decide: SessionCheck;
}

/** Sequential consistency per key: all clients see one order that keeps each client's order. */
export function sequential(options: SessionOptions = {}): Model<null> {
  return sessionModel(options, {
    id: 'sequential',
    title: 'The operations are sequentially consistent per key',
    failureTitle: 'The operations are not sequentially consistent per key',
    effect: 'Clients disagree about the order of writes, or see a key go back to an older value.',
    term: 'sequential consistency per key',
    decide: checkSequential,
  });
}

/** Monotonic reads: no client reads a value that is older than one it has already read. */
export function monotonicReads(options: SessionOptions = {}): Model<null> {
  return sessionModel(options, {
    id: 'monotonic-reads',
    title: 'The reads of each client are monotonic',
    failureTitle: 'A client read an older value than it had read before',
    effect: 'Clients see a key go back to an older value.',
    term: 'monotonic reads',
    decide: checkMonotonicReads,
  });
}

/** Read your writes: no client reads a value that is older than its own last write. */
export function readYourWrites(options: SessionOptions = {}): Model<null> {
  return sessionModel(options, {
    id: 'read-your-writes',
    title: 'Each client reads its own writes',
    failureTitle: 'A client did not read its own write',
    effect: 'Clients act on a value that they have already replaced.',
    term: 'read-your-writes',
    decide: checkReadYourWrites,
  });
}

function sessionModel(options: SessionOptions, { term, decide, ...rest }: Guarantee): Model<null> {
  const check = defineCheck({ category: 'reads', ...responseEvidence, ...rest });
  const method = check.id;
  return {
    name: check.id,
    guarantee: check,
    operations: ['read', 'write', 'cas', 'get', 'put', 'delete'],
    ...stateless,
    // Failed writes are kept only to explain a read of their value.
    observesFailure: ({ f }) => !readNames.has(f),
    effect: ({ f }) => (readNames.has(f) ? 'observe' : f === 'cas' ? 'any' : 'overwrite'),
    describeOperation,
    criterion(part, budget): Decision {
      const accesses = accessesOf(part, registerValue(options.initial ?? null));
      const result = decide(accesses, budget);
      if (result === 'ok') return { verdict: 'ok', method };
      if (result !== 'unknown') {
        const explanation = explain(part, minimize(result, accesses, decide), term);
        return { verdict: 'fail', method, explanation };
      }
      const reason = budget.exhausted ?? 'the search reached its memory limit';
      return { verdict: 'unknown', method, reason };
    },
  };
}

function explain(part: Partition, violation: MinimalViolation, term: string): Explanation {
  const { core, sources, isMinimal } = violation;
  const involved = core.map(({ at }) => part.operations[at]!);
  const blamed = core.findLast(({ reads }) => reads !== NONE) ?? core.at(-1)!;
  const operation = part.operations[blamed.at]!;
  const isUnwritten = core.length === 1 && sources.length === 0;
  const { why, context } = isUnwritten
    ? explainUnwritten(part, operation)
    : { why: explainOrder(involved), context: sources.map(({ at }) => part.operations[at]!) };
  const message = `${nameOf(operation)} violates ${term}: ${why}`;
  const order = { linearized: [], state: '', rejected: [{ operation, why }] };
  return { message, operation, involved, context, isMinimal, ...order };
}

function describeOperation(operation: Operation): string {
  const { f, key = '', outcome } = operation;
  if (f === 'get') return plainDescription({ ...operation, input: null });
  if (f !== 'delete') return describeRegisterOperation(operation);
  return `delete(${key})${{ ok: '', fail: ' -> failed', info: ' -> unknown' }[outcome]}`;
}

function nameOf(operation: Operation): string {
  return `${describeOperation(operation)} by process ${operation.process}`;
}

const LISTED_MAX = 5;

function explainOrder(involved: readonly Operation[]): string {
  const sessions = [...Map.groupBy(involved, ({ process }) => process)].map(
    ([process, operations]) => {
      const steps = operations.slice(-LISTED_MAX).map(describeOperation);
      const omitted = operations.length > LISTED_MAX ? ['...'] : [];
      return `process ${process} ran ${[...omitted, ...steps].join(' then ')}`;
    },
  );
  return `${listed(sessions, LISTED_MAX)}; no order of the writes allows that`;
}

function explainUnwritten(
  { operations }: Partition,
  read: Operation,
): { readonly why: string; readonly context: readonly Operation[] } {
  const [value] = valuesOf(read);
  const source = operations.find(
    (write) => write.outcome === 'fail' && write.call < read.return && valuesOf(write)[1] === value,
  );
  if (source === undefined) {
    const advice = 'if it was the initial value, the history must record it';
    return { why: `no operation wrote that value; ${advice}`, context: [] };
  }
  const advice = 'Record a request that may have taken effect as indeterminate (info)';
  const why = `its value comes from ${nameOf(source)}, which is recorded as failed. ${advice}`;
  return { why, context: [source] };
}
