/** Tests which lines of a diff count, and how they are found in a profile. */
import { changeSections } from '../../../reports/result/changeText';
import { parseDiff } from './diff';
import { reachOf } from './reach';

const diffOf = (path: string, ...lines: string[]) =>
  [`--- a/old`, `+++ ${path}`, ...lines, ''].join('\n');

it.each([
  ['added code', ['@@ -4,2 +4,4 @@', ' a', '+b', '+c', ' d'], [5, 6]],
  ['a replaced line', ['@@ -4 +4 @@', '-a', '\\ No newline at end of file', '+b'], [4]],
  ['a deletion', ['@@ -4,3 +4,2 @@', ' a', '-b', ' c'], [5]],
  ['a deletion without context', ['@@ -5 +4,0 @@', '-b'], [5]],
  ['a line that looks like a header', ['@@ -0,0 +1,2 @@', '+++ x', '+b'], [1, 2]],
  ['only comments and blank lines', ['@@ -0,0 +1,2 @@', '+\t// a', '+'], undefined],
])('a diff with %s has the right lines', (_, lines, expected) => {
  const text = diffOf('b/a.go', ...lines);
  for (const form of [text, text.replaceAll('\n', '\r\n')])
    expect(parseDiff(form).get('a.go')).toEqual(expected);
});

it('a diff keeps only Go code that is no test, under its real name', () => {
  const paths = ['b/a_test.go', 'b/README.md', '/dev/null', '"b/\\303\\274.go"', 'x y.go\t2026'];
  const text = paths.map((path) => diffOf(path, '@@ -0,0 +1 @@', '+a')).join('');
  expect([...parseDiff(text).keys()]).toEqual(['ü.go', 'x y.go']);
});

it('an empty diff is valid, and another file is not', () => {
  expect(parseDiff('').size).toBe(0);
  expect(() => parseDiff('package main')).toThrow('not a unified diff');
});

it('the report lists the lines that no block has reached, and the files without counters', () => {
  const profile = new Map([
    ['example.com/store/server/v3/kv/put.go:3.1,4.9 1', true],
    ['example.com/store/server/v3/kv/put.go:4.9,9.2 2', false],
    ['example.com/store/other/server/kv/put.go:1.1,20.2 1', true],
  ]);
  const diff = new Map([
    ['server/kv/put.go', [1, 4, 5, 6, 8]],
    ['client/put.go', [1]],
  ]);
  const [section] = changeSections({ reach: { ...reachOf(diff, profile), profile: 'out' } });
  expect(section!.items.map(({ text }) => text)).toEqual([
    'The tests reached 1 of 4 changed lines with code (out).',
    'Not reached: server/kv/put.go:5-6, 8',
    'No counters in this build: client/put.go',
  ]);
});

const gitPatch = (blobs: string, hunk: string, [a, b] = ['a/', 'b/']) =>
  `diff --git ${a}b/x.go ${b}b/x.go\nindex ${blobs}\n--- ${a}b/x.go\n+++ ${b}b/x.go\n${hunk}\n`;
const CHANGE = '@@ -4 +4 @@\n-a\n+b';
const first = gitPatch('1111111..2222222', CHANGE);
const comments = gitPatch('2222222..3333333', '@@ -1,0 +2,2 @@\n+// a\n+// b');
const RENAME = ['diff --git a/b/x.go b/y.go', 'rename from b/x.go', 'rename to y.go'].join('\n');

it.each([
  ['mnemonic prefixes', gitPatch('', CHANGE, ['c/', 'w/']), 'b/x.go,4'],
  ['no prefixes', gitPatch('', CHANGE, ['', '']), 'b/x.go,4'],
  ['two folders', `--- /tmp/old/b/x.go\t2026\n+++ new/b/x.go\t2026\n${CHANGE}`, 'b/x.go,4'],
  ['colours', first.replaceAll(/^.+/gm, '\u001b[1m$&\u001b[m'), 'b/x.go,4'],
  ['a carriage return in a line', first.replace('-a', '-a\rc'), 'b/x.go,4'],
  ['a series', `${first}-- \n2.39\n\nSubject: more\n---\n${comments}`, 'b/x.go,6'],
  ['a later rename', first + RENAME, 'y.go,4'],
  ['a later removal', first + comments.replace('+++ b/b/x.go', '+++ /dev/null'), ''],
])('a diff with %s is read rightly', (_, text, expected) => {
  expect([...parseDiff(text)].join()).toBe(expected);
});

it.each([
  ['do not follow each other', comments + first],
  ['combined diff', gitPatch('', '@@@ -1 -1 +1 @@@\n++a')],
  ['cut off', gitPatch('', '@@ -1,9 +1,9 @@\n a')],
  ['compares words', gitPatch('', '@@ -1 +1 @@\n[-a-]{+b+}')],
])('a diff is refused with the cause "%s"', (cause, text) => {
  expect(() => parseDiff(text)).toThrow(cause);
});

it('no line is called unreached if a member has lost its counters', () => {
  const files = [{ file: 'a.go', lines: [1] }];
  const [section] = changeSections({ reach: { profile: '', lineCount: 1, lostCount: 1, files } });
  expect(section!.items.at(-1)!.text).toBe('Not measured: a.go:1');
});
