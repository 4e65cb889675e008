import type { History } from '../../history';
import { causesNote, checkHistoryFile } from './judgeHistory';

/** Returns writes with revisions, followed by a read that misses the last one. */
function staleAfter(count: number): History {
  const operations = Array.from({ length: count + 1 }, (_, id) => {
    const common = { id, process: 0, key: 'x', call: 2 * id, return: 2 * id + 1 };
    const write = { f: 'write', input: id, output: id, rev: id + 2 };
    const read = { f: 'read', input: null, output: count - 2, rev: count + 1, mod: count };
    return { ...common, ...(id < count ? write : read), outcome: 'ok' as const };
  });
  return { meta: {}, operations, faults: [] };
}

test('a history too long for root cause analysis still gets its finding, and a note', async () => {
  const request = { file: 'long', history: staleAfter(160_000), needsModel: false, limits: {} };
  const { verdict, decisive } = await checkHistoryFile(request, { now: () => 0 });
  expect([verdict, decisive?.violation?.culprit]).toMatchObject(['fail', { id: 160_000 }]);
  expect(causesNote(request).join()).toContain('--memory-mib 782');
  expect(causesNote({ ...request, history: staleAfter(10) })).toEqual([]);
});
