/**
 * Measures the members' anonymous memory under writes of several entry sizes, for the reference and
 * for etcd with the same client. Both are compacted every 64 MiB, so the result shows the log and
 * the process rather than a growing state.
 *
 *   npm run bench -- memory [--cases LIST] [--targets LIST] [--bytes N] [--etcd-bytes N]
 *                           [--members N] [--node-flags FLAGS] [--directory DIR]
 *
 * Prints one JSON line per case and target. `anonMaxBytes` is the peak over all members. `slope` is
 * bytes of memory per byte written for the steepest member, estimated by `models/memory` and
 * printed with its confidence interval.
 */
import { randomBytes } from 'node:crypto';
import { parseArgs } from 'node:util';
import { judgeMemory, median, formatMib, type MemorySample } from '../models/memory';
import { fail, loadAverages, rounded, printJson } from './measure';
import { expectOk, inParallel, MeasuredStore } from './memory/store';
import { KIB, MIB } from '../src/base/helpers/sizes';

/** The store is compacted at this interval, down to `REVISIONS_KEPT` revisions. */
const COMPACT_EVERY_BYTES = 64 * MIB;
const REVISIONS_KEPT = 10;
/** Minimum number of memory samples that the check needs. Long runs sample every 16 MiB. */
const SAMPLES_MIN = 64;
const SAMPLE_EVERY_BYTES = 16 * MIB;

/** A load that overwrites `keys` keys in turn, with `concurrency` requests in flight. */
interface MemoryCase {
  readonly valueBytes: number;
  readonly keys: number;
  readonly concurrency: number;
  /** MiB written to the reference by default. etcd gets less: it keeps the entries in memory. */
  readonly reference: number;
  readonly etcd: number;
}

const memoryCases: Readonly<Record<string, MemoryCase>> = {
  'overwrite-1MiB': { valueBytes: MIB, keys: 1, concurrency: 4, reference: 5600, etcd: 700 },
  'entries-1KiB': { valueBytes: KIB, keys: 64, concurrency: 128, reference: 1280, etcd: 320 },
  'entries-64KiB': { valueBytes: 64 * KIB, keys: 64, concurrency: 16, reference: 1280, etcd: 700 },
  'entries-1MiB': { valueBytes: MIB, keys: 64, concurrency: 4, reference: 1280, etcd: 700 },
};

const { values: flags } = parseArgs({
  options: {
    cases: { type: 'string', default: Object.keys(memoryCases).join(',') },
    targets: { type: 'string', default: 'etcd,reference' },
    /** Bytes written per case, to the reference and to etcd. Defaults are in `memoryCases`. */
    bytes: { type: 'string' },
    'etcd-bytes': { type: 'string' },
    members: { type: 'string', default: '3' },
    'node-flags': { type: 'string', default: '' },
    directory: { type: 'string' },
  },
});

/** Samples every member after each `everyBytes` written, and tracks the overall peak. */
class Sampler {
  readonly members: MemorySample[][];
  peakBytes = 0;
  private nextSampleBytes = 0;
  private readonly timer: NodeJS.Timeout;

  constructor(
    private readonly store: MeasuredStore,
    private readonly writtenBytes: () => number,
    private readonly everyBytes: number,
  ) {
    this.members = store.anonBytes().map(() => []);
    // Poll often, to catch memory peaks that fall between two recorded samples.
    this.timer = setInterval(() => this.sample(), 50);
  }

  sample(): void {
    const anonByMember = this.store.anonBytes();
    this.peakBytes = Math.max(this.peakBytes, ...anonByMember);
    const writtenBytes = this.writtenBytes();
    if (writtenBytes < this.nextSampleBytes) return;
    this.nextSampleBytes = writtenBytes + this.everyBytes;
    anonByMember.forEach((anonBytes, i) => this.members[i]?.push({ writtenBytes, anonBytes }));
  }

  stop(): void {
    clearInterval(this.timer);
  }
}

async function write(store: MeasuredStore, load: MemoryCase, bytes: number): Promise<Sampler> {
  const { client, leaderEndpoint } = store;
  const value = randomBytes(load.valueBytes).toString('ascii');
  let writtenBytes = 0;
  let compactedAtBytes = 0;
  const everyBytes = Math.min(SAMPLE_EVERY_BYTES, bytes / SAMPLES_MIN);
  const sampler = new Sampler(store, () => writtenBytes, everyBytes);
  try {
    await inParallel(Math.ceil(bytes / load.valueBytes), load.concurrency, async (index) => {
      const put = { key: `key-${index % load.keys}`, value };
      const { revision } = await expectOk(client.put(put, { endpoint: leaderEndpoint }));
      writtenBytes += load.valueBytes;
      if (writtenBytes - compactedAtBytes < COMPACT_EVERY_BYTES) return;
      compactedAtBytes = writtenBytes;
      const request = { revision: Math.max(1, revision - REVISIONS_KEPT) };
      await expectOk(client.compact(request, { endpoint: leaderEndpoint }));
    });
    sampler.sample();
    store.assertUp();
  } finally {
    sampler.stop();
  }
  return sampler;
}

async function measure(name: string, target: 'reference' | 'etcd'): Promise<void> {
  const memoryCase = memoryCases[name]!;
  const requestedBytes = target === 'etcd' ? flags['etcd-bytes'] : flags.bytes;
  const bytes = requestedBytes === undefined ? memoryCase[target] * MIB : Number(requestedBytes);
  await using store = await MeasuredStore.start({
    target,
    memberCount: Number(flags.members),
    nodeFlags: flags['node-flags'].split(' ').filter((flag) => flag !== ''),
    directory: flags.directory,
  });
  const startBytes = store.anonBytes();
  const startMs = performance.now();
  const sampler = await write(store, memoryCase, bytes);
  const seconds = (performance.now() - startMs) / 1000;
  // Exclude the warm-up: 256 MiB, or a quarter of a short run. A verdict needs 1.25 GiB written.
  const results = sampler.members.map((samples) =>
    judgeMemory(samples, { warmUpBytes: Math.min(256 * MIB, bytes / 4), samplesMin: 16 }),
  );
  const slopes = results.flatMap(({ estimate }) => (estimate === undefined ? [] : [estimate]));
  const steepest = slopes.sort((a, b) => b.slope - a.slope)[0];
  const lateMedians = sampler.members.map((samples) =>
    median(samples.slice(samples.length >> 1).map(({ anonBytes }) => anonBytes)),
  );
  printJson({
    case: name,
    target,
    entryBytes: memoryCase.valueBytes,
    writtenBytes: Math.round(bytes),
    anonStartBytes: Math.max(...startBytes),
    anonMaxBytes: sampler.peakBytes,
    anonMedianBytes: Math.max(...lateMedians),
    anonMax: formatMib(sampler.peakBytes),
    slope: steepest && rounded(steepest.slope, 3),
    slopeLow: steepest && rounded(steepest.low, 3),
    slopeHigh: steepest && rounded(steepest.high, 3),
    growth: results.map(({ growth }) => growth),
    mibPerSecond: rounded(bytes / MIB / seconds, 3),
    loadAverages: loadAverages(),
  });
}

async function main(): Promise<void> {
  const cases = flags.cases.split(',');
  const unknownCase = cases.find((name) => !(name in memoryCases));
  if (unknownCase !== undefined) {
    throw new Error(`unknown case ${unknownCase}; use ${Object.keys(memoryCases).join(', ')}`);
  }
  for (const name of cases) {
    for (const target of flags.targets.split(',')) {
      if (target !== 'etcd' && target !== 'reference') {
        throw new Error(`unknown target ${target}; use etcd, reference`);
      }
      await measure(name, target);
    }
  }
}

main().catch(fail);
