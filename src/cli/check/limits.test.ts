/** Tests the resource limits of `crucible check`, and its progress line. */
import { ProgressLine } from '../../base/runtime/command/progress';
import { parsed, rejection } from '../testing/parseWords';
import { CheckMonitor, progressText } from './checkMonitor';
import { MIB } from '../../base/helpers/sizes';

describe('the resource limits of crucible check', () => {
  test.each([
    [
      '--budget-ms 100 --memory-mib 64 --nodes-max 1000 --threads 0',
      { budgetMs: 100, memoryMib: 64, nodesMax: 1000, threads: 0 },
    ],
    ['--budget-ms 5', { budgetMs: 5 }],
    ['--budget-ms 0.5 --nodes-max 99.6', { budgetMs: 0.5, nodesMax: 100 }],
    [
      '--budget-ms 1e18 --memory-mib 1e9 --nodes-max 1e18',
      { budgetMs: 1e18, memoryMib: 1e9, nodesMax: 1e18 },
    ],
    ['--budget-ms 2m --memory-mib 2GiB', { budgetMs: 120_000, memoryMib: 2_048 }],
  ])('are parsed from %s', async (flags, limits) => {
    expect((await parsed(`check h.jsonl ${flags}`)).opts()).toEqual(limits);
  });

  test.each([
    ['--budget-ms', '0', 'greater than 0'],
    ['--memory-mib', '-5', 'greater than 0'],
    ['--nodes-max', 'many', 'greater than 0'],
    ['--threads', '65', 'at most 64'],
    ['--threads', '', '0 or a whole number'],
  ])(
    'are rejected if invalid, naming the option and its value: %s %s',
    async (flag, text, rule) => {
      const message = (await rejection(`check h.jsonl ${flag}=${text}`)).replaceAll(/\s+/g, ' ');
      for (const part of [flag, `'${text}'`, rule]) expect(message).toContain(part);
    },
  );
});

const progress = {
  nodes: 1_234_567,
  bytes: 12.4 * MIB,
  reached: 57,
  returns: 200,
  key: 'x',
  parts: 3,
  partsDone: 1,
};

describe('a long-running check', () => {
  test('shows its progress on one line, and clears that line at the end', () => {
    let output = '';
    const stream = { isTTY: true, columns: 200, write: (text: string) => (output += text) };
    const monitor = new CheckMonitor(new ProgressLine(stream, () => 0), () => undefined);
    monitor.begin();
    monitor.report('h.jsonl', progress);
    monitor.end();
    expect(output).toBe(`\r\u001b[K${progressText('h.jsonl', progress)}\r\u001b[K`);
    expect(progressText('h.jsonl', progress)).toBe(
      'h.jsonl: 1 of 3 partitions done, key x, 1,234,567 configurations searched, ' +
        'at return 57 of 200, 12 MiB',
    );
  });

  test('handles Ctrl-C only while worker threads are running', async () => {
    const listenerCount = process.listenerCount('SIGINT');
    const monitor = new CheckMonitor(undefined, () => undefined);
    monitor.begin();
    monitor.report('h.jsonl', progress);
    expect(process.listenerCount('SIGINT')).toBe(listenerCount);
    await new Promise((resolve) => setImmediate(resolve));
    expect(process.listenerCount('SIGINT')).toBe(listenerCount + 1);
    monitor.end();
    expect(process.listenerCount('SIGINT')).toBe(listenerCount);
  });
});
