import { sequenceDiagram, type DiagramArrow } from './sequenceDiagram';

function arrow(from: number, to: number, sentMs: number, atMs: number): DiagramArrow {
  const label = '{"type":"append_entries","te...';
  return { from, to, sentMs, atMs, label, title: '', colour: 'blue', isDropped: false };
}

const arrows = [arrow(0, 1, 0, 1), arrow(0, 2, 0, 1), arrow(2, 0, 1, 1), arrow(1, 0, 1, 2)];
const { markup } = sequenceDiagram(['a', 'b', 'c'], arrows, [{ lane: 0, atMs: 2, text: '{note' }]);
const numbers = (pattern: RegExp): number[] =>
  [...markup.matchAll(pattern)].map(([, text]) => Number(text));

it('keeps the long labels of simultaneous messages and notes a line apart', () => {
  const heights = numbers(/\sy="([\d.]+)"[^>]*>\{/g).sort((a, b) => a - b);
  expect(heights).toHaveLength(5);
  for (const [i, y] of heights.slice(1).entries()) expect(y - heights[i]!).toBeGreaterThan(11);
});

it('starts a reply where its request arrived', () => {
  const [starts, ends] = [numbers(/y1="(\d+)" x2/g), numbers(/x2="\d+" y2="(\d+)"/g)];
  // The last arrow is painted first.
  expect(starts.slice(0, 2)).toEqual([ends[3], ends[2]]);
});
