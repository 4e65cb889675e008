import { withSteps } from '../../reports';
import { HistoryRecorder, op } from '../../src/history';
import { abridged } from './requestLog';
import { traceOf, type TraceStep } from './trace';

class Script {
  private time = 0;
  private readonly actions: TraceStep[] = [];
  private readonly recorder = new HistoryRecorder({ clock: () => ++this.time * 1e6 });

  send({ value, ...request }: { readonly f: string; readonly value: unknown }) {
    const id = this.recorder.invoke({ process: this.time, ...request, value: abridged(value) });
    return (error?: string) =>
      this.recorder.complete(id, error ? { type: 'fail', error } : { type: 'ok', value: {} });
  }

  puts(from: number, to: number): void {
    for (let i = from; i <= to; i++) this.send(op.put(`k${i}`, 'v'))();
  }

  fault(text: string): void {
    this.actions.push({ time: ++this.time * 1e6, text, isFault: true });
  }

  /** The trace lines without their timestamps. */
  get trace(): readonly string[] {
    return this.lines.map((line) => line.replace(/^[\d.]+ s +/, ''));
  }

  /** The index of the offending request. Default: there is none. */
  markedIndex = Infinity;

  get lines(): readonly string[] {
    const history = this.recorder.history();
    const marked = history.operations.at(this.markedIndex);
    return withSteps(traceOf(history, this.actions, { from: 0, namesMembers: false, marked }))
      .lines;
  }
}

it('a trace collapses similar requests, but not across a fault or a different response', () => {
  const script = new Script();
  script.puts(1, 50);
  script.send(op.put('k51', 'v'))('no space');
  script.puts(52, 100);
  script.fault('kill m1');
  script.puts(101, 103);
  expect(script.trace).toEqual([
    'put "k1" = "v" -> ok (97 similar steps not shown)',
    'put "k51" = "v" -> rejected (no space)',
    'put "k100" = "v" -> ok',
    'kill m1',
    'put "k101" = "v" -> ok',
    'put "k102" = "v" -> ok',
    'put "k103" = "v" -> ok',
  ]);
});

it('a trace shows the response time of a request that completed after later steps', () => {
  const script = new Script();
  const complete = script.send(op.delete('a'));
  script.fault('resume m1');
  complete();
  script.puts(1, 1);
  expect(script.lines[0]).toBe('0.001 s  delete "a" -> ok (overlaps the steps until 0.003 s)');
});

it('a long trace keeps its faults, and the writes that its offending step depends on', () => {
  const script = new Script();
  script.puts(1, 50);
  script.fault('kill m1');
  for (let i = 1; i <= 60; i++) script.send(op.put('x'.repeat(i), 'v'))();
  script.send(op.range('k27'))('wrong');
  script.markedIndex = -1;
  const { trace } = script;
  expect(trace).toEqual(expect.arrayContaining(['put "k27" = "v" -> ok', 'kill m1']));
  expect(trace).toContain('(23 other steps)');
  expect(trace).toHaveLength(43);
});

it('a trace shows how many bytes and items of a large request were omitted', () => {
  const script = new Script();
  const success = Array.from({ length: 100 }, (_, i) => op.put(`k${i}`, 'x'.repeat(500)));
  script.send(op.txn({ success }))();
  expect(script.trace).toEqual([
    'txn do { put "k0" = "<500 bytes>"; put "k1" = "<500 bytes>" } and 98 more items -> ok',
  ]);
});

it('abridged() marks a shortened range result as incomplete, and keeps leased keys', () => {
  const kvs = Array.from({ length: 20 }, (_, i) => ({ key: `k${i}` }));
  expect(abridged({ kvs, more: false })).toEqual({ kvs: kvs.slice(0, 2), omitted: 18, more: true });
  const leasedRange = { kvs: [...kvs, { key: 'l', lease: '7' }], more: false };
  expect(abridged(leasedRange)).toEqual(leasedRange);
});

it('a trace always shows the offending step, even among many similar or later steps', () => {
  const script = new Script();
  for (let i = 0; i < 100; i++) script.send(op.range(`k${i}`))('no');
  for (let i = 100; i < 200; i++) script.fault(`step ${i}`);
  script.markedIndex = 50;
  const lines = script.trace;
  expect(lines).toHaveLength(103);
  expect(lines.slice(0, 2)).toEqual([
    expect.stringMatching(/^get "k0" .* \(97 similar steps not shown\)$/),
    expect.stringMatching(/^get "k50" .* <-- offending step$/),
  ]);
  expect(lines.at(-1)).toContain('step 199');
});

it('a trace keeps the deletion of a range that has the key of the offending read', () => {
  const script = new Script();
  for (let i = 10; i < 90; i++) script.send(op.delete(`k${i}`, { end: `k${i + 1}` }))();
  script.send(op.range('k50a'))();
  script.markedIndex = -1;
  expect(script.trace.filter((line) => line.includes('"k51"'))).toHaveLength(1);
});
