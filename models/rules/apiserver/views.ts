/** Checks that gets, lists and informer caches are fresh and match their resourceVersion. */

import { firstResult } from '../../../src/base/helpers/lists';
import type { Operation } from '../../../src/history';
import { defineRule, ruleResult, type Rule, type RuleResult, type Violation } from '../rule';
import type { ObjectChange, KnownObjects } from './objects';
import type { ApiObject, ApiView } from './operations';
import {
  apiViolation,
  informersMissed,
  describeApiResponse,
  describeObjectChange,
} from './messages';

const freshnessRule = defineRule({
  id: 'apiserver-lists',
  title: 'Every get and list, on any API server, reflects all earlier acknowledged changes',
  kind: 'apiLists',
  category: 'reads',
  failureTitle: 'An API server did not return an acknowledged change',
  effect: 'kubectl and controllers miss an object that was just created, or get an old one.',
});
const snapshotRule = defineRule({
  id: 'apiserver-pages',
  title: 'A list, even if paginated, contains each object once, as of its resourceVersion',
  kind: 'apiPages',
  category: 'reads',
  failureTitle: 'A list from an API server did not match its resourceVersion',
  effect: 'An informer that starts with such a list misses changes, or gets them twice.',
});
const informersRule = defineRule({
  id: 'apiserver-informers',
  title: 'Informer caches converge to the stored objects',
  ...informersMissed,
});

export function checkViews(known: KnownObjects): readonly RuleResult[] {
  const named = (pattern: RegExp): readonly Operation[] =>
    known.succeeded.filter(({ f }) => pattern.test(f));
  const resultOf = (
    rule: Rule,
    views: readonly Operation[],
    check: (view: Operation) => Violation | undefined,
    emptyReason: string,
  ): RuleResult => {
    const checkedCount = known.acknowledged.length === 0 ? 0 : views.length;
    return ruleResult(rule, checkedCount, firstResult(views, check), emptyReason);
  };
  const consistentReads = named(/^(?:getObject|listObjects)$/).filter(
    ({ input }) => (input as { mayBeOld?: boolean } | undefined)?.mayBeOld !== true,
  );
  const noList = 'no write or no list succeeded';
  return [
    resultOf(freshnessRule, consistentReads, (view) => findStaleObject(view, known), noList),
    resultOf(snapshotRule, named(/^listObjects$/), (view) => findWrongObject(view, known), noList),
    resultOf(
      informersRule,
      named(/^informerCache$/),
      (view) => findWrongObject(view, known) ?? findStaleObject(view, known),
      'no informer was running at the end',
    ),
  ];
}

function objectsOf(view: Operation): ReadonlyMap<string, ApiObject> {
  return new Map((view.output as ApiView).objects.map((object) => [object.name, object]));
}

function describeView(view: Operation, name: string, actual: ApiObject | undefined): string {
  const { version } = view.output as ApiView;
  const at = version === undefined ? '' : ` with resourceVersion ${version}`;
  const object = `ConfigMap ${name}`;
  const has = actual ? `has ${object} as of ${actual.version}` : `is missing ${object}`;
  return `${describeApiResponse(view)}${at} ${has}`;
}

/** Describes the store response from which the API server must have built this get or list. */
function describeStoreRequest(view: Operation, missed: ObjectChange): string {
  const { version } = view.output as ApiView;
  if (version === undefined) return `range ${missed.key} -> without that change`;
  const watchRequest = `watch of all ConfigMaps -> at revision ${version} without that change`;
  if (view.f === 'informerCache') return watchRequest;
  return version < missed.rev
    ? `range at the newest revision -> ${version} at most`
    : `range of all ConfigMaps, or the ${watchRequest}`;
}

function findStaleObject(view: Operation, known: KnownObjects): Violation | undefined {
  const objects = objectsOf(view);
  return firstResult(view.key === undefined ? known.changes.keys : [view.key], (name) => {
    const expected = known.writes.lastKnownBefore(name, view.call);
    if (expected === undefined) return undefined;
    const actual = objects.get(name);
    const isRight = actual
      ? actual.version >= expected.rev
      : expected.value === null || known.mayBeDeleted(expected, view.return);
    if (isRight) return undefined;
    const message = `${describeView(view, name, actual)}, after ${describeObjectChange(expected)}`;
    return apiViolation(message, [expected], view, describeStoreRequest(view, expected));
  });
}

function findWrongObject(view: Operation, known: KnownObjects): Violation | undefined {
  const { version = 0, objects: all } = view.output as ApiView;
  const objects = objectsOf(view);
  const duplicate = all.find((object) => objects.get(object.name) !== object);
  const stray = duplicate ?? all.find((object) => object.version > version);
  if (stray !== undefined) {
    const problem = duplicate ? 'twice' : 'which is newer than the list';
    const listed = `range of all ConfigMaps -> at revision ${version} with that object`;
    const request = duplicate ? listed : `${listed}, or their watch -> progress back to ${version}`;
    return apiViolation(`${describeView(view, stray.name, stray)}, ${problem}`, [], view, request);
  }
  return firstResult(known.changes.keys, (name) => {
    const expected = known.changes.last(name, version);
    if (expected === undefined) return undefined;
    const actual = objects.get(name);
    const isRight = actual
      ? actual.version === expected.rev && actual.value === expected.value
      : expected.value === null || known.mayBeDeleted(expected, view.return, version);
    if (isRight) return undefined;
    const other = actual?.version === expected.rev ? ' with different data than' : ', despite';
    const message = `${describeView(view, name, actual)}${other} ${describeObjectChange(expected)}`;
    return apiViolation(message, [expected], view, describeStoreRequest(view, expected));
  });
}
