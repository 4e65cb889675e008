import { evidencePhrases } from './runReport';

test.each([
  ['keys', 'key'],
  ['watches', 'watch'],
  ['entries', 'entry'],
  ['renewed leases', 'renewed lease'],
  ['answers after the first', 'answer after the first'],
  ['ms at most', 'ms at most'],
  ['s without a write', 's without a write'],
  ['raced with a fault', 'raced with a fault'],
])('evidencePhrases uses plural and singular nouns: "2 %s" and "1 %s"', (plural, singular) => {
  const phrases = [2, 1].flatMap((count) => evidencePhrases({ counts: { [plural]: count } }));
  expect(phrases).toEqual([`2 ${plural}`, `1 ${singular}`]);
});

it('evidence shows plain labels for counts that are stored under older names', () => {
  const counts = { played: 1, 'broken promises': 2 };
  expect(evidencePhrases({ counts })).toEqual(['1 run', '2 failed checks']);
});
