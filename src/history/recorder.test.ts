/** Tests that reading the recorder's output gives back the recorded history. */

import { readHistory } from './read';
import { HistoryRecorder } from './recorder';
import type { RecordedCompletion } from './types';

function recording(times: readonly number[] = []) {
  const lines: string[] = [];
  let at = 0;
  const clock = (): number => times[at++] ?? at;
  const sink = { write: (line: string) => lines.push(line) };
  const recorder = new HistoryRecorder({ clock, sink, meta: { name: 'test' } });
  return { recorder, lines };
}

describe('HistoryRecorder', () => {
  test('writes each event to its output sink before the recording call returns', () => {
    const { recorder, lines } = recording();
    const id = recorder.invoke({ process: 0, f: 'write', key: 'x', value: 1 });
    expect(lines).toHaveLength(2);
    recorder.complete(id, { type: 'ok', value: 1, rev: 2 });
    expect(lines).toHaveLength(3);
    expect(lines.every((line) => line.endsWith('\n'))).toBe(true);
  });

  test('keeps the same history in memory as it writes to the sink', () => {
    const { recorder, lines } = recording();
    const write = recorder.invoke({ process: 0, f: 'write', key: 'x', value: 1, member: 'a' });
    const read = recorder.invoke({ process: 1, f: 'read', key: 'x' });
    recorder.fault({ fault: 'kill', phase: 'inject', targets: ['a'] });
    recorder.complete(read, { type: 'ok', value: null, rev: 1, mod: 0 });
    recorder.complete(write, { type: 'info', error: 'timeout' });
    recorder.invoke({ process: 2, f: 'read', key: 'x' });
    recorder.watch([{ rev: 2, key: 'x', value: 1 }]);
    recorder.close();
    const { operations, ...rest } = readHistory(lines.join(''));
    expect(operations.map(({ line }) => line)).toEqual([2, 3, 7]);
    const withoutLines = operations.map(({ line: _, ...operation }) => operation);
    expect({ ...rest, operations: withoutLines }).toEqual(recorder.history());
  });

  test('copies values, so that later mutation does not change the history', () => {
    const { recorder } = recording();
    const document = { name: 'a' };
    const read = recorder.invoke({ process: 0, f: 'read', key: 'x' });
    recorder.complete(read, { type: 'ok', value: document });
    document.name = 'b';
    expect(recorder.history().operations[0]!.output).toEqual({ name: 'a' });
  });

  test('rejects an unknown outcome and keeps the operation open', () => {
    const { recorder } = recording();
    const read = recorder.invoke({ process: 0, f: 'read', key: 'x' });
    const misspelled = { type: 'OK' as 'ok' };
    expect(() => recorder.complete(read, misspelled)).toThrow('"type" must be "ok", "fail" or');
    expect(recorder.openCount).toBe(1);
  });

  test('merges fields from addMeta into the meta of the history', () => {
    const { recorder, lines } = recording();
    recorder.addMeta({ judge: { faults: 3 } });
    recorder.close();
    expect(recorder.history().meta).toEqual({
      name: 'test',
      recorder: 'raft-crucible',
      judge: { faults: 3 },
    });
    expect(readHistory(lines.join(''))).toEqual(recorder.history());
    const second = ['{"meta":{"name":"second"}}\n', '{"moreMeta":{"seed":"s"}}\n'];
    const { sections } = readHistory([...lines, ...second].join(''));
    expect(sections?.map(({ meta }) => meta)).toEqual([
      { name: 'test', recorder: 'raft-crucible', judge: { faults: 3 } },
      { name: 'second', seed: 's' },
    ]);
  });

  test('ignores a completion after close, leaving the operation indeterminate', () => {
    const { recorder, lines } = recording();
    const id = recorder.invoke({ process: 0, f: 'read' });
    recorder.close();
    recorder.complete(id, { type: 'ok', value: 3 });
    expect(lines).toHaveLength(2);
    expect(recorder.history().operations[0]).toMatchObject({ outcome: 'info', return: Infinity });
  });

  test('clamps times when the clock goes backwards', () => {
    const { recorder } = recording([5, 3.4, 9]);
    const id = recorder.invoke({ process: 0, f: 'read' });
    recorder.complete(id, { type: 'ok', value: null });
    expect(recorder.history().operations[0]).toMatchObject({ call: 5, return: 5 });
  });

  test('rejects the completion of an operation that is not open', () => {
    const { recorder } = recording();
    const id = recorder.invoke({ process: 0, f: 'read' });
    recorder.complete(id, { type: 'ok', value: null });
    expect(() => recorder.complete(id, { type: 'ok' })).toThrow('operation 0 completes without');
  });

  test('throws from history() if there were more events than it keeps in memory', () => {
    const recorder = new HistoryRecorder({ clock: () => 0, eventsKeptMax: 2 });
    recorder.complete(recorder.invoke({ process: 0, f: 'read' }), { type: 'ok', value: null });
    expect(() => recorder.history()).toThrow('more than 2 events');
  });
});

test.each<[string, RecordedCompletion, object]>([
  ['get', { type: 'info', error: 'Error: 404' }, { outcome: 'info' }],
  ['get', { type: 'fail', error: 'Error: Not Found' }, { outcome: 'fail' }],
  ['get', { type: 'ok', value: 'NotFound' }, { output: 'NotFound' }],
  ['get', { type: 'ok', value: { ok: false } }, { outcome: 'info' }],
  ['cas', { type: 'info', error: 'value mismatch' }, { outcome: 'info' }],
  ['cas', { type: 'ok', value: true }, { outcome: 'ok' }],
  ['cas', { type: 'ok', value: false }, { outcome: 'fail' }],
  ['cas', { type: 'ok', value: { succeeded: false } }, { outcome: 'fail' }],
  // This may be the value that the cas found, or the revision that it created.
  ['cas', { type: 'ok', value: 7 }, { outcome: 'info' }],
])('a %s that ends with %j has %j, both live and saved', (f, completion, expected) => {
  const { recorder, lines } = recording();
  const value = f === 'cas' ? [1, 2] : null;
  recorder.complete(recorder.invoke({ process: 0, f, key: 'x', value }), completion);
  const histories = [recorder.history(), readHistory(lines.join(''))];
  for (const { operations } of histories) expect(operations).toMatchObject([expected]);
});
