/**
 * Measures the accuracy of findings by injecting defects into recorded runs of correct stores.
 *
 *   npm run bench -- diagnosis [TRIALS] [SEED]     default 1,000 single defects and as many pairs
 *   npm run bench -- diagnosis losses [TRIALS] [SEED]    stores with many defects or odd habits
 *   npm run bench -- diagnosis record [ETCD]       records runs of that etcd, or of the reference
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

import { faults, makeTarget, profiles, runChaos, workloads } from '../chaos';
import { injections, measureAccuracy, measureLossClaims } from '../properties/diagnosis/accuracy';
import { RECORDINGS_DIRECTORY } from '../properties/diagnosis/recordedRuns';
import { overallVerdict } from '../reports';
import { fail } from './measure';

const MISSES_SHOWN_MAX = 20;

function measure(trials: number, seed: number): void {
  const kindCount = new Set(injections.map(({ kind }) => kind)).size;
  console.log(`${injections.length} defects of ${kindCount} kinds, seed ${seed}`);
  for (const defects of [1, 2]) {
    const { exact, complete, falseLosses, misses } = measureAccuracy(defects, trials, seed);
    for (const miss of misses.slice(0, MISSES_SHOWN_MAX)) console.log(miss);
    console.log(
      `${trials} trials with ${defects === 1 ? 'one defect' : 'two defects'}: ${complete} found ` +
        `every defect, ${exact} also found nothing else, ${falseLosses} falsely reported data loss`,
    );
  }
}

function measureLosses(trials: number, seed: number): void {
  const { claims, injected, reported } = measureLossClaims(trials, seed);
  for (const claim of claims.slice(0, MISSES_SHOWN_MAX)) console.log(claim);
  console.log(
    `${trials} stores that lose nothing, seed ${seed}: ${claims.length} falsely reported data ` +
      `loss; with 3 to 6 defects and no habit, ${reported} of ${injected} defects were reported`,
  );
}

async function record(binary: string | undefined): Promise<void> {
  const store =
    binary === undefined ? ({ kind: 'reference' } as const) : ({ kind: 'etcd', binary } as const);
  for (const name of new Set([...profiles.etcd.workloads, ...profiles.kubernetes.workloads])) {
    const directory = mkdtempSync(join(tmpdir(), 'crucible-record-'));
    const target = await makeTarget({ ...store, runtime: 'process' }, directory, {
      electionMs: 300,
    });
    const load = { seconds: 3, quietMs: 700, holdMs: 200, clients: 4, seed: name, directory };
    const workload = workloads[name]!({});
    const result = await runChaos({ ...load, target, workload, faults: [faults.kill('leader')] });
    if (overallVerdict(result.properties) !== 'ok') throw new Error(`${name} did not pass`);
    const text = readFileSync(join(directory, 'history.jsonl'), 'utf8');
    const portable = text.replace(/"how":"[^"]*"/, `"how":"version ${result.target.version}"`);
    writeFileSync(join(RECORDINGS_DIRECTORY, `${store.kind}-${name}.jsonl.gz`), gzipSync(portable));
    rmSync(directory, { recursive: true });
  }
}

const words = process.argv.slice(2);
const isLosses = words[0] === 'losses';
const [trials = 1_000, seed = 1] = words.slice(isLosses ? 1 : 0).map(Number);
if (words[0] === 'record') void record(words[1]);
else if (trials > 0) (isLosses ? measureLosses : measure)(trials, seed);
else fail('the number of trials must be positive');
