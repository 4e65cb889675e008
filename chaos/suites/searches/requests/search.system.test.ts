/** Tests what random requests report for a faulty store, and that one defect hides no other. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { beyondSample } from '../../../../properties/setup/sample';
import type { CheckResult } from '../../../../reports';
import type { MakeCluster } from '../../../stage';
import { checkRequestsOn, type RequestsOptions } from './requests';
import { soloClusters, type SoloDefects } from './testing/soloCluster';

const SCRATCH = mkdtempSync(join(tmpdir(), 'crucible-solo-'));
afterAll(() => rmSync(SCRATCH, { recursive: true, force: true }));
// The tests share one process and run at once, so each takes about as long as the whole file.
jest.setTimeout(1_200_000);

function searchOn(makeCluster: MakeCluster, options: Partial<RequestsOptions> = {}) {
  return checkRequestsOn(makeCluster, {
    amount: { count: 12 },
    // A test that confirms a timeout holds back all others, for longer than shrinking may take.
    shrinkMs: Infinity,
    seed: 'solo',
    directory: mkdtempSync(join(SCRATCH, 'run-')),
    progress: { update: () => undefined, line: () => undefined },
    signal: new AbortController().signal,
    ...options,
  });
}

const search = (faults: SoloDefects, options: Partial<RequestsOptions> = {}) =>
  searchOn(soloClusters(faults), options);
const verdicts = (results: readonly CheckResult[]) =>
  results.map(({ id, verdict }) => `${id} ${verdict}`);
const signatures = (results: readonly CheckResult[]) =>
  results
    .flatMap(({ finding }) => (finding?.crash ? finding.formerSignature : finding?.signature) ?? [])
    .sort();

describe('the random request test', () => {
  it.concurrent('passes on a correct store, whose drawn sequences share one cluster', async () => {
    let startCount = 0;
    const counting: MakeCluster = async (...given) => {
      const target = await soloClusters({})(...given);
      return { ...target, start: () => (startCount++, target.start()) };
    };
    const results = await searchOn(counting, { comparesOnly: true });
    expect(verdicts(results)).toEqual(['requests ok', 'requests-alive ok']);
    expect(results[0]!.evidence.counts!['random sequences']).toBe(12);
    // The first cluster only shows what the store supports.
    expect(startCount).toBe(2);
  });

  beyondSample(it.concurrent)(
    'reports a store that loses all data at a restart as one finding',
    async () => {
      const results = await search({ losesDataOnRestart: true });
      expect(verdicts(results)).toEqual([
        'requests-lasting fail',
        'requests-calls unknown',
        'requests ok',
        'requests-agreement skipped',
        'requests-alive ok',
      ]);
      expect(results[0]!.finding).toMatchObject({
        signature: 'lost',
        trigger: 'fault',
        counts: { steps: 2 },
      });
      expect(results[1]!.symptomOf).toBe('requests-lasting');
    },
  );

  beyondSample(it.concurrent)(
    "reports a lagging member's reads as stale, not as data loss",
    async () => {
      expect(signatures(await search({ catchUpMs: 1_200 }))).toEqual(['stale']);
    },
  );

  beyondSample(it.concurrent)(
    'reports always incomplete range reads as wrong, not as data loss',
    async () => {
      const found = signatures(await search({ returnsEmptyRanges: true }));
      expect(found).toContain('wrong-response:kvs-of-range');
      expect(found.filter((signature) => /^(?:stale|lost|missing)/.test(signature))).toEqual([]);
    },
  );

  beyondSample(it.concurrent)(
    'finds both data loss at a restart and a wrong historical read',
    async () => {
      const results = await search({ losesDataOnRestart: true, ignoresReadRevision: true });
      expect(signatures(results)).toEqual(
        expect.arrayContaining(['lost', 'wrong-response:range-with-revision']),
      );
      // The final reads show the second defect in keys, values and revisions alike.
      expect(signatures(results).filter((one) => one.includes('below-0'))).toHaveLength(1);
    },
  );

  it.concurrent('reports all symptoms of an ignored compaction as one finding', async () => {
    expect(signatures(await search({ ignoresCompaction: true }))).toEqual(['compactionIgnored']);
  });

  beyondSample(it.concurrent)(
    'blames a crash loop on its request, even if that got a response',
    async () => {
      const panicsAt: SoloDefects['panicsAt'] = ({ kind }) =>
        kind === 'leaseGrant' ? 7 : undefined;
      const results = await search({ panicsAt, answersFirst: true });
      expect(results.find(({ id }) => id === 'requests-alive')!.finding).toMatchObject({
        title: 'A member crashed in main.apply',
        step: { text: expect.stringMatching(/grant/i) as string },
        counts: { steps: 1 },
        crash: { afterRestart: 'crashes' },
      });
    },
  );

  beyondSample(it.concurrent)(
    'reports one finding for each panic location, whatever the requests',
    async () => {
      const lines: Readonly<Record<string, number>> = {
        delete: 1,
        deleteRange: 1,
        txn: 1,
        compact: 2,
      };
      const results = await search({ panicsAt: ({ kind }) => lines[kind] });
      expect(signatures(results)).toEqual([
        'crash:main.apply@apply.go:1',
        'crash:main.apply@apply.go:2',
      ]);
    },
  );

  beyondSample(it.concurrent)('reports a hang after a restart beside a crash', async () => {
    const panicsAt: SoloDefects['panicsAt'] = ({ kind }) =>
      kind === 'leaseRevoke' ? 7 : undefined;
    const results = await search({ panicsAt, hangs: 'always' }, { patienceMs: 2_000 });
    expect(signatures(results)).toEqual(['crash:main.apply@apply.go:7', 'hang']);
  });

  beyondSample(it.concurrent)(
    'does not pass if the store stops responding partway through',
    async () => {
      const [result] = await search(
        { writesMax: 30 },
        // The hang recurs with the past of its cluster, and each smaller plan would wait for it.
        {
          comparesOnly: true,
          amount: { count: 100 },
          patienceMs: 2_000,
          shrinkMs: 0,
          findingsMax: 1,
        },
      );
      expect(result!.evidence.operations).toBeGreaterThan(0);
      expect(result!.verdict).not.toBe('ok');
    },
  );

  it.concurrent('is inconclusive for a wrong response that a new store does not give', async () => {
    let startCount = 0;
    const onceWrong: MakeCluster = async (...given) => {
      const [right, wrong] = await Promise.all(
        [{}, { ignoresReadRevision: true }].map((one) => soloClusters(one)(...given)),
      );
      return { ...right!, start: () => (++startCount === 2 ? wrong! : right!).start() };
    };
    const [result] = await searchOn(onceWrong, { comparesOnly: true, findingsMax: 1 });
    expect(result).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringContaining('not reproduced in an empty store') as string,
    });
  });

  it.concurrent('keeps a failure if the run is stopped while it is shrunk', async () => {
    const stop = new AbortController();
    let startCount = 0;
    const stopping: MakeCluster = async (...given) => {
      const target = await soloClusters({ ignoresReadRevision: true })(...given);
      // The third start is that of the first replay.
      return { ...target, start: () => (++startCount === 3 && stop.abort(), target.start()) };
    };
    const [result] = await searchOn(stopping, { comparesOnly: true, signal: stop.signal });
    expect(result!.verdict).toBe('fail');
  });
});
