import { ProgressLine } from './progress';

test.each([true, false])(
  'a log line of a store cannot control the output (terminal: %s)',
  (isTTY) => {
    let text = '';
    const progress = new ProgressLine({ isTTY, write: (chunk: string) => (text += chunk) });
    progress.update('m1: \u001b[2J');
    progress.line('m1 exited: \u001b[32m\nok');
    expect(text).toContain('m1: \\u001b[2J');
    expect(text).toContain('m1 exited: \\u001b[32m\n  ok\n');
  },
);

function progressOn(stream: { isTTY: boolean; rows?: number }) {
  const state = { nowMs: 0, text: '' };
  const write = (chunk: string) => (state.text += chunk);
  return { state, progress: new ProgressLine({ ...stream, write }, () => state.nowMs) };
}

test('a log of 20 minutes has every event, and few lines besides', () => {
  const { state, progress } = progressOn({ isTTY: false });
  for (; state.nowMs < 1_200_000; state.nowMs += 200) {
    progress.update(`${state.nowMs} ms`, ['a part']);
    if (state.nowMs % 60_000 === 0) progress.line('event');
  }
  const lines = state.text.trimEnd().split('\n');
  expect(lines.filter((line) => line === 'event')).toHaveLength(20);
  expect(lines.length).toBeLessThan(35);
});

test('a terminal shows as many parts as fit, and erases them before an event', () => {
  const { state, progress } = progressOn({ isTTY: true, rows: 3 });
  progress.update('1 s', ['a', 'b', 'c']);
  progress.line('event');
  const [erase, up] = ['\u001b[K', '\u001b[A'];
  expect(state.text).toBe(`\r${erase}1 s\n  a\n  b\r${erase}${up}${erase}${up}${erase}event\n`);
});
