/**
 * Runs `verify` on stores with one planted defect each, which must be the only finding. A store
 * that only lacks a feature must skip the check. The runs are mostly idle, so they run in parallel.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { diagnose, type PropertyResult } from '../../../reports';
import { ProgressLine } from '../../runtime/command/progress';
import { defects, limitedStores } from '../../../chaos/testing/faultyStores/defects';
import { expectedFindings } from '../../../chaos/testing/faultyStores/expectedFindings';
import { FaultyStore } from '../../../chaos/testing/faultyStores/faultyStore';
import type { NamedDefect } from '../../../chaos/testing/faultyStores/namedDefect';
import { runVerify } from './verify';

const CONCURRENCY = 6;
/** The duration of each attempt. On a busy machine, a short run may be inconclusive. */
const attemptSeconds = [2, 6, 15];
let runsDirectory: string;
const results = new Map<string, readonly PropertyResult[]>();
/** Names of the stores for which any attempt wrongly reported data loss. */
const falseLosses: string[] = [];

async function verify(
  { name, members, workload }: Omit<NamedDefect, 'failingChecks'>,
  chaosSeconds: number,
): Promise<readonly PropertyResult[]> {
  const store = await FaultyStore.start(...members);
  try {
    const { report } = await runVerify({
      target: { kind: 'endpoints', urls: store.urls, isOwn: true },
      chaosSeconds,
      simulation: { seconds: 0 },
      requestSeconds: 0,
      workloads: [workload],
      clients: 4,
      seed: 'defects',
      // Each run gets its own folder, because every run rewrites the folder's index page.
      runsDirectory: join(runsDirectory, name),
      invocation: { name: 'verify', operands: [], options: [] },
      progress: new ProgressLine({ isTTY: false, write: () => undefined }),
      signal: new AbortController().signal,
    });
    return report.properties;
  } finally {
    await store.close();
  }
}

function kindsOf(name: string): readonly string[] {
  return diagnose({ properties: results.get(name)! }).map(({ finding }) => finding.kind);
}

function isClean({ verdict }: PropertyResult): boolean {
  return verdict === 'ok' || verdict === 'skipped';
}

/** Runs `verify` for this long, and returns whether it gave the expected result. */
async function attempt(
  spec: NamedDefect | (typeof limitedStores)[number],
  seconds: number,
): Promise<boolean> {
  const expected = 'failingChecks' in spec ? spec.failingChecks : [];
  const properties = await verify(spec, seconds);
  results.set(spec.name, properties);
  const fails = properties.filter(({ verdict }) => verdict === 'fail').map(({ id }) => id);
  if (expected.length === 0) return properties.every(isClean);
  const kinds = kindsOf(spec.name);
  if (kinds.includes('lost') && expectedFindings[spec.name] !== 'lost') falseLosses.push(spec.name);
  return expected.every((id) => fails.includes(id)) && kinds.join() === expectedFindings[spec.name];
}

beforeAll(async () => {
  runsDirectory = mkdtempSync(join(tmpdir(), 'crucible-defects-'));
  const queue = [...defects, ...limitedStores];
  const retries: typeof queue = [];
  const worker = async (): Promise<void> => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      let isDone = false;
      for (const seconds of attemptSeconds) {
        // Retry on errors: a parallel run's checker can block the event loop and cause timeouts.
        isDone = await attempt(next, seconds).catch(() => false);
        if (isDone) break;
      }
      if (!isDone) retries.push(next);
    }
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, worker));
  // Retry the remaining stores one at a time.
  for (const defect of retries) await attempt(defect, attemptSeconds.at(-1)!);
}, 900_000);
afterAll(() => rmSync(runsDirectory, { recursive: true, force: true }));

function verdictsOf(name: string): Readonly<Record<string, string>> {
  return Object.fromEntries(results.get(name)!.map(({ id, verdict }) => [id, verdict]));
}

describe('verify on a store with a planted defect or a missing feature', () => {
  it('reports data loss only if data was lost', () => expect(falseLosses).toEqual([]));

  it.each(defects.map((defect) => [defect.name, defect] as const))(
    'detects a store that: %s',
    (name, defect) => {
      const failedIds = Object.entries(verdictsOf(name)).flatMap(([id, verdict]) =>
        verdict === 'fail' ? [id] : [],
      );
      expect(failedIds).toEqual(expect.arrayContaining([...defect.failingChecks]));
      expect(kindsOf(name)).toEqual([expectedFindings[name]]);
      for (const { counterexample, verdict, reason } of results.get(name)!) {
        if (verdict !== 'fail') continue;
        expect(reason).toBeTruthy();
        expect(counterexample?.title ?? reason).toBeTruthy();
      }
    },
  );

  it.each(limitedStores.map((store) => [store.name, store] as const))(
    'reports no failure for a store that: %s',
    (name, { skipped }) => {
      const properties = results.get(name)!;
      const bad = properties.filter(({ verdict }) => verdict === 'fail' || verdict === 'unknown');
      expect(bad.map(({ id, reason }) => `${id}: ${reason}`)).toEqual([]);
      for (const [id, reason] of Object.entries(skipped)) {
        expect(properties.find((result) => result.id === id)).toMatchObject({
          verdict: 'skipped',
          reason: expect.stringMatching(reason) as string,
        });
      }
    },
  );
});
