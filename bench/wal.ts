/**
 * Benchmarks the log store on a real disk: appends per second with group commit at 1, 16 and 128 in
 * flight, the speed of reading a log back, and memory use. Run it with
 *
 *   npm run bench -- wal [directory]
 *
 * Every figure is printed with its load. The directory is emptied and removed.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { anonymousMiB } from '../chaos/stage/gauges/memorySampler';
import type { Entry } from '../src/reference/raft/types';
import { collectGarbage } from '../src/base/runtime/collectGarbage';
import { FileDisk } from '../src/reference/storage/fileDisk';
import { LogStore } from '../src/reference/storage/logStore';
import { cpuMs } from './measure';
import { KIB, MIB } from '../src/base/helpers/sizes';

const hardState = { term: 1, vote: 1, commit: 0 };

const ownMiB = (): number => anonymousMiB(process.pid) ?? NaN;

function percentile(sorted: readonly number[], share: number): string {
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))]!.toFixed(3);
}

/** Measures group commit: appends `inFlight` entries, waits for one sync, and repeats. */
function groupCommit(directory: string, inFlight: number, bytes: number, runMs: number) {
  const store = LogStore.open(new FileDisk(), directory);
  store.append({ hard: hardState });
  const data = new Uint8Array(bytes).fill(7);
  const latencies: number[] = [];
  const startUsage = process.cpuUsage();
  const startMs = performance.now();
  let index = store.lastIndex();
  let syncs = 0;
  return new Promise<void>((resolve) => {
    const round = (): void => {
      const roundStartMs = performance.now();
      if (roundStartMs - startMs > runMs) {
        const seconds = (roundStartMs - startMs) / 1000;
        const micros = 1000 * cpuMs(startUsage);
        const appends = latencies.length;
        latencies.sort((a, b) => a - b);
        console.log(
          `${String(inFlight).padStart(4)} in flight, ${bytes} B: ` +
            `${Math.round(appends / seconds)} appends/s, ${Math.round(syncs / seconds)} syncs/s, ` +
            `p50 ${percentile(latencies, 0.5)} ms, p99 ${percentile(latencies, 0.99)} ms, ` +
            `${(micros / appends).toFixed(1)} us CPU/append`,
        );
        store.close();
        return resolve();
      }
      for (let i = 0; i < inFlight; i++) {
        const entry: Entry = { term: 1, index: ++index, type: 'normal', data };
        store.append({ entries: [entry] });
      }
      store.sync((error) => {
        if (error !== undefined) throw error;
        syncs++;
        const latencyMs = performance.now() - roundStartMs;
        for (let i = 0; i < inFlight; i++) latencies.push(latencyMs);
        round();
      });
    };
    round();
  });
}

function syncOf(store: LogStore): Promise<void> {
  return new Promise((resolve, reject) => {
    store.sync((error) => (error === undefined ? resolve() : reject(error)));
  });
}

/** Writes `totalBytes` in equal entries, and prints memory use during and after the writes. */
async function fill(directory: string, entryBytes: number, totalBytes: number): Promise<void> {
  const store = LogStore.open(new FileDisk(), directory);
  store.append({ hard: hardState });
  collectGarbage();
  const beforeMiB = ownMiB();
  const count = Math.floor(totalBytes / entryBytes);
  const startMs = performance.now();
  const startUsage = process.cpuUsage();
  let peakMiB = 0;
  let unsyncedBytes = 0;
  for (let index = 1; index <= count; index++) {
    // Each entry gets its own buffer, as it would from the network.
    const data = new Uint8Array(entryBytes).fill(index);
    store.append({ entries: [{ term: 1, index, type: 'normal', data }] });
    unsyncedBytes += entryBytes;
    if (unsyncedBytes < 4 * MIB && index < count) continue;
    unsyncedBytes = 0;
    await syncOf(store);
    peakMiB = Math.max(peakMiB, ownMiB());
  }
  const seconds = (performance.now() - startMs) / 1000;
  collectGarbage();
  const cachedMiB = (store.cachedBytes / MIB).toFixed(1);
  console.log(
    `${count} entries of ${entryBytes} B written and synced: ` +
      `${Math.round(totalBytes / MIB / seconds)} MiB/s, ${cpuMs(startUsage).toFixed(0)} ms CPU; ` +
      `cache ${cachedMiB} MiB, anonymous memory ${beforeMiB.toFixed(0)} MiB before, ` +
      `at most ${peakMiB.toFixed(0)}, ${ownMiB().toFixed(0)} after`,
  );
  store.close();
}

/** Reopens the log, then reads all of it, as catching up a slow follower would. */
function recover(directory: string): void {
  collectGarbage();
  const beforeMiB = ownMiB();
  const startMs = performance.now();
  const openingCpu = process.cpuUsage();
  const store = LogStore.open(new FileDisk(), directory);
  const openedAtMs = performance.now();
  const openCpuMs = cpuMs(openingCpu).toFixed(0);
  const readingCpu = process.cpuUsage();
  const peak = ownMiB();
  let readBytes = 0;
  for (let index = store.firstIndex(); index <= store.lastIndex();) {
    const entries = store.entries(index, store.lastIndex() + 1, MIB)!;
    for (const entry of entries) readBytes += entry.data.length;
    index += entries.length;
  }
  const endMs = performance.now();
  const mib = store.bytes / MIB;
  console.log(
    `  ${store.lastIndex()} entries, ${mib.toFixed(0)} MiB recovered in ` +
      `${(openedAtMs - startMs).toFixed(0)} ms, ${openCpuMs} ms CPU ` +
      `(${Math.round((mib / (openedAtMs - startMs)) * 1000)} MiB/s), ` +
      `anonymous memory ${beforeMiB.toFixed(0)} -> ${peak.toFixed(0)} MiB; ` +
      `${(readBytes / MIB).toFixed(0)} MiB read in ${(endMs - openedAtMs).toFixed(0)} ms, ` +
      `${cpuMs(readingCpu).toFixed(0)} ms CPU, ` +
      `then ${ownMiB().toFixed(0)} MiB`,
  );
  store.close();
}

async function main(): Promise<void> {
  const root = mkdtempSync(join(process.argv[2] ?? tmpdir(), 'crucible-wal-'));
  try {
    for (const bytes of [128, KIB]) {
      for (const inFlight of [1, 16, 128]) {
        await groupCommit(join(root, `commit-${bytes}-${inFlight}`), inFlight, bytes, 2000);
      }
    }
    for (const entryBytes of [128, KIB, 64 * KIB, MIB]) {
      const directory = join(root, `fill-${entryBytes}`);
      await fill(directory, entryBytes, 256 * MIB);
      recover(directory);
      rmSync(directory, { recursive: true });
    }
    const directory = join(root, 'large');
    await fill(directory, MIB, 5000 * MIB);
    recover(directory);
  } finally {
    rmSync(root, { recursive: true });
  }
}

void main();
