/** Passing and failing histories for each Kubernetes rule, modeled on real failures. */
import type { WatchEvent, WatchLog } from '../../../src/history';
import { findRollbacks } from '../causes/rollbacks';
import { operation, progress, response, watch } from '../testing';
import {
  watchPods as watchFrom,
  kubernetesViolations,
  podKv,
  list,
  pod,
  guardFailed,
  removePod,
  write,
} from './testing';
import { ruleInputOf } from '../subject';

const created = write([0, 1], 'a', 0, 'a1', { rev: 2 });
const updated = write([2, 3], 'a', 2, 'a2', { rev: 3 });
const other = write([4, 5], 'b', 0, 'b1', { rev: 4 });
const removed = removePod([6, 7], 'a', 3, { rev: 5 });
const writes = [created, updated, other, removed];

const previous = (mod: number, value: string) => ({ prev: { mod, value } });
const added = (name: string, rev: number, value: string): WatchEvent => {
  return { type: 'put', key: pod(name), rev, value, isCreate: true };
};
const changed: WatchEvent = {
  type: 'put',
  key: pod('a'),
  rev: 3,
  value: 'a2',
  isCreate: false,
  ...previous(2, 'a1'),
};
const deleted: WatchEvent = { type: 'delete', key: pod('a'), rev: 5, ...previous(3, 'a2') };

const completeWatch = watchFrom(
  2,
  response(added('a', 2, 'a1')),
  response(changed),
  response(added('b', 4, 'b1')),
  response(deleted),
);

describe('the Kubernetes rules on a correct store', () => {
  it('accept a sequence of conditional writes, lists and watches', () => {
    const lists = [
      list([10, 11], { rev: 5, kvs: [podKv('b', 4, 'b1')] }),
      list([12, 13], { rev: 5, revision: 4, kvs: [podKv('a', 3, 'a2'), podKv('b', 4, 'b1')] }),
      write([14, 15], 'a', 3, 'a3', { rev: 5, ...guardFailed() }),
      removePod([16, 17], 'b', 2, { rev: 5, ...guardFailed(podKv('b', 4, 'b1')) }),
    ];
    expect(
      kubernetesViolations(
        [...writes, ...lists],
        [completeWatch, watchFrom(5, response(deleted), progress(5))],
      ),
    ).toEqual({});
  });

  it('accept a missing object after an indeterminate delete', () => {
    const indeterminate = removePod([8, 9], 'b', 4, { outcome: 'info' });
    expect(
      kubernetesViolations([...writes, indeterminate, list([10, 11], { rev: 6, kvs: [] })]),
    ).toEqual({});
  });

  it('accept pre-existing objects and gaps between revisions', () => {
    const found = list([0, 1], { rev: 40, kvs: [podKv('old', 7, 'x')] });
    const removal = removePod([2, 3], 'old', 7, { rev: 50 });
    const event: WatchEvent = { type: 'delete', key: pod('old'), rev: 50, ...previous(7, 'x') };
    expect(kubernetesViolations([found, removal], [watchFrom(41, response(event))])).toEqual({});
  });
});

describe('the Kubernetes list-then-watch rule', () => {
  const name = 'kubernetes-list-watch';
  const first = list([3.5, 3.8], { rev: 3, kvs: [podKv('a', 3, 'a2')] });

  it('reports a skipped event together with the list and the write', () => {
    const log = watchFrom(4, response(deleted));
    expect(kubernetesViolations([...writes, first], [log])[name]).toBe(
      'watch w never showed that /registry/pods/b was written at revision 4, after the list at ' +
        'revision 3, and went on to revision 5',
    );
  });

  it('reports a change whose event is missing before a progress notification', () => {
    expect(kubernetesViolations(writes, [watchFrom(4, progress(4))])[name]).toContain(
      'written at revision 4',
    );
  });

  it('reports a change that is in neither the list nor the following watch', () => {
    const late = list([8, 9], { rev: 5, kvs: [podKv('a', 3, 'a2'), podKv('b', 4, 'b1')] });
    const found = kubernetesViolations([...writes, late], [watchFrom(6, progress(6))]);
    expect(found[name]).toContain(
      'begins after a list that does not show that /registry/pods/a was deleted at revision 5',
    );
    expect(found).toHaveProperty('kubernetes-pages');
  });

  it.each([
    ['twice', [response(changed), response(changed)], 'at revision 3 twice'],
    ['out of order', [response(added('b', 4, 'b1')), response(changed)], 'after one at revision 4'],
    ['from before its start', [response(added('a', 2, 'a1'))], 'from revision 3 shows'],
  ])('reports a watch event that is delivered wrongly: %s', (_, responses, message) => {
    expect(kubernetesViolations(writes, [watchFrom(3, ...responses)])[name]).toContain(message);
  });
});

it('the Kubernetes progress rule reports a progress notification that overtakes an event', () => {
  const log = watchFrom(4, progress(4), response(added('b', 4, 'b1')), response(deleted));
  expect(kubernetesViolations(writes, [log])['kubernetes-progress']).toBe(
    'watch w shows the put of /registry/pods/b at revision 4 after progress was notified up to ' +
      'revision 4',
  );
});

it('a progress notification may have the revision of the last event, but no lower one', () => {
  const withProgressAt = (revision: number) =>
    kubernetesViolations(writes, [
      watchFrom(4, response(added('b', 4, 'b1'), deleted), progress(revision)),
    ]);
  expect(withProgressAt(5)).toEqual({});
  expect(withProgressAt(4)).toEqual({
    'kubernetes-progress-order':
      'watch w is notified of progress up to revision 4 after the delete of /registry/pods/a at ' +
      'revision 5',
  });
});

describe('the rule for previous values in events', () => {
  const name = 'kubernetes-events';

  it.each([
    ['no previous value', {}, 'without its previous value'],
    ['an outdated value', previous(2, 'a1'), 'previous value of revision 2, but it was written'],
  ])('reports a delete event with a missing or wrong previous value: %s', (_, prev, message) => {
    const event: WatchEvent = { type: 'delete', key: pod('a'), rev: 5, ...prev };
    expect(kubernetesViolations(writes, [watchFrom(5, response(event))])[name]).toContain(message);
  });

  it('accepts an event without a previous value after a compaction', () => {
    const withoutPrev: WatchEvent = { type: 'delete', key: pod('a'), rev: 5 };
    const log = watchFrom(5, { ...response(withoutPrev), time: 20e6 });
    const compact = operation('compact', [8, 9], { input: { revision: 5 }, rev: 5 });
    expect(kubernetesViolations([...writes, compact], [log])).toEqual({});
  });
});

describe('the Kubernetes pagination rule', () => {
  const name = 'kubernetes-pages';
  const bothPods = [podKv('a', 3, 'a2'), podKv('b', 4, 'b1')];

  it('accepts consistent pages of one list', () => {
    const pages = [
      list([8, 9], { rev: 5, revision: 4, limit: 1, kvs: [bothPods[0]!], count: 2 }),
      list([10, 11], { rev: 5, revision: 4, limit: 1, after: 'a', kvs: [bothPods[1]!], count: 1 }),
    ];
    expect(kubernetesViolations([...writes, ...pages])).toEqual({});
  });

  it.each([
    ['an older state than its revision', { rev: 5, kvs: bothPods }, 'shows /registry/pods/a as of'],
    ['a missing object', { rev: 5, kvs: [] }, 'omits /registry/pods/b, which was written'],
    ['a duplicate object', { rev: 5, kvs: [bothPods[1]!, bothPods[1]!] }, 'twice'],
    ['a count that is too low', { rev: 5, kvs: [bothPods[1]!], count: 0 }, 'counts 0 objects'],
    ['a count that is too high', { rev: 5, kvs: [bothPods[1]!], count: 2 }, 'without a limit'],
    ['an object from the future', { rev: 3, kvs: [bothPods[1]!] }, 'which is newer'],
  ])('reports an inconsistent page of a list: %s', (_, page, message) => {
    expect(kubernetesViolations([...writes, list([8, 9], page)])[name]).toContain(message);
  });

  it('reports consecutive pages with inconsistent counts', () => {
    const pages = [
      list([8, 9], { rev: 5, revision: 4, limit: 1, kvs: [bothPods[0]!], count: 3 }),
      list([10, 11], { rev: 5, revision: 4, limit: 1, after: 'a', kvs: [bothPods[1]!], count: 1 }),
    ];
    expect(kubernetesViolations([...writes, ...pages])[name]).toContain(
      'does not continue the page before it',
    );
  });
});

describe('the Kubernetes revisions rule', () => {
  const name = 'kubernetes-revisions';

  it('reports a decreasing revision, even in an empty response', () => {
    const emptyRange = operation('range', [8, 9], {
      key: '/registry/pods',
      input: { limit: 1 },
      rev: 4,
      output: { kvs: [], count: 0, more: false },
    });
    expect(kubernetesViolations([...writes, emptyRange])[name]).toContain(
      'revision 4 after revision 5',
    );
  });

  it('reports two values of an object at the same revision', () => {
    const wrongList = list([8, 9], { rev: 5, kvs: [podKv('b', 4, 'b2')] });
    expect(kubernetesViolations([...writes, wrongList])[name]).toContain(
      '"b1" in one response and "b2" in another',
    );
  });

  it('reports two writes with the same revision', () => {
    expect(
      kubernetesViolations([created, write([0, 1], 'b', 0, 'b1', { rev: 2 })])[name],
    ).toContain('and so was');
  });

  it('ignores the headers of lease responses and past-revision reads', () => {
    const grant = operation('leaseGrant', [8, 9], {
      rev: 1,
      output: { lease: '7', ttlSeconds: 7 },
    });
    const past = list([10, 11], { rev: 2, revision: 2, kvs: [podKv('a', 2, 'a1')] });
    expect(kubernetesViolations([...writes, grant, past])).toEqual({});
  });
});

describe('the rule for writes that are conditional on a mod revision', () => {
  const name = 'kubernetes-guards';

  it.each([
    ['a repeated update', [write([8, 9], 'a', 2, 'a9', { rev: 6 })], 'with the same guard'],
    ['a repeated deletion', [removePod([8, 9], 'a', 3, { rev: 6 })], 'with the same guard'],
    ['deleting an unknown object', [removePod([8, 9], 'x', 5, { rev: 5 })], 'it never had that'],
    ['an update after a deletion', [write([8, 9], 'a', 4, 'a9', { rev: 6 })], 'it was deleted at'],
    ['creating an existing object', [write([8, 9], 'b', 0, 'b9', { rev: 6 })], 'never deleted'],
    [
      'a failure despite a matching revision',
      [write([8, 9], 'b', 4, 'b9', { rev: 5, ...guardFailed(podKv('b', 4, 'b1')) })],
      'failed although that condition held',
    ],
  ])('reports a write whose condition had the wrong outcome: %s', (_, operations, message) => {
    expect(kubernetesViolations([...writes, ...operations])[name]).toContain(message);
  });

  it.each([
    ['without a failure branch', 3, {}],
    ['without a failure branch', 0, {}],
    [
      'without a failure branch',
      2,
      { [name]: expect.stringContaining('first changed at revision 3') as unknown },
    ],
    ['with the current object', 1, {}],
  ])('checks a conflict %s at revision %i as Kubernetes reads it', (form, rev, expected) => {
    const conflict = write([6, 7], 'a', 2, 'a9', { rev, ...guardFailed(podKv('a', 3, 'a2')) });
    const bare = {
      ...conflict,
      input: { ...(conflict.input as object), failure: [] },
      output: { succeeded: false, results: [] },
    };
    const operations = [created, updated, other, form.startsWith('without') ? bare : conflict];
    expect(kubernetesViolations(operations)).toEqual(expected);
  });
});

describe('the rule for objects with leases', () => {
  const grant = operation('leaseGrant', [0, 1], { output: { lease: '7', ttlSeconds: 2 } });
  const leased = write([2, 3], 'e', 0, 'e1', { rev: 2, lease: '7' });
  const end = (ms: number): WatchLog => {
    const event: WatchEvent = { type: 'delete', key: pod('e'), rev: 3, ...previous(2, 'e1') };
    return watchFrom(3, { ...response(event), time: ms * 1e6 });
  };

  it('accepts an object that is deleted after its TTL', () => {
    const lateList = list([3_000, 3_001], { rev: 3, kvs: [] });
    expect(kubernetesViolations([grant, leased, lateList], [end(2_300)])).toEqual({});
  });

  it('reports an object that is deleted before its TTL', () => {
    expect(kubernetesViolations([grant, leased], [end(1_500)])['kubernetes-leases']).toContain(
      'was gone 1500 ms',
    );
  });

  it('measures the TTL from the new lease after an update replaced the old one', () => {
    const output = { lease: '8', ttlSeconds: 2 };
    const renewed = [
      operation('leaseGrant', [1_000, 1_001], { output }),
      write([1_002, 1_003], 'e', 2, 'e2', { rev: 3, lease: '8' }),
    ];
    const event: WatchEvent = { type: 'delete', key: pod('e'), rev: 4, ...previous(3, 'e2') };
    const endingAt = (ms: number) =>
      kubernetesViolations(
        [grant, leased, ...renewed],
        [watchFrom(4, { ...response(event), time: ms * 1e6 })],
      );
    expect(endingAt(3_100)).toEqual({});
    expect(endingAt(2_100)['kubernetes-leases']).toContain('was gone 1100 ms');
  });

  it('accepts a deletion before the TTL if an indeterminate delete request may explain it', () => {
    const indeterminate = removePod([8, 9], 'e', 2, { outcome: 'info' });
    expect(kubernetesViolations([grant, leased, indeterminate], [end(1_500)])).toEqual({});
  });

  it('reports an object that outlives its TTL, unless the run is against a live cluster', () => {
    const lateList = list([20_000, 20_001], { rev: 2, kvs: [podKv('e', 2, 'e1')] });
    const operations = [grant, leased, lateList];
    expect(kubernetesViolations(operations)['kubernetes-leases']).toContain(
      'with a lease of 2000 ms',
    );
    const meta = { target: { target: 'endpoints' } };
    expect(kubernetesViolations(operations, [], { meta })).toEqual({});
  });
});

describe('the Kubernetes compaction rule', () => {
  const name = 'kubernetes-compaction';
  const key = 'compact_rev_key';
  const round = (at: number, version: number, output: unknown, rev: number) =>
    operation('txn', [at, at + 1], {
      input: {
        compare: [{ key, target: 'version', result: 'equal', value: version }],
        success: [{ f: 'put', key, value: { value: '3' } }],
        failure: [{ f: 'range', key, value: {} }],
      },
      output,
      rev,
    });
  const win = { succeeded: true, results: [{}] };
  const lost = (version: number) => guardFailed({ key, mod: 6, version, value: '3' }).output;
  const compact = operation('compact', [30, 31], { input: { revision: 4 }, rev: 7 });

  it('accepts one winner per compaction round, and old reads that are correct or rejected', () => {
    const rounds = [round(10, 0, win, 6), round(12, 0, lost(1), 6), round(14, 1, win, 7)];
    const error = { ...list([40, 41], { rev: 0, revision: 3, kvs: [] }), outcome: 'fail' as const };
    const valid = list([42, 43], { rev: 7, revision: 3, kvs: [podKv('a', 3, 'a2')] });
    expect(kubernetesViolations([...writes, ...rounds, compact, error, valid])).toEqual({});
  });

  it('reports an update of the compaction key that its watch skipped', () => {
    const rounds = [round(10, 0, win, 6), round(14, 1, win, 7)];
    const withEventsAt = (...revisions: readonly number[]) => {
      const responses = revisions.map((rev) => response({ type: 'put', key, rev, value: '3' }));
      return kubernetesViolations(
        [...writes, ...rounds],
        [watch({ key, revision: 6 }, ...responses)],
      );
    };
    expect([withEventsAt(6), withEventsAt(6, 7)]).toEqual([{}, {}]);
    expect(withEventsAt(7)[name]).toContain('missed the update at revision 6');
  });

  it.each([
    ['two winners of a round', [round(10, 0, win, 6), round(12, 0, win, 7)], 'also succeeded'],
    ['a wrongly failed round', [round(10, 1, lost(1), 6)], 'had that version'],
    ['a decreasing version', [round(10, 2, win, 6), round(12, 1, lost(2), 7)], 'set it to 3'],
    ['a partial old list', [compact, list([40, 41], { rev: 7, revision: 3, kvs: [] })], 'omits'],
  ])('reports a violation of the compaction protocol: %s', (_, operations, message) => {
    expect(kubernetesViolations([...writes, ...operations])[name]).toContain(message);
  });
});

describe('the Kubernetes durability rule', () => {
  const name = 'kubernetes-durable';

  it('does not treat a repeated delete without a new revision as a rollback', () => {
    const output = { succeeded: true, results: [{ deleted: 1 }] };
    const operations = [...writes, removePod([8, 9], 'a', 3, { rev: 5, output })];
    expect(findRollbacks(ruleInputOf({ meta: {}, faults: [], operations }))).toEqual([]);
  });

  it('reports a list that omits an earlier acknowledged write, even at an old revision', () => {
    const stale = list([8, 9], { rev: 3, kvs: [podKv('a', 3, 'a2')] });
    expect(kubernetesViolations([created, updated, other, stale])[name]).toContain(
      'omits /registry/pods/b',
    );
  });

  it('accepts a list without an object whose deletion was concurrent', () => {
    const late = { ...removed, call: 7.5e6, return: 12e6 };
    const listed = list([8, 9], { rev: 5, kvs: [podKv('b', 4, 'b1')] });
    expect(kubernetesViolations([created, updated, other, late, listed])).toEqual({});
  });
});
