/** Tests the identity of a crash: what changes it, what does not, and what accepts it. */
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
