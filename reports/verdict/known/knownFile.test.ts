/** Tests parsing of hand-written known.yaml files. */
import { KnownFailuresError, parseKnownFailures } from './knownFailures';
import { knownLine } from './knownLines';
import { unmatchableNotes } from './knownNotes';

it.each(['', '\n', '# Nothing yet.\n', '---\n# Nothing yet.\n', '[]'])(
  'parseKnownFailures finds no entries in: %j',
  (text) => {
    expect(parseKnownFailures(text)).toEqual([]);
  },
);

it('parseKnownFailures reads entries with a signature, with a check id, and plain ids', () => {
  const text = [
    '- { finding: "crash:a.(*b).c@c.go:1", reason: &why ours, until: 2028-02-29, target: etcd }',
    '- { promise: a, reason: *why, until: 2027-03-31 }',
    '- etcd-io/etcd#18667',
  ].join('\n');
  const id = 'etcd-io/etcd#18667';
  expect(parseKnownFailures(text)).toEqual([
    { finding: 'crash:a.(*b).c@c.go:1', reason: 'ours', until: '2028-02-29', target: 'etcd' },
    { promise: 'a', reason: 'ours', until: '2027-03-31' },
    { finding: id, promise: id, reason: 'listed as a known failure' },
  ]);
});

it('the key check and the earlier key promise are read alike, and check is written', () => {
  const line = '- { check: "watch-*", reason: later, until: 2027-03-31 }';
  const entries = parseKnownFailures(`${line}\n${line.replace('check', 'promise')}`);
  expect(entries.map(({ promise }) => promise)).toEqual(['watch-*', 'watch-*']);
  expect(entries.map(knownLine)).toEqual([line, line]);
});

it.each([
  ['- { check: a, promise: b, reason: b, until: 2027-03-31 }', 'has "check" twice'],
  ['- *-alive', 'put the pattern in quotes: "*-alive"'],
  ['- { promise: *-alive, reason: b, until: 2027-03-31 }', 'in quotes: "*-alive"'],
  ['- { finding: a, reason: b, until: 2027-02-30 }', 'until "2027-02-30" is not a valid date'],
  ['- { finding: a, reason: b, until: 31.03.2027 }', 'write it as 2027-03-31'],
  ['- { finding: a, reason: " ", until: 2027-03-31 }', 'reason is empty'],
  ['- reason:\n  finding: a\n  until: 2027-03-31', 'reason is empty'],
  ['- reason: #123\n  finding: a\n  until: 2027-03-31', '"#" begins a comment'],
  ['- { finding: a, reason: b, c, until: 2027-03-31 }', 'has a comma in quotes'],
  ['- { promise: [a, b], reason: b, until: 2027-03-31 }', 'check must be a single value'],
  ['- { finding: [a, b], reason: b, until: 2027-03-31 }', 'finding must be a single value'],
  ['- { promise: a }', 'no reason and no until'],
  ['- { finding: a, promise: a, reason: b, until: 2027-03-31 }', 'keep one of them'],
  ['- { finding: a, reason: b, until: 2027-03-31, why: c }', '"why" is not one of the fields'],
  ['- { release: 3.7, reason: b, until: 2027-03-31 }', 'write it as etcd 3.7.5'],
  ['- { finding: a, release: etcd 3.7.5, reason: b, until: 2027-03-31 }', 'keep one of them'],
  ['- { finding: a, also: b, reason: b, until: 2027-03-31 }', 'also must be a list'],
  ['\t- a', 'indented with a tab'],
  ['-', 'an entry must be an id'],
  ['finding: a', 'must be a list'],
  ['[', 'An entry looks like this'],
])('parseKnownFailures reports the line number of an invalid entry: %j', (entry, message) => {
  const read = () => parseKnownFailures(`# Ours.\n${entry}`);
  expect(read).toThrow(KnownFailuresError);
  expect(read).toThrow(message);
  expect(read).toThrow(/^line 2: /);
});

it.each([
  '- { finding: #22209, reason: a, until: 2027-03-31 }',
  '- finding: #22209 # Ours.\r\n  reason: a\r\n  until: 2027-03-31',
  '- #22209',
  '- "#22209"',
  '- etcd#22209',
  '- https://github.com/etcd-io/etcd/issues/22209#issuecomment-1',
  '- { finding: "https://github.com/etcd-io/etcd/pull/22209/", reason: a, until: 2027-03-31 }',
  '- #1\n  finding: etcd-io/etcd#22209\n  reason: a\n  until: 2027-03-31',
])('parseKnownFailures reads the number or URL of an issue: %j', (text) => {
  const entries = parseKnownFailures(text);
  expect(entries).toMatchObject([{ finding: 'etcd-io/etcd#22209' }]);
  expect(unmatchableNotes(entries)).toEqual([]);
});

it.each([
  ['#1', 1],
  ['https://example.com/bugs/7', 1],
  ['kv/durable', 1],
  ['watch-*', 1],
  ['Acknowledged writes were lost', 1],
  ['explore:wrong:users', 0],
  ['crash:main.(*a).b@src/b.go:1', 0],
])('the finding %j gets %i warnings that it can match nothing', (finding, count) => {
  const entries = parseKnownFailures(
    JSON.stringify([{ finding, reason: 'a', until: '2027-03-31' }]),
  );
  expect(unmatchableNotes(entries)).toHaveLength(count);
});

it('parseKnownFailures reads a number as an issue in a name, but not in a checksum', () => {
  const text = '- { finding: a, reason: b, until: 2027-03-31, also: [22209], facts: [22209] }';
  expect(parseKnownFailures(text)).toMatchObject([
    { also: ['etcd-io/etcd#22209'], facts: ['22209'] },
  ]);
});
