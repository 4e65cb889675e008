import type { WatchEvent, WatchLog, WatchResponse } from '../../src/history';
import { Replay } from '../etcd/replay';
import { checkEtcdRules } from './rules';
import { missedBy } from './watchExpectations';

const put = (rev: number): WatchEvent => ({ type: 'put', key: 'a', value: `${rev}`, rev });
const events = (...revs: readonly number[]): WatchResponse[] =>
  revs.map((rev) => ({ rev, events: [put(rev)] }));
const progress = (rev: number): WatchResponse => ({ rev, events: [], isProgress: true });
const watchAll = (revision: number, ...responses: readonly WatchResponse[]): WatchLog => {
  return { name: `from ${revision}`, request: { key: '\0', end: '\0', revision }, responses };
};

function failures(...watches: readonly WatchLog[]): readonly string[] {
  const results = checkEtcdRules({ meta: {}, operations: [], faults: [], watches });
  return results.filter(({ verdict }) => verdict === 'fail').map(({ rule }) => rule);
}

describe('the events expected from a watch', () => {
  const full = watchAll(2, ...events(2, 3, 4, 5));

  it('start at the first progress notification if the watch has no start revision', () => {
    const watchFromNow = (...responses: readonly WatchResponse[]): WatchLog => {
      return { name: 'now', request: { key: 'a' }, responses };
    };
    expect(failures(full, watchFromNow(progress(3), ...events(4, 5), progress(5)))).toEqual([]);
    expect(failures(full, watchFromNow(progress(3), progress(3)))).toEqual([]);
    expect(failures(full, watchFromNow(progress(3), progress(5)))).toEqual(['watch-reliable']);
  });

  it('count as delivered when they reach an open watch after it was first checked', () => {
    const replay = new Replay([2, 3].map((rev) => ({ rev, key: 'a', value: `${rev}` })));
    const responses = events(2);
    const open = { name: 'open', request: { key: 'a', revision: 2 }, responses };
    expect(missedBy(open, replay, 3)).toMatchObject([{ rev: 3 }]);
    responses.push(...events(3));
    expect(failures(full, open)).toEqual([]);
    expect(missedBy(open, replay, 3)).toEqual([]);
  });

  it('are not inferred for revisions that no watch on all keys has covered', () => {
    expect(failures(watchAll(2, ...events(2, 3)), watchAll(9, ...events(9, 10)))).toEqual([]);
  });

  it('are inferred by combining several partial watches on all keys', () => {
    const parts = [watchAll(2, ...events(2, 3)), watchAll(4, ...events(4, 5))];
    expect(failures(...parts, { ...watchAll(3, ...events(3, 4, 5)), name: 'other' })).toEqual([]);
    expect(failures(...parts, { ...watchAll(3, ...events(3, 5)), name: 'other' })).toContain(
      'watch-reliable',
    );
  });
});
