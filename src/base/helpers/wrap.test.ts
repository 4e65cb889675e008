/** Wrapping keeps all text, and keeps together what a reader may copy. */
import fc from 'fast-check';
import { copyable, fitLines, wrap } from './wrap';

it('wrapped text has the same words, and a line is too long only if it cannot be broken', () => {
  const word = fc.stringMatching(/^[a-z.,/]{1,50}$/);
  fc.assert(
    fc.property(
      fc.array(word, { minLength: 1 }),
      fc.integer({ min: 10, max: 99 }),
      (words, width) => {
        const lines = wrap(words.join(' '), width);
        expect(lines.join(' ')).toBe(words.join(' '));
        expect(lines.filter((line) => line.length > width && line.includes(' '))).toEqual([]);
      },
    ),
  );
});

it('wrapping drops no character of any text', () => {
  fc.assert(
    fc.property(
      fc.string({ unit: fc.constantFrom(' ', '"', '`', 'a', '1', ':', '--', '\n', 's') }),
      (text) => {
        expect(fitLines(text, 6).replaceAll(/\s/g, '')).toBe(text.replaceAll(/\s/g, ''));
      },
    ),
  );
});

it.each([
  '--minutes 25',
  '"etcdctl snapshot save"',
  '`crucible verify --target etcd --only requests`',
  '(etcdctl role grant-permission ROLE --prefix=true readwrite crucible/)',
  'crucible check reports/runs/latest',
])('wrapping does not break %s', (piece) => {
  expect(wrap(`now do this: ${piece}`, 16)).toContain(piece);
});

it('a line for copying follows its label if it fits, and otherwise stands alone', () => {
  expect(copyable('run: ', 'a b', 8)).toEqual(['run: a b']);
  expect(copyable('run: ', 'a b c d e f', 8)).toEqual(['run:', 'a b c d e f']);
});

it.each(['a', '-', ' ', '`a '])('wrapping copes with a megabyte of "%s"', (text) => {
  expect(wrap(text.repeat(2 ** 20), 80).length).toBeGreaterThan(0);
});
