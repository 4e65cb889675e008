import { KVService, WatchService } from '../../api';
import { FROM_KEY, toWire } from '../../etcd/client';
import { watchCreateRequest } from '../../etcd/client/watchStream';
import { SearchGate } from './searchGate';

it('SearchGate admits history only for one key, or for the last few revisions', () => {
  const gate = new SearchGate();
  const admits = (path: string, request: unknown): boolean => !gate.admit(path, request).refusal;
  const watchFrom = (revision: number): boolean => {
    const value = watchCreateRequest({ key: 'a', end: FROM_KEY, revision });
    return admits(WatchService.watch.path, { requestUnion: { $case: 'createRequest', value } });
  };
  expect([0, 999].map(watchFrom)).toEqual([true, false]);
  gate.answered(KVService.range.path, {}, { header: { revision: 1_000n } });
  expect([0, 953, 952, -1].map(watchFrom)).toEqual([true, true, false, false]);
  const range = (end?: string) => toWire.range('a', { revision: 7, limit: 1, ...(end && { end }) });
  expect(admits(KVService.range.path, range())).toBe(true);
  expect(admits(KVService.range.path, range(FROM_KEY))).toBe(false);
  expect(admits(KVService.put.path, {})).toBe(false);
});
