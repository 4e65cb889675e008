/** One passing and one failing history for each rule about API server clients. */
import type { Operation } from '../../../src/history';
import { judgeRules } from '../../judge/selection';
import { violationMessages, operation } from '../testing';
import { checkApiServer } from '.';
import type { ApiEvent, ApiObject } from './operations';

type Fields = Partial<Operation>;

/** Builds an operation that starts at `at` and takes a millisecond. */
const request = (f: string, at: number, fields: Fields): Operation =>
  operation(f, [at, at + 1], { member: 'a1', ...fields });
const a = (version: number, value = `v${version}`): ApiObject => ({ name: 'a', version, value });
const write = (at: number, from: number | undefined, version: number, extra: Fields = {}) =>
  request(from === undefined ? 'createObject' : 'updateObject', at, {
    key: 'a',
    input: { from, value: `v${version}` },
    output: { version },
    ...extra,
  });
const remove = (at: number, from: number, extra: Fields = {}) =>
  request('deleteObject', at, { key: 'a', input: { from }, output: {}, ...extra });
const list = (at: number, version: number, objects: readonly ApiObject[], extra: Fields = {}) =>
  request('listObjects', at, { member: 'a2', input: {}, output: { version, objects }, ...extra });
const get = (at: number, ...objects: readonly ApiObject[]) =>
  request('getObject', at, { key: 'a', output: { objects } });
const cache = (version: number, ...objects: readonly ApiObject[]) =>
  request('informerCache', 90, { output: { version, objects } });
const event = (type: ApiEvent['type'], version: number): ApiEvent => ({ type, ...a(version) });
const watch = (from: number, ...events: readonly ApiEvent[]) =>
  request('watchObjects', 50, { input: { from }, output: { events } });
const expired = (at: number) =>
  request('watchObjects', at, { input: { from: 10 }, output: { events: [], expired: '410 old' } });
const calmEnds = (elections: number) => request('calmEnds', 60, { output: { elections } });

const indeterminate: Fields = { outcome: 'info', output: undefined };
const rejected: Fields = { outcome: 'fail', output: undefined };
const UNSUPPORTED = '500 rpc error: etcdserver: unsupported operations in txn request';
const failing = (at: number, response: string) =>
  write(at, 12, 14, { ...indeterminate, error: `unavailable: ${response}` });
const rejectedEarly = [failing(50, UNSUPPORTED), get(55, a(12)), calmEnds(0)];
const setup = [write(0, undefined, 10), write(10, 10, 12)];
const [added, modified] = [event('ADDED', 10), event('MODIFIED', 12)];

type Pair = readonly [
  rule: string,
  about: string,
  good: Operation[],
  bad: Operation[],
  says: string,
];

const pairs: readonly Pair[] = [
  [
    'lists',
    'an acknowledged update',
    [list(10, 10, [a(10)])],
    [list(20, 10, [a(10)])],
    'a list at a2 with resourceVersion 10 has ConfigMap a as of 10, after the update',
  ],
  [
    'lists',
    'a list that may be stale',
    [list(20, 9, [], { input: { mayBeOld: true } })],
    [list(20, 9, [])],
    'is missing ConfigMap a',
  ],
  [
    'lists',
    'a deletion',
    [remove(20, 12), get(30)],
    [remove(20, 12), get(30, a(12))],
    'after the deletion',
  ],
  [
    'lists',
    'a deletion without a response',
    [remove(20, 12, indeterminate), get(30)],
    [remove(20, 12, rejected), get(30)],
    'a get of a at a1 is missing',
  ],
  [
    'lists',
    'a deletion of an older state',
    [remove(20, 12, indeterminate), get(30)],
    [remove(20, 10, indeterminate), get(30)],
    'is missing',
  ],
  ['lists', 'a later deletion', [get(30), remove(30, 12)], [get(30), remove(40, 12)], 'is missing'],
  [
    'pages',
    'a change up to the list version',
    [list(10, 11, [a(10)])],
    [list(10, 12, [a(10)])],
    'despite the update',
  ],
  [
    'pages',
    'a change after the list version',
    [list(10, 12, [a(12)])],
    [list(10, 11, [a(12)])],
    'newer than the list',
  ],
  [
    'pages',
    'an object on two pages',
    [list(20, 12, [a(12)])],
    [list(20, 12, [a(12), a(12)])],
    'twice',
  ],
  ['pages', 'data', [list(20, 12, [a(12)])], [list(20, 12, [a(12, 'other')])], 'different data'],
  [
    'pages',
    'a deletion after the list version',
    [remove(10, 12), list(10, 13, [])],
    [remove(10, 12), list(10, 12, [])],
    'is missing',
  ],
  [
    'informers',
    'the last change',
    [cache(12, a(12))],
    [cache(10, a(10))],
    'the cache of informer 0',
  ],
  [
    'informers',
    'a deletion',
    [remove(20, 12), cache(14)],
    [remove(20, 12), cache(14, a(12))],
    'after the deletion',
  ],
  [
    'conflicts',
    'two updates',
    [write(20, 10, 13, rejected)],
    [write(20, 10, 13)],
    'should have failed with Conflict',
  ],
  [
    'conflicts',
    'two deletions',
    [remove(20, 12), remove(21, 12, indeterminate)],
    [remove(20, 12), remove(21, 12)],
    'should have failed with Conflict or NotFound',
  ],
  [
    'conflicts',
    'two creations',
    [remove(20, 12, indeterminate), write(30, undefined, 15)],
    [write(30, undefined, 15)],
    'should have failed with AlreadyExists',
  ],
  [
    'events',
    'a gap',
    [watch(10, modified)],
    [watch(9, modified)],
    'from resourceVersion 9 to 12 without the creation',
  ],
  [
    'events',
    'a bookmark',
    [watch(10, event('BOOKMARK', 11))],
    [watch(10, event('BOOKMARK', 12))],
    'without the update',
  ],
  [
    'events',
    'a duplicate event',
    [watch(9, added, modified)],
    [watch(9, added, added)],
    'after reaching 10',
  ],
  ['events', 'a listed event', [watch(9, added)], [watch(10, added)], 'ADDED of ConfigMap a'],
  [
    'relists',
    'a fault',
    [calmEnds(0), expired(70)],
    [expired(50), calmEnds(0)],
    '410 Gone before any fault',
  ],
  ['relists', 'an election', [expired(50), calmEnds(1)], [expired(50), calmEnds(0)], '410 old'],
  [
    'errors',
    'a fault',
    [failing(50, UNSUPPORTED), calmEnds(0)],
    rejectedEarly,
    'a1 failed to update a before any fault: 500 rpc error',
  ],
  [
    'errors',
    'a busy store',
    [
      failing(50, '500 etcdserver: request timed out'),
      failing(52, '429 slow down'),
      get(55, a(12)),
      calmEnds(0),
    ],
    rejectedEarly,
    'unsupported operations',
  ],
];

const check = (extra: readonly Operation[]) => checkApiServer({ operations: [...setup, ...extra] });

it.each(pairs)('the apiserver-%s check accounts for %s', (rule, _, good, bad, message) => {
  expect(violationMessages(check(good))).toEqual({});
  expect(violationMessages(check(bad))).toEqual({
    [`apiserver-${rule}`]: expect.stringContaining(message) as string,
  });
});

it('an API server violation lists the underlying requests to the store', () => {
  const stale = list(20, 10, [a(10)]);
  const meta = { judge: { rules: ['apiserver'] } };
  const [result] = judgeRules({ meta, operations: [...setup, stale], faults: [] });
  expect(result!.violation).toMatchObject({
    operations: [setup[1], stale],
    lines: [
      'store: txn if mod(a) = 10 then put a -> succeeded at revision 12',
      'store: range at the newest revision -> 10 at most',
    ],
  });
});

it('no API server check passes if no write was acknowledged', () => {
  const operations = [write(0, undefined, 10, indeterminate), list(10, 5, []), cache(5)];
  expect(checkApiServer({ operations }).map(({ verdict }) => verdict)).not.toContain('ok');
});
