/** Tests the identity of a crash: what changes it, what does not, and what accepts it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { ownNames } from '../../../reports/verdict/known/knownFailures';
import { crashLogOf } from '../../cluster/targets/processes/memberProcess';
import { failureOfCrash } from '../../plans/execute/failure';
import { isSought } from '../../plans/triage/replay';
import { crashFinding, crashOf, isSameLocation } from './crash';

const findingIn = (logTail: string) =>
  crashFinding(crashOf({ member: 'm1', exitCode: 2, signal: null, logTail }), 'explore');

const go = (message: string, ...frames: readonly (readonly [string, number])[]): string =>
  `panic: ${message}\n\ngoroutine 1 [running]:\n` +
  frames.map(([name, line]) => `a.io/x/${name}(0x1)\n\tx/file.go:${line} +0x1\n`).join('');
const logger = ['etcdserver.(*zapRaftLogger).Panicf', 102] as const;
const zap = (name: string, line: number): string =>
  `{"level":"fatal","caller":"x/zap_raft.go:9","msg":"no entry","stacktrace":"` +
  String.raw`a.io/x.(*zapRaftLogger).Fatalf\n\tx/zap_raft.go:9\na.io/x.${name}\n\tx/a.go:${line}"}`;
const rust = (name: string, line: number): string =>
  `thread 'w' panicked at src/kv.rs:${line}:9:\nno entry\nstack backtrace:\n` +
  `   0: rust_begin_unwind\n   1: core::option::unwrap_failed\n   2: store::kv::${name}\n`;
const java = (name: string, line: number): string =>
  'Exception in thread "main" java.lang.Error: no entry\n' +
  `\tat java.base/java.util.Objects.check(Objects.java:3)\n` +
  `\tat a.Store.${name}(Store.java:${line})\n`;
const byLogger = (name: string, line: number): string =>
  go('no entry', logger, [`raft.${name}`, line]);
const byHelper = (name: string, line: number): string =>
  go('no entry', ['x.must', 1], [`x.${name}`, line]);

describe.each([byLogger, byHelper, zap, rust, java])('a panic in the log %p', (logOf) => {
  it('keeps its signature if its line moves', () => {
    expect(findingIn(logOf('commit', 7)).signature).toBe(findingIn(logOf('commit', 8)).signature);
  });

  it('has another signature in another function', () => {
    expect(findingIn(logOf('commit', 7)).signature).not.toBe(findingIn(logOf('put', 7)).signature);
  });
});

it('the numbers in a message and of a closure do not count, but its words do', () => {
  const signatureOf = (message: string, name = 'x.put.func1') =>
    findingIn(go(message, [name, 7])).signature;
  expect(signatureOf('index 5 of 0x1f')).toBe(signatureOf('index 70 of 0x2e', 'x.put.func2'));
  expect(signatureOf('index 5')).not.toBe(signatureOf('bucket 5'));
});

it.each([
  [byLogger('commit', 7), 'crash:etcdserver.(*zapRaftLogger).Panicf@file.go:102'],
  [byHelper('commit', 7), 'crash:x.must@file.go:1'],
  [zap('commit', 7), 'crash:x.(*zapRaftLogger).Fatalf@zap_raft.go:9'],
  [rust('commit', 7), 'crash:kv.rs:7'],
  [java('commit', 7), 'crash:Objects.java:3'],
])('the signature of earlier releases still names the crash: %#', (log, former) => {
  expect(findingIn(log).formerSignature).toBe(former);
});

it("an old stored plan that names a logger's frame needs the same message", () => {
  const { crash } = findingIn(byLogger('commit', 7));
  expect(isSameLocation({ function: logger[0], reason: 'panic: no entry' }, crash!)).toBe(true);
  expect(isSameLocation({ function: logger[0], reason: 'panic: other' }, crash!)).toBe(false);
});

describe('one crash has one signature', () => {
  const frames = [
    ['peers.update', 7],
    ['server.apply', 9],
  ] as const;
  const recovery = [
    ...Array.from({ length: 12 }, () => ['zap.log', 1] as const),
    ['panic', 1] as const,
  ];
  const directory = mkdtempSync(join(tmpdir(), 'crucible-crash-'));
  afterAll(() => rmSync(directory, { recursive: true }));
  const findingInLog = (log: string) => {
    writeFileSync(join(directory, 'log'), log);
    const exit = { member: 'm1', exitCode: 2, signal: null, ...crashLogOf(join(directory, 'log')) };
    return crashFinding(crashOf(exit), 'explore');
  };

  it.each(['[recovered]\n\tpanic: job failed', '[recovered, repanicked]'])(
    'if a release raises it again, with the mark %j and a longer stack',
    (mark) => {
      const again = findingInLog(go(`bad URL ${mark}`, ...recovery, ...frames));
      expect(again.signature).toBe(findingInLog(go('bad URL', ...frames)).signature);
    },
  );

  it('if its line in the log is longer than an excerpt', () => {
    const log = zap('commit', 7).replace('"msg"', `"more":"${'x'.repeat(500)}","msg"`);
    expect(findingInLog(log).signature).toBe(findingIn(zap('commit', 7)).signature);
  });

  it('and keeps the names that known.yaml and the plans of 906cbd41 have for it', () => {
    const finding = findingInLog(go('bad URL [recovered]', ...frames));
    const former = 'crash:peers.update@752239b4-ddd03072';
    expect(finding.signature).not.toBe(former);
    expect(ownNames(finding)).toContain(former);
    expect(isSought({ symptom: former }, failureOfCrash(finding.crash!))).toBe(true);
    expect(isSameLocation({ digest: former.slice(-17, -9) }, finding.crash!)).toBe(true);
  });
});
