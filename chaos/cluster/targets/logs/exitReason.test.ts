/** A crash reason includes its location, so that two bugs with the same message stay distinct. */
import { exitReason, lastLine, lastLines, panicOf } from './exitReason';

const NIL_POINTER = 'panic: runtime error: invalid memory address or nil pointer dereference';

function goTrace(...calls: readonly string[]): string {
  const lines = calls.flatMap((call) => [call, '\tfile.go:1 +0x1']);
  return ['', 'goroutine 7 [running]:', ...lines, '', 'goroutine 8 [select]:', 'other.Call()'].join(
    '\n',
  );
}

it('a Go crash reason names the function that panicked', () => {
  const signal = '[signal SIGSEGV]\n';
  const alarmTrace = goTrace('a.io/x/rpc.(*server).Alarm(0x1, {0x2?, 0x3})');
  const sortTrace = goTrace('sort.Sort({0x0, 0x0})', 'a.io/x.Range(0x1)');
  expect(exitReason(`${NIL_POINTER}\n${signal}${alarmTrace}`)).toBe(
    `${NIL_POINTER}, in rpc.(*server).Alarm`,
  );
  expect(exitReason(`${NIL_POINTER}\n${signal}${sortTrace}`)).toBe(`${NIL_POINTER}, in x.Range`);
});

it('a panic that was recovered and rethrown is reported at its original location', () => {
  const rethrownTrace = goTrace('x.Txn.func1()', 'panic({0x1, 0x2})', 'x.Put(0x1)');
  const log = `panic: index [recovered]\n${rethrownTrace}`;
  expect(exitReason(log)).toBe('panic: index [recovered], in x.Put');
});

it('the crash reason is taken from a JSON log line only if its level is fatal', () => {
  expect(exitReason('{"level":"fatal","msg":"range failed"}\n')).toBe('range failed');
  expect(exitReason('{"level":"info","msg":"serving"}\n')).toBeUndefined();
});

it.each([
  ['2026-12-21 22:59:51.3 C | mvcc/backend: cannot put key\n', 'mvcc/backend: cannot put key'],
  ['time="1" level=fatal msg=broken\n', 'time="1" level=fatal msg=broken'],
  [
    "thread 'main' panicked at a.rs:1:2:\nit broke\n",
    "thread 'main' panicked at a.rs:1:2: it broke",
  ],
  [
    'Exception in thread "main" java.lang.Error: a\n\tat b.c\n',
    /^Exception .* java.lang.Error: a$/,
  ],
])('the crash reason is extracted from the log: %j', (log, reason) => {
  expect(exitReason(log)).toEqual(
    typeof reason === 'string' ? reason : expect.stringMatching(reason),
  );
});

describe('the log excerpt of a crash', () => {
  const repeatLine = (text: string, count: number): string => `${text}\n`.repeat(count);

  it('shows the lines around the panic, however much output follows it', () => {
    const log = `${repeatLine('serving', 50)}panic: it broke\n${repeatLine('goroutine 9', 5_000)}`;
    const lines = lastLines(log).trimEnd().split('\n');
    expect(lines).toContain('panic: it broke');
    expect(lines.length).toBeLessThanOrEqual(40);
  });

  it('is the end of the log if there is no panic, with long lines truncated', () => {
    const log = `${repeatLine('serving', 50)}the end: ${'x'.repeat(100_000)}\n`;
    const lines = lastLines(log).trimEnd().split('\n');
    expect(lines.at(-1)).toMatch(/^the end: x+\.\.\.$/);
    expect(lines.length).toBe(30);
  });

  it('lastLine skips stack frames and returns the last log message', () => {
    expect(lastLine('ready\nError: no disk\n    at a (b.js:1)\n\nNode.js v20.1.0\n')).toBe(
      'Error: no disk',
    );
  });

  it('lastLine skips the native stack trace after a fatal error of Node', () => {
    const frames = ' 9: 0xd32ce1  [node]\n10: 0x7f391ef278ec  [/lib/libc.so.6]\n';
    const trailer = `#\n#FailureMessage Object: 0x7f\n----- Native stack trace -----\n\n${frames}`;
    expect(lastLine(`ready\n# Check failed: a == b.\n${trailer}`)).toBe('# Check failed: a == b.');
  });
});

it('the reason of a fatal JSON line includes its error', () => {
  const stacktrace = 'a/etcdmain.start\n\ta/etcd.go:203';
  const fields = { caller: 'a/etcd.go:203', msg: 'failed', error: 'too big', stacktrace };
  const line = JSON.stringify({ level: 'fatal', ...fields });
  expect(exitReason(line)).toBe('failed: too big, in etcdmain.start');
});

it('the crash reason is the fatal signal, not the register dump after it', () => {
  const log = `SIGSEGV: segmentation violation\n${goTrace('sqlite3.step()')}\nrax 0x0\ngs 0x0\n`;
  expect(exitReason(log)).toBe('SIGSEGV: segmentation violation, in sqlite3.step');
});

it.each([
  ['time="2026-01-02T03:04:05Z" level=fatal msg="disk is gone"', undefined],
  ['F0102 03:04:05.678901    4242 store.go:17] disk is gone', 'store.go:17'],
  ['2026-01-02T03:04:05.678Z\tFATAL\tkv/store.go:17\tdisk is gone', 'store.go:17'],
])('a fatal log line identifies a crash without its time: %s', (text, line) => {
  expect(panicOf(`started\n${text}\n`)).toEqual({ reason: 'disk is gone', line });
});

it('the reason of an exit is the error, and not the help that follows it', () => {
  const help = 'Usage:\n  store run [flags]\n\nFlags:\n      --listen string\n\n';
  expect(lastLine(`starting\nError: short header\n${help}`)).toBe('Error: short header');
});
