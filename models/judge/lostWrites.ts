/**
 * Counts the acknowledged writes that the final reads prove to be lost.
 *
 * The meta field `firstFinalProcess` marks the final reads: those of all members, after the faults
 * were healed. Without it, a missing write could be a stale read. A write is lost only if no final
 * read of its key shows it, or anything that can have replaced it.
 */

import { listed } from '../../src/base/helpers/words';
import type { History, Operation } from '../../src/history';
import { findingKinds } from '../findingKinds';
import { registerValue, type RegisterValue } from '../registers/registerValue';
import type { RegisteredModel } from '../registry';
import { defineRule, precedes, ruleResult, type RuleResult, type Violation } from '../rules/rule';
import { asKvValue, valuesOf } from '../sessions/accesses';

const rule = defineRule({
  id: 'durable',
  title: 'Every acknowledged write is present at the end, unless a later write replaced it',
  ...findingKinds.lost,
  evidence: { operations: 1 },
});

const READ_NAME = /^(?:read|get|contains)$/;
const REGISTER_NAME = /^(?:read|get|write|put|delete|cas|append)$/;
const SET_NAME = /^(?:read|contains|add|remove)$/;
const SHOWN_MAX = 3;

/** Given a final read, returns a test for the writes that it proves to be missing. */
type Misses = (read: Operation) => (write: Operation) => boolean;

interface Loss {
  readonly write: Operation;
  /** The final reads that would have shown it. */
  readonly reads: readonly Operation[];
}

export interface LostWrites {
  readonly result: RuleResult;
  /** The keys that have lost a write; `''` stands for no key. */
  readonly keys: ReadonlySet<string>;
}

/**
 * Returns the loss, if there is one. Operations are understood by their names, so under
 * linearizability only the keys for which `hasFailed` is true are examined.
 */
export function findLostWrites(
  history: History,
  model: RegisteredModel,
  hasFailed: (key: string) => boolean = () => true,
): LostWrites | undefined {
  const { firstFinalProcess } = history.meta;
  if (typeof firstFinalProcess !== 'number') return undefined;
  const effective = history.operations.filter(({ outcome }) => outcome !== 'fail');
  const losses = [...Map.groupBy(effective, ({ key }) => key ?? '')].flatMap(
    ([key, operations]) => {
      const finalReads = operations.filter(({ f, outcome, process }) => {
        return process >= firstFinalProcess && outcome === 'ok' && READ_NAME.test(f);
      });
      return finalReads.length > 0 && hasFailed(key) ? lossesOf(operations, finalReads, model) : [];
    },
  );
  if (losses.length === 0) return undefined;
  losses.sort((a, b) => a.write.call - b.write.call);
  const acknowledged = effective.filter(isAcknowledgedWrite).length;
  const result = ruleResult(rule, acknowledged, violationOf(losses, acknowledged, model), '');
  return { result, keys: new Set(losses.map(({ write }) => write.key ?? '')) };
}

function violationOf(losses: readonly Loss[], total: number, model: RegisteredModel): Violation {
  const { write, reads } = losses[0]!;
  const members = [...new Set(reads.flatMap(({ member }) => member ?? []))].sort();
  const place = members.length === 0 ? '' : ` at ${listed(members, members.length)}`;
  const examples = losses.filter((loss) => loss.reads === reads).slice(0, SHOWN_MAX);
  return {
    message:
      `${losses.length} of ${total} acknowledged writes were lost: the first is ` +
      `${model.describeOperation(write)}, which no final read${place} shows`,
    operations: [...examples.map((loss) => loss.write), reads[0]!],
    culprit: reads[0]!,
    counts: { lost: losses.length, acknowledged: total },
  };
}

/** Returns the lost writes of one key. */
function lossesOf(
  operations: readonly Operation[],
  finalReads: readonly Operation[],
  model: RegisteredModel,
): readonly Loss[] {
  if (finalReads.some(({ f }) => f === 'contains')) return elementLosses(operations, finalReads);
  const misses = missesFor(operations, model);
  return misses === undefined ? [] : missedByAll(operations, finalReads, misses);
}

function missedByAll(
  operations: readonly Operation[],
  reads: readonly Operation[],
  misses: Misses,
): readonly Loss[] {
  let lost = operations.filter(isAcknowledgedWrite);
  for (const read of reads) {
    const isMissing = misses(read);
    lost = lost.filter((write) => precedes(write, read) && isMissing(write));
  }
  return lost.map((write) => ({ write, reads }));
}

/** Examines each element of a set on its own, since `contains` tells about only one. */
function elementLosses(
  operations: readonly Operation[],
  finalReads: readonly Operation[],
): readonly Loss[] {
  const elementOf = ({ input }: Operation): RegisterValue => registerValue(input);
  const changes = Map.groupBy(
    operations.filter(({ f }) => /^(?:add|remove)$/.test(f)),
    elementOf,
  );
  const wholeReads = finalReads.filter(({ f }) => f !== 'contains');
  const lookups = Map.groupBy(
    finalReads.filter(({ f }) => f === 'contains'),
    elementOf,
  );
  return [...changes].flatMap(([element, list]) => {
    const reads = [...(lookups.get(element) ?? []), ...wholeReads];
    return reads.length === 0 ? [] : missedByAll(list, reads, collectionMisses(list));
  });
}

function isAcknowledgedWrite({ f, outcome }: Operation): boolean {
  return outcome === 'ok' && !READ_NAME.test(f);
}

function missesFor(operations: readonly Operation[], model: RegisteredModel): Misses | undefined {
  if (model.guarantee !== undefined) return sessionMisses(operations, model);
  if (operations.every(({ f }) => REGISTER_NAME.test(f)) && !model.operations.includes('add'))
    return operations.some(({ f }) => f === 'append')
      ? stringMisses(operations)
      : registerMisses(operations, model);
  return operations.every(({ f }) => SET_NAME.test(f)) ? collectionMisses(operations) : undefined;
}

function normalizerOf(operations: readonly Operation[]): (value: RegisterValue) => RegisterValue {
  return operations.some(({ f }) => f === 'get' || f === 'put') ? asKvValue : (value) => value;
}

/** Returns the writes that can have left the value of a read. */
function sourcesOf(read: Operation, operations: readonly Operation[]): readonly Operation[] {
  const normalize = normalizerOf(operations);
  const value = normalize(registerValue(read.output));
  return operations.filter((write) => {
    const written = valuesOf(write)[1];
    return written !== undefined && normalize(written) === value;
  });
}

/** Asks the model, which also knows about initial values and about what a write really does. */
function verdictOn(operations: readonly Operation[], model: RegisteredModel): string {
  return model.check({ meta: {}, operations, faults: [] }, { nodesMax: 1_000 }).verdict;
}

/** Whether an operation began after all of `earlier` had ended. */
function followsAll(earlier: readonly Operation[]): (operation: Operation) => boolean {
  const end = earlier.reduce((latest, operation) => Math.max(latest, operation.return), -Infinity);
  const last = earlier.filter((operation) => operation.return === end);
  return (operation) => last.every((other) => precedes(other, operation));
}

function registerMisses(operations: readonly Operation[], model: RegisteredModel): Misses {
  return (read) => {
    const sources = sourcesOf(read, operations);
    // A value that nobody wrote is corruption, and says nothing about the writes.
    if (sources.length === 0 && verdictOn([read], model) !== 'ok') return () => false;
    const isLater = followsAll(sources);
    const source = sources.slice(-1);
    return (write) => isLater(write) && verdictOn([...source, write, read], model) === 'fail';
  };
}

/** A string is the value of a put, or nothing, followed by appends. */
function stringMisses(operations: readonly Operation[]): Misses {
  const textOf = (value: unknown): string => String(registerValue(value) ?? '');
  return (read) => {
    const text = textOf(read.output);
    const isAfterBase = followsAll(
      operations.filter(
        ({ f, input }) => f === 'delete' || (f === 'put' && text.startsWith(textOf(input))),
      ),
    );
    return (write) =>
      isAfterBase(write) &&
      (write.f === 'append' ? !text.includes(textOf(write.input)) : write.f === 'put');
  };
}

/** The elements of a set, or a counter that only counts up by 1. */
function collectionMisses(operations: readonly Operation[]): Misses {
  const changes = operations.filter(({ f }) => !READ_NAME.test(f));
  const byElement = Map.groupBy(changes, ({ input }) => registerValue(input));
  return (read) => {
    const { f, output } = read;
    if (f === 'read' && typeof output === 'number') {
      const isCounting = changes.every((change) => change.f === 'add' && change.input === 1);
      const surplus = new Set(
        isCounting ? changes.filter(isAcknowledgedWrite).slice(Math.max(0, output)) : [],
      );
      return (write) => surplus.has(write);
    }
    const shown = f === 'contains' ? (output === false ? [] : [read.input]) : (output ?? []);
    if (!Array.isArray(shown) && !(shown instanceof Set)) return () => false;
    const elements = new Set([...(shown as Iterable<unknown>)].map(registerValue));
    return (write) => {
      const element = registerValue(write.input);
      if (elements.has(element) === (write.f === 'add')) return false;
      const opposites = byElement.get(element)!.filter((change) => change.f !== write.f);
      return (write.f === 'add' || opposites.length > 0) && followsAll(opposites)(write);
    };
  };
}

/**
 * A weaker guarantee does not order writes by real time. A write is then newer than the final value
 * only if its process had written or read that value, or a newer one.
 */
function sessionMisses(operations: readonly Operation[], model: RegisteredModel): Misses {
  const normalize = normalizerOf(operations);
  const writes = operations.filter(({ f }) => !READ_NAME.test(f));
  const byValue = Map.groupBy(writes, (write) => normalize(valuesOf(write)[1]!));
  const soleSourceOf = (read: Operation): Operation | undefined => {
    const [source, another] = byValue.get(normalize(registerValue(read.output))) ?? [];
    return another !== undefined || verdictOn([read], model) === 'ok' ? undefined : source;
  };
  return (read) => {
    if (sourcesOf(read, operations).length === 0) {
      const isInitial = verdictOn([read], model) === 'ok';
      return () => isInitial;
    }
    const source = soleSourceOf(read);
    if (source === undefined) return () => false;
    const known = new Set([source]);
    const informed = new Set<number>();
    for (const operation of operations.filter(({ outcome }) => outcome === 'ok')) {
      const isRead = READ_NAME.test(operation.f);
      const write = isRead
        ? byValue.get(normalize(registerValue(operation.output)))?.[0]
        : operation;
      if (informed.has(operation.process) && !isRead) known.add(operation);
      if (write && known.has(write) && (!isRead || soleSourceOf(operation)))
        informed.add(operation.process);
    }
    return (write) => write !== source && known.has(write);
  };
}
