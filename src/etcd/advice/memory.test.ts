import { entriesInMemory, logWindow } from './logWindow';
import { memoryOf } from './memory';
import { scrapeOf } from './scrape';

describe('the in-memory Raft log', () => {
  it('is compacted at --snapshot-count before etcd 3.6, and every 100 entries since', () => {
    expect(logWindow({ version: '3.4.23' })).toMatchObject({ mostEntries: 105_001 });
    expect(logWindow({ version: '3.5.0', snapshotCount: 5_000 }).mostEntries).toBe(10_001);
    expect(logWindow({ version: '3.6.1' })).toMatchObject({ mostEntries: 5_101 });
    expect(logWindow({ version: '3.10.0' }).mostEntries).toBe(5_101);
  });

  it('matches etcd 3.4, which keeps 5,000 entries after the snapshot at index 100,001', () => {
    const window = logWindow({ version: '3.4.23' });
    expect(entriesInMemory(window, 60_000)).toBe(60_000);
    expect(entriesInMemory(window, 100_000)).toBe(100_000);
    expect(entriesInMemory(window, 100_001)).toBe(5_000);
    expect(entriesInMemory(window, 150_001)).toBe(55_000);
  });
});

/** Metrics of a member with a log of 900 MiB, written at 60 MB a second. */
const metricsAt = (seconds: number): string => `
etcd_server_version{server_version="3.5.36"} 1
go_info{version="go1.23.11"} 1
etcd_server_proposals_applied_total ${600 + 40 * seconds}
etcd_disk_wal_write_bytes_total ${9e8 + 6e7 * seconds}
etcd_debugging_mvcc_keys_total 1000
etcd_debugging_mvcc_watcher_total 10000
etcd_debugging_mvcc_watch_stream_total 10
go_memstats_heap_alloc_bytes 1.5e+09
go_memstats_next_gc_bytes 1.8e+09
go_memstats_last_gc_time_seconds 1.8e+09
go_memstats_sys_bytes 2.1e+09
go_memstats_heap_released_bytes 1e+08
process_resident_memory_bytes 2.2e+09
`;

it("memoryOf estimates the Raft log's size, including entries written since the last GC", () => {
  const first = scrapeOf(metricsAt(0), 0, 1.8e9 - 9);
  const { parts, entryBytes } = memoryOf(first, scrapeOf(metricsAt(10), 10_000, 1.8e9 + 1), {});
  expect(entryBytes).toBe(1.5e6);
  // 900 MB were live at the last GC and 60 MB were added since; 9 MB of that are not the log.
  expect(parts!.log.bytes / 1e6).toBeCloseTo(951, 0);
  expect(parts!.log.leastBytes).toBeLessThan(parts!.log.bytes);
});

it.each([
  [true, 1.5e6],
  [false, undefined],
])('memoryOf trusts four entries only if they rewrite a large value: %s', (isRewriting, bytes) => {
  const [first, last] = [scrapeOf(metricsAt(0), 0), scrapeOf(metricsAt(0.1), 15_000)];
  expect(memoryOf(first, last, { isRewriting }).entryBytes).toBe(bytes);
});

it('memoryOf gives no breakdown if the store has no heap metrics', () => {
  const text = 'etcd_server_proposals_applied_total 5\nprocess_resident_memory_bytes 1e6';
  const memory = memoryOf(scrapeOf(text, 0), scrapeOf(text, 1_000), {});
  expect(memory).toMatchObject({ parts: undefined, entryBytes: undefined, residentBytes: 1e6 });
});
