/** Proves that a write did not take effect exactly once, at one revision. */
import type { Operation, TxnInput } from '../../../src/history';
import { findingKinds } from '../../findingKinds';
import { blame, indeterminate, opName } from '../rule';
import type { RuleInput } from '../subject';
import { SYSTEMATIC_MIN, type SegmentDefect, type Proof } from './defect';
import { knownChangesOf } from './knownChanges';
import { quotedValue } from './messages';
import { attemptsOf, type WriteAttempt } from './observations';
import type { Sighting } from './sightings';

// Writes that took effect although they were rejected, or that took effect twice.

function describeSighting({ source, operation, watch, rev }: Sighting): string {
  const where = operation ? opName(operation) : watch ? `watch ${watch}` : 'the full history';
  return `${where} ${source === 'log' ? 'has' : 'returned'} that value at revision ${rev}`;
}

export function findRejectedWrites(subject: RuleInput): SegmentDefect | undefined {
  const { sightings } = knownChangesOf(subject);
  const proofs = new Map<Operation, Proof>();
  for (const attempt of sightings.attempts) {
    const { operation, key, text, outcome } = attempt;
    const seen = outcome === 'rejected' ? (sightings.sightingsOf(attempt) ?? []) : [];
    const observation = seen.find(({ to }) => to > operation.call);
    if (observation === undefined || seen.some(({ to }) => to < operation.call)) continue;
    const message =
      `the store said that ${opName(operation)} did not write ${key} = ${quotedValue(text!)}, ` +
      `but ${describeSighting(observation)}`;
    const operations = [operation, ...(observation.operation ? [observation.operation] : [])];
    proofs.set(operation, { kind: findingKinds.phantom, message, operations, culprit: operation });
  }
  const [proof] = proofs.values();
  if (proof === undefined) return undefined;
  const operations = subject.operations.flatMap((operation) => {
    if (!proofs.has(operation)) return [operation];
    const seen = attemptsOf(operation).filter((attempt) => sightings.sightingsOf(attempt)?.length);
    return [asPlainPuts(seen, operation.id)];
  });
  const counts = { writes: proofs.size };
  return { proof: { ...proof, counts }, repaired: { ...subject, operations } };
}

/** Finds writes applied twice. One watch must show both, or a revision may just be misreported. */
export function findDoubledWrites(subject: RuleInput): SegmentDefect | undefined {
  const { sightings } = knownChangesOf(subject);
  const doubled: WriteAttempt[] = [];
  let proof: Proof | undefined;
  for (const attempt of sightings.attempts) {
    const changes = (sightings.sightingsOf(attempt) ?? []).filter(({ source }) =>
      subject.replay ? source === 'log' : source === 'event',
    );
    const revs = [...Map.groupBy(changes, ({ watch }) => watch).values()]
      .map((streamSightings) => [...new Set(streamSightings.map(({ rev }) => rev))])
      .find((revisions) => revisions.length > 1);
    if (revs === undefined || revs.some((rev) => hasOtherWriter(attempt, rev, subject))) continue;
    const { operation, key, text } = attempt;
    doubled.push(attempt);
    const message =
      `only ${opName(operation)} wrote ${quotedValue(text!)} to ${key}, and the store applied it ` +
      `at revision ${revs[0]} and again at revision ${revs[1]}`;
    proof ??= { kind: findingKinds.doubled, message, operations: [operation], culprit: operation };
  }
  if (proof === undefined) return undefined;
  const firstFreeId = subject.operations.reduce((highest, { id }) => Math.max(highest, id), 0) + 1;
  const groups = [...Map.groupBy(doubled, ({ operation }) => operation).values()];
  const repeatedPuts = groups.map((attempts, i) => asPlainPuts(attempts, firstFreeId + i));
  const operations = [...subject.operations, ...repeatedPuts].sort((a, b) => a.call - b.call);
  const counts = { writes: groups.length };
  return { proof: { ...proof, counts }, repaired: { ...subject, operations } };
}

/** Whether another write created this revision, so the event merely has a wrong value. */
function hasOtherWriter({ key, operation }: WriteAttempt, rev: number, input: RuleInput): boolean {
  const changes = knownChangesOf(input).changes.at(rev, key);
  return changes.some(({ writer }) => writer?.outcome === 'done' && writer.operation !== operation);
}

/** Builds an indeterminate operation that repeats the given puts without their conditions. */
function asPlainPuts(attempts: readonly WriteAttempt[], id: number): Operation {
  const { operation, value } = attempts[0]!;
  const base = { ...indeterminate(operation), id };
  if (operation.f === 'cas') return { ...base, f: 'write', input: value };
  if (operation.f !== 'txn') return base;
  const success = attempts.map(({ key, text }) => ({ f: 'put', key, value: { value: text } }));
  return { ...base, input: { compare: [], success, failure: [] } };
}

const notAtomic = {
  ...findingKinds.torn,
  failureTitle: 'A transaction was not applied atomically',
};

/** Transactions whose writes were applied at several revisions instead of one. */
export function findTornTransactions(subject: RuleInput): SegmentDefect | undefined {
  const { sightings } = knownChangesOf(subject);
  const done = sightings.attempts.filter(({ outcome }) => outcome === 'done');
  const byOperation = Map.groupBy(done, ({ operation }) => operation);
  const loggedAt = (attempt: WriteAttempt): readonly number[] =>
    (sightings.sightingsOf(attempt) ?? []).flatMap(({ source, rev }) =>
      source === 'log' ? rev : [],
    );
  const torn = [...byOperation].flatMap(([operation, attempts]) => {
    const puts = attempts.filter((write) => loggedAt(write).length === 1);
    const other = puts.find((write) => loggedAt(write)[0] !== loggedAt(puts[0]!)[0]);
    return other === undefined ? [] : [{ operation, pieces: [puts[0]!, other] }];
  });
  const [first] = torn;
  if (first === undefined) return undefined;
  // Only split puts are detectable, so if many are found, suspect every multi-operation txn.
  const isSuspect = (op: Operation): boolean =>
    torn.length < SYSTEMATIC_MIN
      ? torn.some(({ operation }) => operation === op)
      : op.f === 'txn' && (op.input as TxnInput).success.length > 1;
  // Model a suspect transaction both ways: as one indeterminate request, and as separate writes.
  let id = subject.operations.reduce((most, op) => Math.max(most, op.id), 0);
  const operations = subject.operations.flatMap((op) =>
    isSuspect(op) && op.outcome === 'ok'
      ? [
          indeterminate(op),
          ...(byOperation.get(op) ?? []).map((attempt) => ({ ...splitOff(attempt), id: ++id })),
        ]
      : [op],
  );
  const { operation: culprit, pieces } = first;
  const places = pieces
    .map((write) => `${write.key} at revision ${loggedAt(write)[0]}`)
    .join(' and ');
  const message = `${opName(culprit)} wrote ${places}`;
  const proof = { ...blame(message, culprit), kind: notAtomic, counts: { torn: torn.length } };
  return { proof, repaired: { ...subject, operations } };
}

/** Turns one write of a transaction into a separate indeterminate request. */
function splitOff({ operation, key, text, end }: WriteAttempt): Operation {
  const request =
    text === null
      ? { f: 'delete', input: end ? { end } : {} }
      : { f: 'put', input: { value: text } };
  return { ...indeterminate(operation), key, ...request };
}
