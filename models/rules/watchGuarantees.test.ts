/** Checks of watches against acknowledged changes, compactions and the end of the run. */
import type { WatchLog } from '../../src/history';
import { Replay } from '../etcd/replay';
import { deletion, operation, put, response, watch } from './testing';
import { checkWatches } from './watch';
import { checkWatchComplete, checkWatchLive, checkCompactedWatch } from './watchGuarantees';

const replay = new Replay([
  { rev: 2, key: 'a', value: '1' },
  { rev: 3, key: 'b', value: 7 },
  { rev: 4, key: 'a', value: null },
]);

describe('checkWatchComplete', () => {
  const writes = [
    operation('put', [0, 1], { key: 'a', input: { value: '1' }, output: {}, rev: 2 }),
    operation('write', [2, 3], { key: 'b', input: 7, output: 7, rev: 3 }),
    operation('delete', [4, 5], { key: 'a', input: {}, output: { deleted: 1 }, rev: 4 }),
  ];
  const messageOf = (extra: Parameters<typeof operation>[2]) =>
    checkWatchComplete([...writes, operation('put', [6, 7], extra)], replay).violation?.message;

  it('passes when the watch on all keys has every acknowledged change', () => {
    expect(checkWatchComplete(writes, replay)).toMatchObject({ verdict: 'ok', looked: 3 });
    expect(checkWatchComplete([], replay).verdict).toBe('unknown');
    expect(checkWatchComplete(writes, undefined).reason).toContain('no watch saw');
  });

  it('fails when the watch on all keys misses a change or has a different value', () => {
    const missed = { key: 'c', input: { value: '9' }, output: {}, rev: 3 };
    expect(messageOf(missed)).toContain('changed c at revision 3, which the watch does not show');
    const other = { key: 'a', input: { value: '2' }, output: {}, rev: 2 };
    expect(messageOf(other)).toContain('shows with the value "1" instead of "2"');
    const deletedInWatch = { key: 'a', input: { value: '2' }, output: {}, rev: 4 };
    expect(messageOf(deletedInWatch)).toContain('shows as a delete');
  });

  it('ignores changes after the end of the watch, and indeterminate writes', () => {
    expect(messageOf({ key: 'c', input: { value: '9' }, output: {}, rev: 9 })).toBeUndefined();
    expect(messageOf({ key: 'c', input: { value: '9' }, outcome: 'info' })).toBeUndefined();
  });
});

describe('a watch that stays open until the end', () => {
  const allKeys = { key: '\0', end: '\0', revision: 1 };
  const checkLive = (log: WatchLog) => checkWatchLive([log], replay, 4);

  it('passes if it delivered every event', () => {
    const events = [put(2, 'a', '1'), put(3, 'b', '7'), deletion(4, 'a')];
    expect(checkLive(watch(allKeys, response(...events))).verdict).toBe('ok');
    expect(checkLive({ ...watch({ key: 'c' }), created: 1 }).verdict).toBe('ok');
    expect(checkWatchLive([], replay, 4).verdict).toBe('unknown');
  });

  it('fails the check if it misses the last changes, even if it delivered no event at all', () => {
    const { violation } = checkLive(watch(allKeys, response(put(2, 'a', '1'))));
    expect(violation?.message).toContain('never showed the put of b at revision 3 and 1 later');
    expect(violation?.lines?.[0]).toBe('asked for all keys, from revision 1');
    const fromNow = { ...watch({ key: 'a' }), created: 3 };
    expect(checkLive(fromNow).violation?.message).toContain('the delete of a at revision 4');
  });

  it('must deliver all changes since its creation, even those before its first event', () => {
    const log = { ...watch({ key: 'a' }, response(put(6, 'a', '3'))), created: 3 };
    const later = new Replay([
      { rev: 5, key: 'a', value: '2' },
      { rev: 6, key: 'a', value: '3' },
    ]);
    const reliable = checkWatches([log], later).find(({ rule }) => rule === 'watch-reliable');
    expect(reliable?.violation?.message).toContain('the put of a at revision 5 is missing');
  });
});

describe('a watch from a compacted revision', () => {
  const compact = operation('compact', [0, 10], {
    input: { revision: 5 },
    output: {},
    member: 'm',
  });
  const canceled = { rev: 9, events: [], isCanceled: true };
  const at = (ms: number, log: WatchLog) => ({ ...log, member: 'm', call: ms * 1e6 });
  const check = (log: WatchLog, faults: Parameters<typeof checkCompactedWatch>[2] = []) =>
    checkCompactedWatch([log], [compact], faults);

  it('passes if it is canceled with the compact revision', () => {
    const log = at(20, watch({ key: 'a', revision: 3 }, { ...canceled, compacted: 5 }));
    expect(check(log).verdict).toBe('ok');
  });

  it('fails if it is served, or canceled without a compact revision', () => {
    const served = at(20, watch({ key: 'a', revision: 3 }, response(put(3, 'a', '1'))));
    expect(check(served).violation?.message).toContain('from revision 3 was served, although');
    expect(check(at(20, watch({ key: 'a', revision: 3 }, canceled))).verdict).toBe('fail');
    const aborted = { ...at(20, watch({ key: 'a', revision: 3 }, canceled)), cancelCall: 21e6 };
    expect(check(aborted).verdict).toBe('unknown');
    const fault = { fault: 'kill', phase: 'injected' as const, targets: ['m'], time: 15e6 };
    expect(check(served, [fault]).verdict).toBe('unknown');
  });

  it('is not checked if made before the compaction, at its revision or on another member', () => {
    const served = watch({ key: 'a', revision: 3 }, response(put(3, 'a', '1')));
    expect(check(at(5, served)).verdict).toBe('unknown');
    expect(check({ ...at(20, served), member: 'n' }).verdict).toBe('unknown');
    const atCompactRevision = watch({ key: 'a', revision: 5 }, response(put(5, 'a', '1')));
    expect(check(at(20, atCompactRevision)).verdict).toBe('unknown');
  });
});

it('checkWatchComplete expects no delete event for a missing key in a deleted range', () => {
  const input = {
    compare: [],
    success: [{ f: 'delete', key: 'a', value: { end: 'z' } }],
    failure: [],
  };
  const output = { succeeded: true, results: [{ deleted: 1 }] };
  const later = new Replay([
    { rev: 2, key: 'a', value: '1' },
    { rev: 3, key: 'a', value: null },
    { rev: 4, key: 'b', value: '2' },
  ]);
  const txn = operation('txn', [0, 1], { input, output, rev: 3 });
  expect(checkWatchComplete([txn], later).violation).toBeUndefined();
});
