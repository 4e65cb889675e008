/** Checks that each page of a list is a snapshot, and that its pages contain each object once. */

import type { Operation } from '../../../src/history';
import { causeOfKind } from '../../check';
import {
  blame,
  checkEach,
  defineRule,
  ruleResult,
  withCause,
  type RuleResult,
  type Violation,
} from '../rule';
import { contradicts, describeLedgerChange, type LedgerChange, type ObjectLedger } from './ledger';
import { nameOfView, viewCoversKey, type ObjectView } from './requests';
import { findingKinds } from '../../findingKinds';

const pagesRule = defineRule({
  id: 'kubernetes-pages',
  title: 'Each page of a list matches one revision and has the correct object count',
  kind: 'pages',
  category: 'reads',
  failureTitle: 'A list did not return the objects of the revision that it named',
  effect: 'An informer that lists and then watches from that revision has a wrong cache.',
});
const durableRule = defineRule({
  id: 'kubernetes-durable',
  title: 'Every response reflects all earlier acknowledged changes',
  ...findingKinds.incomplete,
  onLoss: 'counts',
});
const causes = {
  objects: causeOfKind(pagesRule.check, 'objects'),
  shape: causeOfKind(pagesRule.check, 'order-or-limit', {
    failureTitle: 'A list had objects out of order, or beyond its range or limit',
  }),
  count: causeOfKind(pagesRule.check, 'count', {
    failureTitle: 'A list had a wrong count of its objects',
    category: 'api',
  }),
  streams: causeOfKind(pagesRule.check, 'streams', {
    failureTitle: 'Every streamed list was rejected, and not as unimplemented',
    category: 'api',
  }),
};
const NO_LISTS = 'no list succeeded';
/** Any gRPC code but those of a lost request, and of a revision that is gone. */
const REJECTION = /^(?!unavailable|deadlineExceeded|cancelled|outOfRange)\w+:/;
const REJECTED_STREAMS_MIN = 10;

/** Checks the pages of lists, except those whose revision may have been compacted. */
export function checkPages(
  operations: readonly Operation[],
  ledger: ObjectLedger,
  mayBeCompacted: (view: ObjectView) => boolean,
): RuleResult {
  const views = ledger.views.filter((view) => !mayBeCompacted(view));
  const nextPages = continuations(ledger.views);
  const violations = views.flatMap((view) => [
    withCause(causes.shape, findMalformedList(view)),
    withCause(causes.count, findWrongTotal(view) ?? wrongCount(view, nextPages)),
    withCause(causes.objects, findSnapshotMismatch(view, ledger)?.violation),
  ]);
  const rejections = views.length > 0 ? findRejectedStreams(operations) : undefined;
  return ruleResult(
    pagesRule,
    views.length,
    [...violations, withCause(causes.streams, rejections)],
    NO_LISTS,
  );
}

/** A fault can fail any list, so a stream counts only if its client's next request was served. */
function findRejectedStreams(operations: readonly Operation[]): Violation | undefined {
  const streams = operations.filter(({ f }) => f === 'rangeStream');
  if (streams.some(({ outcome, error }) => outcome === 'ok' || error?.startsWith('unimplemented')))
    return undefined;
  const rejected = [...Map.groupBy(operations, ({ process }) => process).values()].flatMap((own) =>
    own.filter(
      ({ f, error = '' }, i) =>
        f === 'rangeStream' && REJECTION.test(error) && own[i + 1]?.outcome === 'ok',
    ),
  );
  if (rejected.length < REJECTED_STREAMS_MIN) return undefined;
  const why = `every streamed list failed (${rejected[0]!.error})`;
  return blame(`${why}; Kubernetes falls back to Range only after "unimplemented"`, rejected[0]);
}

export function checkDurable(ledger: ObjectLedger): RuleResult {
  const findMiss = (view: ObjectView) => findMissedChange(view, ledger)?.violation;
  return checkEach(durableRule, ledger.views, NO_LISTS, findMiss);
}

function violationOf(view: ObjectView, why: string, earlier?: ObjectView): Violation {
  return blame(`${nameOfView(view)} ${why}`, earlier?.operation, view.operation);
}

/** Finds a list response that is inconsistent in itself. */
export function findMalformedList(view: ObjectView): Violation | undefined {
  const { key, end, limit, output } = view;
  const { kvs } = output;
  if (limit > 0 && kvs.length > limit) {
    return violationOf(view, `has ${kvs.length} objects, but the limit was ${limit}`);
  }
  let before: string | undefined;
  for (const kv of kvs) {
    const isInRange = end === undefined ? kv.key === key : kv.key >= key && kv.key < end;
    if (!isInRange && end !== '\0')
      return violationOf(view, `has ${kv.key}, which is out of range`);
    if (before !== undefined && (view.isSorted ? kv.key === before : kv.key <= before)) {
      const position = kv.key === before ? 'twice' : `after ${before}`;
      return violationOf(view, `has ${kv.key} ${position}`);
    }
    before = kv.key;
  }
  return undefined;
}

/** Finds a list response whose count does not fit its objects. */
export function findWrongTotal(view: ObjectView): Violation | undefined {
  const { limit, output } = view;
  const { kvs, count, more } = output;
  if (count === undefined) return undefined;
  if (count < kvs.length) return violationOf(view, `counts ${count} objects but has ${kvs.length}`);
  // The count includes the keys that a filter omits.
  if (view.isFiltered) return undefined;
  const isTruncated = limit > 0 && kvs.length === limit;
  // Kubernetes continues a streamed list by this field, and any other by its count.
  if (isTruncated && view.operation.f === 'rangeStream' && Boolean(more) !== count > limit)
    return violationOf(view, `has ${limit} of ${count} objects, but "more" is ${Boolean(more)}`);
  if (isTruncated || count === kvs.length) return undefined;
  return violationOf(view, `reports a count of ${count} but lists ${kvs.length}, without a limit`);
}

function pageKeyOf(key: string, end: string | undefined, revision: number): string {
  return JSON.stringify([key, end, revision]);
}

/** Indexes the continuation pages by their start key, end key and revision. */
function continuations(views: readonly ObjectView[]): ReadonlyMap<string, ObjectView> {
  const pages = views.filter(({ isNewest, end }) => !isNewest && end !== undefined);
  return new Map(pages.map((view) => [pageKeyOf(view.key, view.end, view.revision), view]));
}

/** Checks that a page's count equals its own objects plus the next page's count. */
function wrongCount(
  view: ObjectView,
  nextPages: ReadonlyMap<string, ObjectView>,
): Violation | undefined {
  const { end, revision, output } = view;
  const last = output.kvs.at(-1);
  if (last === undefined || end === undefined || output.count === undefined) return undefined;
  if (view.isSorted || view.isFiltered) return undefined;
  const next = nextPages.get(pageKeyOf(`${last.key}\0`, end, revision));
  if (next === undefined) return undefined;
  const expected = output.kvs.length + next.output.count;
  if (output.count === expected) return undefined;
  const details = `${output.kvs.length} objects on that page, ${next.output.count} after it`;
  const why = `does not continue the page before it, whose count is ${output.count} (${details})`;
  return violationOf(next, why, view);
}

/** An object that is missing or outdated in a response; too new if there is no missed `change`. */
type Mismatch = { readonly violation: Violation; readonly change?: LedgerChange };

/** Returns the first object of a response that does not match its revision. */
export function findSnapshotMismatch(view: ObjectView, ledger: ObjectLedger): Mismatch | undefined {
  const { revision } = view;
  for (const { key, mod } of view.output.kvs) {
    if (mod <= revision) continue;
    const why = `shows ${key} as of revision ${mod}, which is newer`;
    return { violation: contradicts(`${nameOfView(view)} ${why}`, view.operation) };
  }
  const existing = ledger.existingAt(revision, view.key, view.end);
  return compareWithExpected(view, ledger, existing, (key) => ledger.changes.last(key, revision));
}

/** Finds a change that was known before a read was sent, but that its response misses. */
function findMissedChange(view: ObjectView, ledger: ObjectLedger): Mismatch | undefined {
  const { operation, isNewest } = view;
  if (!isNewest) return undefined;
  const existing = ledger.knownBefore(operation.call, view.key, view.end);
  const changeOf = (key: string) => ledger.changes.lastKnownBefore(key, operation.call);
  const mayDelete = (later: LedgerChange): boolean =>
    later.value === null && (!later.isAcknowledged || later.operation!.call < operation.return);
  const isGone = (change: LedgerChange) => Boolean(ledger.changes.firstAfter(change, mayDelete));
  return compareWithExpected(view, ledger, existing, changeOf, isGone);
}

/** Finds an object that the response omits, or else one that it shows outdated. */
function compareWithExpected(
  view: ObjectView,
  ledger: ObjectLedger,
  existing: readonly string[],
  /** Returns the last change of a key that the response must reflect. */
  changeOf: (key: string) => LedgerChange | undefined,
  /** Whether an object that the response omits may have been deleted after `change`. */
  isGone: (change: LedgerChange) => boolean = () => false,
): Mismatch | undefined {
  const { operation, output } = view;
  const returnedKeys = new Set(output.kvs.map(({ key }) => key));
  for (const key of existing) {
    if (returnedKeys.has(key) || !viewCoversKey(view, key)) continue;
    const change = changeOf(key);
    if (change === undefined || change.value === null || isGone(change)) continue;
    if (ledger.mayBeGone(change, operation.return)) continue;
    const why = `omits ${key}, which was ${describeLedgerChange(change)} and never deleted`;
    return { change, violation: contradicts(`${nameOfView(view)} ${why}`, operation, change) };
  }
  for (const { key, mod } of output.kvs) {
    const change = changeOf(key);
    if (change === undefined || mod >= change.rev || !viewCoversKey(view, key)) continue;
    const why = `shows ${key} as of revision ${mod}, but it was ${describeLedgerChange(change)}`;
    return { change, violation: contradicts(`${nameOfView(view)} ${why}`, operation, change) };
  }
  return undefined;
}
