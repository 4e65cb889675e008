import { counted, listed, shortened } from './words';

test('counted() uses the singular noun for 1 and the plural for other counts', () => {
  expect([0, 1, 2].map((count) => counted(count, 'key'))).toEqual(['0 keys', '1 key', '2 keys']);
  expect(counted(2, 'entry', 'entries')).toBe('2 entries');
});

test('listed() joins words up to a limit and summarizes the rest as "and N more"', () => {
  const joinedLists = [0, 1, 2, 3, 5].map((length) => listed([...'abcde'].slice(0, length), 3));
  expect(joinedLists).toEqual(['', 'a', 'a and b', 'a, b and c', 'a, b, c and 2 more']);
});

test('shortened() truncates only strings that exceed the length limit', () => {
  expect([shortened('abc', 3), shortened('abcd', 3)]).toEqual(['abc', 'abc...']);
});
