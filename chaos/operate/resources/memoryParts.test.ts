import { scrapeOf, type Scrape } from '../../../src/etcd/advice';
import { describeParts, memoryPartsOf, type PartSizes } from './memoryParts';
import { MIB } from '../../../src/base/helpers/sizes';

/** Builds the metrics of a member with `liveMiB` of live heap, all of it from written values. */
function scrape(atMs: number, liveMiB: number): Scrape {
  const bytes = liveMiB * MIB;
  const lines = {
    etcd_server_proposals_applied_total: liveMiB,
    go_memstats_next_gc_bytes: 2 * bytes,
    go_memstats_heap_alloc_bytes: bytes,
    process_resident_memory_bytes: bytes + 10 * MIB,
    etcd_debugging_mvcc_total_put_size_in_bytes: bytes,
    go_memstats_sys_bytes: bytes,
  };
  const text = Object.entries(lines).map(([name, value]) => `${name} ${value}`);
  return scrapeOf(['etcd_server_version{server_version="3.5.36"} 1', ...text].join('\n'), atMs);
}

it('describeParts names the memory component that grew, with its size in both stores', () => {
  const [small, large] = [204, 404].map((mib) =>
    memoryPartsOf([scrape(0, 4)], [scrape(9_000, mib)]),
  );
  expect(describeParts([[small, large]])).toBe(
    'memory at the end of a round: Raft log 200 MiB and 400 MiB, other 14 MiB and 14 MiB',
  );
});

it('memoryPartsOf gives no memory breakdown for a store without the required metrics', () => {
  const unrelatedScrape = scrapeOf('requests 1', 0);
  const parts = memoryPartsOf([unrelatedScrape], [unrelatedScrape]);
  expect(parts).toBeUndefined();
  expect(memoryPartsOf(undefined, [unrelatedScrape])).toBeUndefined();
  expect(describeParts([[parts, {} as PartSizes]])).toBeUndefined();
});
