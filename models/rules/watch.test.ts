import { prefixEnd, type WatchEvent, type WatchLog, type WatchResponse } from '../../src/history';
import { missingPrevious } from './missingPrevious';
import { Replay, replayOf } from '../etcd/replay';
import { violationsOf } from './rule';
import { checkSerializable } from './serializable';
import { violationMessages, deletion, operation, progress, put, response, watch } from './testing';
import { checkWatches, BEFORE_CREATION } from './watch';

/** The store's changes: a is created, updated and deleted; b and c share one revision. */
const replay = new Replay([
  { rev: 2, key: 'a', value: '1' },
  { rev: 3, key: 'a', value: '2' },
  { rev: 4, key: 'b', value: '3' },
  { rev: 4, key: 'c', value: '4' },
  { rev: 5, key: 'a', value: null },
  { rev: 6, key: 'a', value: '5' },
]);
const events: readonly WatchEvent[] = [
  put(2, 'a', '1'),
  put(3, 'a', '2'),
  put(4, 'b', '3'),
  put(4, 'c', '4'),
  deletion(5, 'a'),
  put(6, 'a', '5'),
];
const allKeys = { key: '\0', end: '\0', revision: 1 };
const check = (log: WatchLog) => violationMessages(checkWatches([log], replay));
const checkAll = (...responses: readonly WatchResponse[]) => check(watch(allKeys, ...responses));

describe('the watch rules on a correct watch', () => {
  it('accept all events in one response or in several, with progress in between', () => {
    expect(checkAll(response(...events))).toEqual({});
    const responses = [response(...events.slice(0, 2)), progress(3), response(...events.slice(2))];
    expect(checkAll(...responses, progress(6), progress(9))).toEqual({});
  });

  it('accept a later start revision, a single key, a prefix and event filters', () => {
    expect(check(watch({ key: 'a', revision: 3 }, response(events[1]!)))).toEqual({});
    const noput = watch({ ...allKeys, filters: ['noput'] }, response(events[4]!), progress(6));
    expect(check(noput)).toEqual({});
    const prefix = watch({ key: 'b', end: prefixEnd('b'), revision: 1 }, response(events[2]!));
    expect(check(prefix)).toEqual({});
  });

  it('accept a revision that is split into responses marked as fragments', () => {
    const first = { ...response(...events.slice(0, 3)), isFragment: true };
    expect(checkAll(first, response(...events.slice(3)))).toEqual({});
  });

  it('accept correct previous values and creation flags', () => {
    const prev = { value: '1', mod: 2, version: 1 };
    const eventsWithPrevKv = [
      { ...events[0]!, isCreate: true },
      { ...events[1]!, isCreate: false, prev },
    ];
    expect(checkAll(response(...eventsWithPrevKv))).toEqual({});
  });

  it('are inconclusive if there are no events, or the needed change history is missing', () => {
    const verdicts = (log: WatchLog, history: Replay | undefined) =>
      new Set(checkWatches([log], history).map(({ verdict }) => verdict));
    expect(verdicts(watch(allKeys), replay)).toEqual(new Set(['unknown']));
    const reasons = checkWatches([watch(allKeys, response(...events))], undefined)
      .filter(({ verdict }) => verdict === 'unknown')
      .map(({ rule }) => rule);
    expect(reasons).toEqual([
      'watch-resumable',
      'watch-is-create',
      'watch-reliable',
      'watch-prev-kv',
    ]);
  });
});

describe('the watch rules on a faulty watch', () => {
  it('watch-filter fails an event for a key or type that was not requested', () => {
    expect(check(watch({ key: 'b', revision: 2 }, response(events[0]!)))).toMatchObject({
      'watch-filter': 'watch w: the put of a at revision 2 was not requested',
    });
    const nodelete = watch({ ...allKeys, filters: ['nodelete'] }, response(events[4]!));
    expect(check(nodelete)).toHaveProperty('watch-filter');
  });

  it('watch-ordered fails events whose revision decreases', () => {
    expect(checkAll(response(events[1]!, events[0]!))).toMatchObject({
      'watch-ordered': 'watch w: the put of a at revision 2 came after one at revision 3',
    });
  });

  it('watch-unique fails an event that is delivered twice', () => {
    expect(checkAll(response(events[0]!), response(...events))).toMatchObject({
      'watch-unique': 'watch w: the put of a at revision 2 came twice',
    });
    const twoKeys = checkWatches([watch(allKeys, response(...events))], replay, {
      expectUniqueRevisions: true,
    });
    expect(violationMessages(twoKeys)).toEqual({
      'watch-unique': 'watch w: revision 4 came twice, the second time with c',
    });
  });

  it('watch-atomic fails a revision that is split over two responses', () => {
    expect(checkAll(response(...events.slice(0, 3)), response(...events.slice(3)))).toEqual({
      'watch-atomic': 'watch w: the events of revision 4 came in two responses',
    });
  });

  it('watch-bookmarkable fails an event or progress older than earlier progress', () => {
    expect(checkAll(progress(3), response(...events))).toMatchObject({
      'watch-bookmarkable':
        'watch w: the put of a at revision 2 came after a progress notification at revision 3',
    });
    expect(checkAll(progress(9), progress(8))).toMatchObject({
      'watch-bookmarkable': 'watch w: progress went back from revision 9 to 8',
    });
    expect(checkAll(response(...events), progress(5))).toHaveProperty('watch-bookmarkable');
  });

  it('watch-resumable fails a watch that skips its first event', () => {
    expect(check(watch({ key: 'a', revision: 2 }, response(events[1]!)))).toMatchObject({
      'watch-resumable':
        'watch w: a watch from revision 2 began with the put of a at revision 3, ' +
        'not with the put of a at revision 2',
    });
  });

  it('watch-is-create fails an update marked as a creation, and the reverse', () => {
    const updateMarkedAsCreate = { ...events[1]!, isCreate: true };
    expect(checkAll(response(events[0]!, updateMarkedAsCreate))).toHaveProperty('watch-is-create');
    expect(checkAll(response({ ...events[0]!, isCreate: false }))).toHaveProperty(
      'watch-is-create',
    );
  });

  it('watch-reliable fails an event that is missing, spurious or has a wrong value', () => {
    const without = (i: number) => events.filter((_, at) => at !== i);
    expect(checkAll(response(...without(4)))).toEqual({
      'watch-reliable':
        'watch w: the delete of a at revision 5 is missing before the put of a at revision 6',
    });
    expect(checkAll(response(...events.slice(0, 3)), progress(6))).toHaveProperty('watch-reliable');
    expect(checkAll(progress(6))).toHaveProperty('watch-reliable');
    expect(checkAll(response(...events, put(7, 'z', '1')))).toHaveProperty('watch-reliable');
    expect(checkAll(response(put(2, 'a', 'x')))).toEqual({
      'watch-reliable': 'watch w: the put of a at revision 2 has the value "x", not "1"',
    });
  });

  it('watch-prev-kv fails a previous value that the key did not have', () => {
    const prev = { value: '2' };
    expect(checkAll(response(events[0]!, { ...events[1]!, prev }))).toEqual({
      'watch-prev-kv':
        'watch w: the put of a at revision 3 has "2" as value of the previous value, which was "1"',
    });
    expect(checkAll(response({ ...events[0]!, prev }))).toHaveProperty('watch-prev-kv');
  });

  it('watch-prev-kv fails a missing previous value, unless the watch was being canceled', () => {
    const late = { ...response(events[0]!, events[1]!), time: 20 };
    const log = watch({ ...allKeys, prevKv: true }, late);
    const verdict = (checked: WatchLog) =>
      violationMessages(checkWatches([checked], replay, { expectPreviousValues: true }));
    expect(verdict(log)['watch-prev-kv']).toContain('has no previous value');
    expect(verdict({ ...log, cancelCall: 30 })).toHaveProperty('watch-prev-kv');
    expect(verdict({ ...log, cancelCall: 10 })).toEqual({});
  });

  it('watch-prev-kv marks a watch on which only the first events lack their previous value', () => {
    const traitsWith = (...later: readonly WatchEvent[]) => {
      const log = watch({ ...allKeys, prevKv: true }, response(events[0]!, events[1]!, ...later));
      const results = checkWatches([log], replay, { expectPreviousValues: true });
      const all = violationsOf(results.find(({ rule }) => rule === 'watch-prev-kv')!);
      return all.find(({ kind }) => kind === missingPrevious)!.traits;
    };
    const update = put(9, 'a', '3');
    expect(traitsWith({ ...update, prev: { value: '2' } })).toEqual([
      'only the first events lack prev_kv',
    ]);
    expect(traitsWith(update)).toEqual([]);
  });

  it.each([
    [[6], [BEFORE_CREATION]],
    [[5], undefined],
    [[6, 5, 6], undefined],
  ])('watch-bookmarkable marks progress at 6, of watches created at %j, with %j', (all, traits) => {
    const log = watch(allKeys, progress(6), response(...events));
    const results = checkWatches(
      all.map((created) => ({ ...log, created })),
      replay,
    );
    const { violation } = results.find(({ rule }) => rule === 'watch-bookmarkable')!;
    expect(violation!.traits).toEqual(traits);
  });

  it('watch-not-future fails an event newer than its response or older than the start', () => {
    expect(checkAll({ rev: 1, events: [events[0]!] })).toHaveProperty('watch-not-future');
    const early = watch({ ...allKeys, revision: 5 }, response(...events.slice(3)));
    expect(check(early)).toHaveProperty('watch-not-future');
  });

  it('watch-compacted fails a wrongly canceled watch, and events of compacted revisions', () => {
    const canceled = { rev: 6, events: [], isCanceled: true, compacted: 4 };
    expect(check(watch({ ...allKeys, revision: 3 }, canceled))).toEqual({});
    expect(check(watch({ ...allKeys, revision: 4 }, canceled))).toHaveProperty('watch-compacted');
    const after = watch({ ...allKeys, revision: 3 }, canceled, response(...events.slice(1)));
    expect(check(after)).toHaveProperty('watch-compacted');
  });
});

describe("the replay of a store's change history", () => {
  it('is built from the longest watch on all keys, and reports inconsistent events', () => {
    const short = watch(allKeys, response(events[0]!));
    const long = watch(allKeys, response(...events));
    expect(replayOf(undefined, [short, long])?.revision).toBe(6);
    expect(replayOf(undefined, [watch({ key: 'a', revision: 1 }, response())])).toBeUndefined();
    const problem = (...list: readonly WatchEvent[]) =>
      replayOf(undefined, [watch(allKeys, response(...list))])?.problem;
    expect(problem(...events)).toBeUndefined();
    expect(problem(deletion(2, 'a'))).toContain('deletes the missing a at revision 2');
    expect(problem(events[1]!, events[0]!)).toContain('goes back from revision 3 to 2');
    expect(problem(events[0]!, events[0]!)).toContain('a twice at revision 2');
  });

  it('returns the state of a key at each revision', () => {
    expect(replay.at('a', 1)).toBeUndefined();
    expect(replay.at('a', 4)).toMatchObject({ value: '2', mod: 3, create: 2, version: 2 });
    expect(replay.at('a', 5)).toBeUndefined();
    expect(replay.at('a', 6)).toMatchObject({ create: 6, version: 1 });
    expect(replay.range('\0', '\0', 4).map(({ key }) => key)).toEqual(['a', 'b', 'c']);
  });
});

describe('checkSerializable', () => {
  const kvs = [
    { key: 'a', value: '2', mod: 3, create: 2, version: 2 },
    { key: 'b', value: '3', mod: 4, create: 4, version: 1 },
  ];
  const read = (output: unknown, input: object, rev = 6) =>
    checkSerializable([operation('range', [0, 1], { key: 'a', input, output, rev })], replay);

  it('passes reads that return what the store held at their revision', () => {
    expect(read({ kvs, count: 3 }, { end: '\0', revision: 4, limit: 2 }).verdict).toBe('ok');
    expect(read({ kvs: [], count: 0 }, { revision: 5 }).verdict).toBe('ok');
    expect(read({ kvs: kvs.slice(0, 1), count: 1 }, { serializable: true }, 3).verdict).toBe('ok');
  });

  it('fails a read with a wrong value, key or count, or from a future revision', () => {
    const message = (output: unknown, input: object, rev?: number) =>
      read(output, input, rev).violation?.message;
    const old = [{ ...kvs[0]!, value: '1' }];
    expect(message({ kvs: old, count: 1 }, { revision: 3 })).toContain('"1", not "2"');
    expect(message({ kvs: [], count: 1 }, { revision: 3 })).toContain('omitted the key a');
    expect(message({ kvs: [], count: 0 }, { revision: 3 })).toContain('omitted the key a');
    expect(message({ count: 0 }, { revision: 3, countOnly: true })).toContain('counted 0 keys');
    expect(message({ kvs: [], count: 0 }, { revision: 9 })).toContain('the store was at 6');
  });

  it('checks a read of the latest state at its header revision', () => {
    expect(read({ kvs: kvs.slice(0, 1), count: 1 }, {}, 3).verdict).toBe('ok');
    expect(read({ kvs: kvs.slice(0, 1), count: 1 }, {}, 5).verdict).toBe('fail');
  });

  it('is inconclusive when no read succeeded', () => {
    const none = [operation('range', [0, 1], { outcome: 'fail', error: 'no' })];
    expect(checkSerializable(none, replay).verdict).toBe('unknown');
  });
});
