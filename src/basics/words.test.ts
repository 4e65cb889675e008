import { counted, listed, shortened } from './words';

test('a noun agrees with its count', () => {
  expect([0, 1, 2].map((count) => counted(count, 'key'))).toEqual(['0 keys', '1 key', '2 keys']);
  expect(counted(2, 'entry', 'entries')).toBe('2 entries');
});

test('a list names so many words, and counts the rest', () => {
  const texts = [0, 1, 2, 3, 5].map((length) => listed([...'abcde'].slice(0, length), 3));
  expect(texts).toEqual(['', 'a', 'a and b', 'a, b and c', 'a, b, c and 2 more']);
});

test('only a text beyond the limit is cut', () => {
  expect([shortened('abc', 3), shortened('abcd', 3)]).toEqual(['abc', 'abc...']);
});
