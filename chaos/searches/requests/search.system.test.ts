/** Tests what random requests report for a faulty store, and that one defect hides no other. */
import type { PropertyResult } from '../../../reports';
import { edgeCaseCalls } from './edgeCases';
import { runCalls } from './runCalls';
import { responsesCheck, durabilityCheck, rawCallsCheck } from '../../plans/run/checks';
import { KnownFailures } from './known';
import { savedSequences } from './plans';
import { searchResults } from './results';
import { runSequence } from './sequence';
import { sequences } from '../../plans/draw/sequences';
import { NoResponse } from './store';
import { searchOf, soloStore, type SoloDefects } from './testing/soloCluster';

const { signal } = new AbortController();
const basicSequences = savedSequences(durabilityCheck).slice(0, 2);
const riskyCalls = edgeCaseCalls()[0]!;
const work = { sequences: 12 };

/** Runs the durability search and then the raw-call search on a store with these defects. */
async function searchForLosses(faults: SoloDefects): Promise<readonly PropertyResult[]> {
  await using store = await soloStore(faults, signal);
  const known = new KnownFailures();
  const first = searchOf(store, { signal, known, root: '1/' });
  await first.find(sequences, work, basicSequences);
  const second = searchOf(store, { signal, known, root: '2/', runner: runCalls });
  await second.find(sequences, { sequences: 0 }, [riskyCalls]);
  const found = [
    { check: durabilityCheck, search: first },
    { check: rawCallsCheck, search: second },
    // This check has no search: it reports failures that need no compaction or restart.
    { check: responsesCheck },
  ];
  return searchResults(found, true);
}

function verdicts(results: readonly PropertyResult[]): readonly string[] {
  return results.map(({ id, verdict }) => `${id} ${verdict}`);
}

function signatures(results: readonly PropertyResult[]): readonly string[] {
  return results.flatMap(({ finding }) => finding?.signature ?? []).sort();
}

const lossLines = [
  'm1: put "a" = "1" -> ok',
  'all members: killed and restarted',
  'm1: get everything  <-- offending step',
  'actual:   no keys; count 0',
  'expected: "a" = "1" (created 2, changed 2, version 1); count 1',
  'Every member still lacked this data after applying a later write',
];

it('RequestSearch reports a store that loses all data at a restart as one finding', async () => {
  const results = await searchForLosses({ losesDataOnRestart: true });
  expect(verdicts(results)).toEqual([
    'requests-lasting fail',
    'requests-calls unknown',
    'requests skipped',
    'requests-alive ok',
  ]);
  expect(results[0]!.counterexample!.lines).toEqual(lossLines);
  expect(results[0]!.finding).toMatchObject({
    signature: 'lost',
    trigger: 'fault',
    step: { text: 'get everything', member: 'm1' },
  });
  expect(results[1]!.symptomOf).toBe('requests-lasting');
});

it("RequestSearch reports a lagging member's reads as stale, not as data loss", async () => {
  expect(signatures(await searchForLosses({ catchUpMs: 1_500 }))).toEqual(['stale']);
});

it('RequestSearch reports always-incomplete range reads as wrong, not as data loss', async () => {
  const found = signatures(await searchForLosses({ returnsEmptyRanges: true }));
  expect(found).toContain('wrong-response:kvs-of-range');
  expect(found.filter((signature) => /^(?:stale|lost|missing)/.test(signature))).toEqual([]);
});

it('RequestSearch finds both data loss at a restart and a wrong historical read', async () => {
  const results = await searchForLosses({ losesDataOnRestart: true, ignoresReadRevision: true });
  expect(signatures(results)).toEqual(
    expect.arrayContaining(['lost', 'wrong-response:range-with-revision']),
  );
});

it('RequestSearch reports all symptoms of an ignored compaction as one finding', async () => {
  const results = await searchForLosses({ ignoresCompaction: true });
  expect(signatures(results)).toEqual(['compactionIgnored']);
});

const panicAtGrant: SoloDefects['panicsAt'] = ({ kind }) => (kind === 'leaseGrant' ? 7 : undefined);

it('RequestSearch blames a crash loop on its request, even if that got a response', async () => {
  const results = await searchForLosses({ panicsAt: panicAtGrant, answersFirst: true });
  const { counterexample, finding } = results.find(({ id }) => id === 'requests-alive')!;
  expect(counterexample!.lines).toEqual([
    expect.stringMatching(/^m1: grant lease \d+ for \d+ s +<-- offending step$/),
    'actual:   m1 crashed (exit code 2) and crashes again on every restart: ' +
      'panic: it broke, in main.apply',
    'expected: a response',
  ]);
  expect(finding).toMatchObject({ title: 'A member crashed in main.apply', trigger: 'client' });
});

it('RequestSearch reports one finding per panic location, whatever the requests', async () => {
  const lines: Readonly<Record<string, number>> = { delete: 1, deleteRange: 1, txn: 1, compact: 2 };
  const results = await searchForLosses({ panicsAt: ({ kind }) => lines[kind] });
  expect(signatures(results)).toEqual([
    'crash:main.apply@apply.go:1',
    'crash:main.apply@apply.go:2',
  ]);
});

it('RequestSearch reports a hang on restart separately unless a crash caused it', async () => {
  const panicsAt: SoloDefects['panicsAt'] = ({ kind }) => (kind === 'compact' ? 7 : undefined);
  const crash = 'crash:main.apply@apply.go:7';
  const hangAndCrash = await searchForLosses({ panicsAt, hangs: 'always' });
  expect(signatures(hangAndCrash)).toEqual([crash, 'hang']);
  const crashOnly = await searchForLosses({ panicsAt, hangs: 'after a crash' });
  expect(signatures(crashOnly)).toEqual([crash]);
  expect(crashOnly.at(-1)!.finding!.crash!.afterRestart).toBe('hangs');
});

it('RequestSearch is inconclusive if the store stops responding partway through', async () => {
  await using store = await soloStore({ writesMax: 30 }, signal);
  const search = searchOf(store, { signal });
  await search.find(sequences, { sequences: 100 });
  const [result] = searchResults([{ check: responsesCheck, search }]);
  expect(result!.evidence.operations).toBeGreaterThan(0);
  expect(result).toMatchObject({
    verdict: 'unknown',
    reason: expect.stringContaining('a request got no response') as string,
  });
});

it('RequestSearch continues if the store responds again after a stall', async () => {
  await using store = await soloStore({}, signal);
  const search = searchOf(store, { signal });
  await search.find(sequences, { sequences: 0 }, basicSequences.slice(0, 1));
  const range = jest.spyOn(store.client, 'range');
  const timeout = { type: 'info', code: 'deadlineExceeded', error: 'timeout' };
  // The stall outlasts every sequence that the search tries before it assumes an outage.
  range.mockImplementation(async (request, options) => {
    if (!search.trials.isSilent) return timeout as never;
    range.mockRestore();
    return store.client.range(request, options);
  });
  await search.find(sequences, { sequences: 0 }, Array(8).fill(basicSequences[0]));
  expect(search.trials.unanswered).toBeGreaterThan(1);
  expect(search.trials.isUnanswered).toBe(false);
});

it('RequestSearch compares its number of sequences, and repeats those that time out', async () => {
  await using store = await soloStore({}, signal);
  let playCount = 0;
  const timesOutOften: typeof runSequence = (...given) =>
    ++playCount % 3 === 0 ? Promise.reject(new NoResponse('timeout')) : runSequence(...given);
  const search = searchOf(store, { signal, runner: timesOutOften });
  await search.find(sequences, { sequences: 6 });
  expect([search.compared.count, playCount]).toEqual([6, 8]);
});

it.each(['call', 'range'] as const)(
  'RequestSearch compares the data after raw calls although one %s timed out',
  async (method) => {
    await using store = await soloStore({}, signal);
    const timeout = { type: 'info', code: 'deadlineExceeded', error: 'timeout' };
    jest.spyOn(store.client, method).mockResolvedValueOnce(timeout as never);
    const put = riskyCalls[0]!;
    const search = searchOf(store, { signal, runner: runCalls });
    await search.find(sequences, { sequences: 0 }, [[put, put, { f: 'restart' }]]);
    expect(verdicts(searchResults([{ check: rawCallsCheck, search }]))).toEqual([
      'requests-calls ok',
    ]);
  },
);

it('RequestSearch keeps a failure if the run is stopped while the store is replaced', async () => {
  const stop = new AbortController();
  await using store = await soloStore({ losesDataOnRestart: true }, signal);
  jest.spyOn(store, 'renew').mockImplementation(() => {
    stop.abort();
    return Promise.reject(new Error('stopped'));
  });
  const search = searchOf(store, { signal: stop.signal });
  await search.find(sequences, work, basicSequences);
  expect(search.discoveries).toMatchObject([{ isUnrepeated: false }]);
});
