import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { failed } from '../../../reports';
import { describeScript } from '../../../reports/write/findingText';
import { noRuns } from '../../plans/triage/rates';
import { emptyReport } from '../../run/report';
import { Scheduler } from '../../time/schedule/scheduler';
import { EarlyScripts, withScriptRuns } from './runScripts';

const directory = mkdtempSync(join(tmpdir(), 'crucible-early-'));
afterAll(() => rmSync(directory, { recursive: true }));

const finding = {
  kind: 'lost',
  category: 'data',
  signature: 'lost',
  title: 'A write was lost',
  expected: 'a value',
  observed: 'none',
} as const;

it.each([
  ['reproduces its defect runs once, beside the tests', 1, undefined, [1, 1], 'reproduced'],
  ['does not reproduce it runs again at the end', 0, undefined, [1, 2], 'not reproduced'],
  ['would take time from a deadline runs only at the end', 1, 600, [0, 1], 'reproduced'],
])('a script that %s', async (_, exitCode, deadlineSeconds, runCounts, outcome) => {
  const log = join(directory, 'runs');
  writeFileSync(log, '');
  const script = { text: `echo >>'${log}'; exit ${exitCode}` };
  const results = [failed({ id: 'a', title: 'A' }, {}, finding, { title: '', lines: [], script })];
  const scheduler = new Scheduler({ deadlineSeconds });
  const early = new EarlyScripts(scheduler);
  early.queue(results);
  early.queue(results);
  await scheduler.run();
  const earlyCount = readFileSync(log).length;
  const empty = emptyReport({ title: '', command: '' }, 'etcd', '');
  const { properties } = await withScriptRuns({ ...empty, properties: early.attach(results) }, {});
  expect([earlyCount, readFileSync(log).length]).toEqual(runCounts);
  const { run, text } = properties[0]!.counterexample!.script!;
  expect(run!.outcome).toBe(outcome);
  // A script that passes on the faulty store is withdrawn.
  expect(text !== undefined).toBe(outcome === 'reproduced');
});

it.each([
  ['baseline', 0, /^reproduced .* passed on the baseline/],
  ['baseline', 1, /^none, because it did not pass on the baseline/],
  ['baseline', 2, /^none, because it did not pass on the baseline/],
  ['reference', 0, /^reproduced .* passed on the reference/],
  ['reference', 1, /^none, because it did not pass on the reference/],
  ['reference', 2, /had no control/],
])('a script whose control on the %s exits with %i', async (store, exitCode, description) => {
  const isControl = store === 'baseline' ? '"$1" = /bin/sh' : '"$CONTROL"';
  const script = { text: `[ ${isControl} ] && exit ${exitCode}; exit 1` };
  const result = failed({ id: 'a', title: 'A' }, {}, finding, { title: '', lines: [], script });
  const outcome = store === 'baseline' ? 'regression' : 'both';
  const trial = { ...finding, outcome, target: noRuns, baseline: noRuns } as const;
  const empty = emptyReport({ title: '', command: '' }, 'etcd', '');
  const target = { kind: 'etcd', runtime: 'process' } as const;
  const { properties } = await withScriptRuns(
    { ...empty, properties: [{ ...result, trial }] },
    { builds: { target, baseline: { ...target, binary: '/bin/sh' } } },
  );
  expect(describeScript(properties[0]!.counterexample!.script)).toMatch(description);
});
