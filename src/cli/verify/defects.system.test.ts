/**
 * Runs `verify` on stores with one planted defect each, which must be the only finding. A store
 * that only lacks a feature must skip the check. The runs are mostly idle, so they run in parallel.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runSuite, workloadTests } from '../../../chaos/run/testing/parts';
import { inParallel } from '../../../chaos/stage';
import { describeSearch } from '../../../properties/setup/describeSearch';
import { diagnose, type PropertyResult } from '../../../reports';
import { defects, limitedStores } from '../../../chaos/testing/faultyStores/defects';
import { expectedFindings } from '../../../chaos/testing/faultyStores/expectedFindings';
import { FaultyStore } from '../../../chaos/testing/faultyStores/faultyStore';
import type { NamedDefect } from '../../../chaos/testing/faultyStores/namedDefect';

/** A search goes on to the next number of operations while it has too little evidence. */
const operationCounts = [300, 1_500, 5_000];
const CONCURRENCY = 4;
let runsDirectory: string;
const results = new Map<string, readonly PropertyResult[]>();

async function verify(
  { name, members, workload }: Omit<NamedDefect, 'failingChecks'>,
  count: number,
): Promise<readonly PropertyResult[]> {
  const store = await FaultyStore.start(...members);
  try {
    const report = await runSuite(
      { tests: workloadTests([workload], count, 4) },
      { target: { kind: 'endpoints', urls: store.urls, isOwn: true } },
      { seed: 'defects', directory: mkdtempSync(join(runsDirectory, name)) },
    );
    return report.properties;
  } finally {
    await store.close();
  }
}

function kindsOf(name: string): readonly string[] {
  return diagnose({ properties: results.get(name)! }).map(({ finding }) => finding.kind);
}

function isFalseLoss(name: string): boolean {
  return kindsOf(name).includes('lost') && expectedFindings[name] !== 'lost';
}

/** Searches a store until its defect shows. A false alarm ends the search, and fails the test. */
async function search(spec: NamedDefect | (typeof limitedStores)[number]): Promise<void> {
  for (const count of operationCounts) {
    const properties = await verify(spec, count);
    results.set(spec.name, properties);
    const idsWith = (wanted: string) =>
      properties.filter(({ verdict }) => verdict === wanted).map(({ id }) => id);
    const isWrong = 'failingChecks' in spec ? isFalseLoss(spec.name) : idsWith('fail').length > 0;
    const isComplete =
      'failingChecks' in spec
        ? spec.failingChecks.every((id) => idsWith('fail').includes(id)) &&
          kindsOf(spec.name).includes(expectedFindings[spec.name]!)
        : idsWith('unknown').length === 0;
    if (isWrong || isComplete) return;
  }
}

function verdictsOf(name: string): Readonly<Record<string, string>> {
  return Object.fromEntries(results.get(name)!.map(({ id, verdict }) => [id, verdict]));
}

describeSearch('verify on a store with a planted defect or a missing feature', () => {
  beforeAll(async () => {
    runsDirectory = mkdtempSync(join(tmpdir(), 'crucible-defects-'));
    const stores = [...defects, ...limitedStores];
    await inParallel(stores.length, CONCURRENCY, (i) => search(stores[i]!));
  }, 900_000);
  afterAll(() => rmSync(runsDirectory, { recursive: true, force: true }));

  it.each(defects.map((defect) => [defect.name, defect] as const))(
    'detects a store that: %s',
    (name, defect) => {
      const failedIds = Object.entries(verdictsOf(name)).flatMap(([id, verdict]) =>
        verdict === 'fail' ? [id] : [],
      );
      expect(failedIds).toEqual(expect.arrayContaining([...defect.failingChecks]));
      // Timing decides whether a symptom gets a finding of its own. `properties/diagnosis` tests on
      // recorded runs that a defect gets exactly one.
      expect(kindsOf(name)).toContain(expectedFindings[name]);
      expect(isFalseLoss(name)).toBe(false);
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
