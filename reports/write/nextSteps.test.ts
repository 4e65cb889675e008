/** Tests the next steps that a report recommends: upgrade, report a crash privately, reproduce. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { Crash, Finding } from '../../models/check';
import { chatMessageOf } from './chat';
import { failed } from '../result/checkResults';
import type { CliInvocation } from '../result/invocation';
import { mergeRuns } from './mergeRuns';
import { writeNights } from '../nights/writeNights';
import { plainTitle, targetNameOf } from '../result/checkNames';
import type { PropertyResult, RunReport } from '../result/runReport';
import { writeReports } from './writeReports';
import { writeHtml } from './html/html';
import { writeJson } from './json';
import { writeJunit } from './junit';
import { writeMarkdown } from './markdown';
import { diagnose } from '../verdict/diagnose';
import { renderDiagnosis } from './screen';
import { reportWith, legacyMismatch } from '../verdict/testing';
import { findingDetails, upgradeLines } from './findingText';

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'crucible-what-to-do-'));
});
afterEach(() => rmSync(root, { recursive: true }));

function storeRun(report: RunReport, name: string): string {
  mkdirSync(join(root, name));
  writeReports(report, join(root, name));
  return join(root, name);
}

function failure(id: string, fields: Partial<Finding> = {}): PropertyResult {
  const text = { signature: id, title: `${id} failed`, observed: 'it broke' };
  const finding: Finding = { kind: id, category: 'api', ...text, ...fields };
  return failed({ id, title: id }, {}, finding, {
    title: finding.observed,
    lines: [finding.observed],
  });
}

function runOn(name: string, version: string, ...results: readonly PropertyResult[]): RunReport {
  return { ...reportWith(...results), target: { name, version, how: name, memberCount: 3 } };
}

const screenOf = (report: RunReport) => renderDiagnosis(report, { colours: false });

describe('the advice to upgrade', () => {
  const adviceOf = (report: RunReport) => upgradeLines(diagnose(report), report.target);
  const [progress, compaction, nested, role, unlisted] = [
    'progress-while-behind',
    'watch-from-compaction',
    'nested-writes-without-space',
    'permissions-that-change',
    'stored-alarms',
  ].map((name) => failure(`situations/${name}`, { traits: ['nested'] }));
  const mixedReport = runOn('etcd', '3.4.23', progress!, compaction!, nested!, role!, unlisted!);
  const upgradeSentence = 'Upgrading to 3.4.45 fixes 2 of these 5 findings; 3.5.37 fixes 3.';

  it('names the newest known patch release, or a newer minor that fixes more', () => {
    expect(adviceOf(mixedReport)).toEqual([upgradeSentence]);
    expect(adviceOf(runOn('etcd', '3.5.5', progress!, compaction!))).toEqual([
      'Upgrading to 3.5.37 fixes 2 of these 2 findings.',
    ]);
    expect(adviceOf(runOn('etcd', '3.4.45', nested!))).toEqual([
      'Upgrading to 3.5.37 fixes this finding; no 3.4 release has a known fix.',
    ]);
  });

  it('appears in the terminal, Markdown, HTML, chat and JSON output', () => {
    for (const write of [screenOf, writeMarkdown, writeHtml, chatMessageOf]) {
      expect(write(mixedReport)).toContain(upgradeSentence);
    }
    const fixes = ['etcd-io/etcd#15220', 'etcd-io/etcd#18089'];
    expect(JSON.parse(writeJson(mixedReport))).toMatchObject({
      upgrades: [{ from: '3.4.23', findings: 5, sameLine: { version: '3.4.45', fixes } }],
    });
  });

  it('is omitted when it might be wrong', () => {
    const stale = failure('linearizable', {
      kind: 'stale',
      fault: { name: 'pause', isActive: true },
    });
    const reports = [
      runOn('etcd', '3.7.4', role!, unlisted!),
      runOn('etcd', '3.4.23', stale),
      runOn('etcd', '3.4.23, 3.5.5', progress!),
      runOn('kine', '3.5.5', failure('watch-bookmarkable')),
      runOn('reference', '3.4.0', progress!),
    ];
    expect(reports.flatMap(adviceOf)).toEqual([]);
    expect(adviceOf(runOn('endpoints', '3.5.5', progress!))[0]).toMatch(/^If this store is etcd, /);
  });
});

it('a finding without control runs claims no trigger, whatever its upstream issue says', () => {
  const results = [
    failure('watch-from-compaction', { trigger: 'fault' }),
    failure('one', { trigger: 'administrator', isSentByKubernetes: false }),
    failure('other'),
  ];
  const causes = diagnose(runOn('etcd', '3.4.23', ...results));
  expect(causes.map((cause) => Object.fromEntries(findingDetails(cause))['trigger'])).toEqual([
    'not isolated; seen after a fault',
    'not isolated; seen with administrative requests',
    undefined,
  ]);
});

describe('a crash without an upstream issue', () => {
  const request = 'sesame';
  const crashed = (fields: Partial<Crash> = {}): PropertyResult => {
    const crash = {
      process: 'm1',
      exit: 'exit code 2',
      isPanic: true,
      reason: 'nil pointer',
      ...fields,
    };
    const step = { text: request };
    return failure('requests-alive', { kind: 'crash', observed: request, step, crash });
  };
  const stored = legacyMismatch(
    'requests-alive',
    [`m1: ${request}`],
    'm1 ends (panic: no)',
    'an answer',
  );
  const vulnerabilityOf = (name: string, fields?: Partial<Crash>) =>
    diagnose(runOn(name, '3.4.23', crashed(fields)))[0]!.vulnerability;

  it('is marked as a possible vulnerability, with a security policy link only for etcd', () => {
    expect(vulnerabilityOf('etcd')).toEqual({
      policyUrl: 'https://github.com/etcd-io/etcd/security/policy',
    });
    expect(vulnerabilityOf('kine', { exit: 'SIGSEGV', isPanic: false })).toEqual({});
    expect(vulnerabilityOf('etcd', { function: 'bbolt.(*Tx).Bucket' })).toBeUndefined();
    expect(vulnerabilityOf('etcd', { exit: 'SIGKILL', isPanic: false })).toBeUndefined();
    expect(vulnerabilityOf('reference')).toBeUndefined();
  });

  it.each([
    ['alone', [crashed()]],
    ['as a symptom', [failure('other'), { ...crashed(), symptomOf: 'other' }]],
    ['in a run of an older version', [{ ...stored, reason: `m1: ${request}: ${stored.reason}` }]],
  ])('keeps the crashing request out of CI and chat summaries: %s', (_, results) => {
    const report = runOn('etcd', '3.4.23', ...results);
    storeRun(report, 'run');
    const nights = writeNights(root)!;
    const summaries = [writeMarkdown(report), chatMessageOf(report), nights.message];
    summaries.push(readFileSync(nights.paths['summary.md'], 'utf8'));
    for (const text of summaries) expect(text).toContain('possible vulnerability');
    const yaml = diagnose(report).flatMap(({ knownYaml }) => knownYaml);
    expect([...summaries, writeJunit(report), ...yaml].join('\n')).not.toContain(request);
    for (const write of [writeHtml, writeJson]) expect(write(report)).toContain(request);
  });

  it('has its fatal message in the headline if it has no location, but not in summaries', () => {
    const report = runOn('etcd', '3.4.23', crashed({ reason: 'key too large' }));
    expect(diagnose(report)[0]!.title).toMatch(/: key too large$/);
    const { knownYaml } = diagnose(report)[0]!;
    const shared = [writeMarkdown(report), chatMessageOf(report), ...knownYaml];
    expect(shared.join()).not.toContain('key too large');
    const located = crashed({ reason: 'key too large', function: 'main.put' });
    expect(diagnose(runOn('etcd', '3.4.23', located))[0]!.title).not.toContain('key too large');
  });

  it('ranks above other crashes if the member crashes again on every restart', () => {
    const results = (['serves', 'crashes'] as const).map((afterRestart): PropertyResult => {
      const result = crashed({ afterRestart });
      const finding = { ...result.finding!, signature: `crash:${afterRestart}` };
      return { ...result, id: afterRestart, finding };
    });
    const causes = diagnose(runOn('etcd', '3.4.23', ...results));
    expect(causes.map(({ witness }) => witness.id)).toEqual(['crashes', 'serves']);
  });

  it('is printed in the terminal with the request that caused it', () => {
    expect(screenOf(runOn('etcd', '3.4.23', crashed()))).toMatch(/sesame[^]*Report it\s+privately/);
  });
});

describe('the reproduce command', () => {
  const options = [
    { flag: '--target', value: 'etcd:/my etcd --only x' },
    { flag: '--only', value: 'workloads,requests' },
    { flag: '--tls' },
  ];
  const verify: CliInvocation = { name: 'verify', operands: [], options };
  const start = "crucible verify --target 'etcd:/my etcd --only x' --tls";
  const commandOf = (invocation: CliInvocation, id: string) =>
    diagnose({ properties: [failure(id)], invocation })[0]!.again;

  it('selects only the failed workload, even if another option value contains "--only"', () => {
    expect(commandOf(verify, 'txn/durable')).toBe(`${start} --only txn`);
    const chaos = { name: 'chaos', operands: ['kill', 'memory'], options: [] };
    expect(commandOf(chaos, 'memory-lag/alive')).toBe('crucible chaos memory');
  });

  it('repeats only the failed step of a quick run', () => {
    const quick = { ...verify, options: [{ flag: '--quick' }] };
    expect(commandOf(quick, 'kill/durable')).toBe('crucible verify --quick --only kill');
  });

  it.each([
    ['verify', [], '--step', 'kill,lag', 'kill/durable', 'verify --quick --only kill'],
    ['chaos', ['kill', 'lag'], '--short', undefined, 'lag/durable', 'chaos lag --short'],
    ['chaos', ['explore'], '--plan', 'plan.json', 'explore/alive', 'replay plan.json'],
  ])('respells a synonym of a stored run: %s %s %s', (name, operands, flag, value, id, command) => {
    const options = [{ flag, ...(value && { value }) }];
    expect(commandOf({ name, operands, options }, id)).toBe(`crucible ${command}`);
  });

  it('stays the same when runs are merged, as do the names of stores and checks', async () => {
    const runs = ['my store 2', 'etcd'].map((name, i) => {
      const report = { ...runOn(name, '', failure('requests')), invocation: verify };
      return storeRun(report, `run-${i}`);
    });
    const merged = await mergeRuns(runs, join(root, 'merged'));
    expect(diagnose(merged).map(({ again }) => again)).toEqual(
      Array(2).fill(`${start} --only requests`),
    );
    expect(merged.properties.map(targetNameOf)).toEqual(['my store 2', 'etcd']);
    expect(merged.properties.map(plainTitle)).toEqual(['requests', 'requests']);
  });
});
