/** A password stays valid when the cost changes. */
import { scryptSync } from 'node:crypto';

import { hashPassword, isPassword } from './passwords';

it.each([4, 10, 12])('a hash of cost %d is checked by a member with another cost', async (cost) => {
  const hash = await hashPassword('right', cost);
  expect(await isPassword('right', hash, 5)).toBe(true);
  expect(await isPassword('wrong', hash, 5)).toBe(false);
});

it.each([
  [16_384, ''],
  [256, '\x04'],
])('a stored hash with N = %d stays readable', async (N, suffix) => {
  const salt = 'sixteen bytes...';
  const hash = salt + scryptSync('right', salt, 32, { N }).toString('latin1') + suffix;
  expect(await isPassword('right', hash, 6)).toBe(true);
});

it('a user without a password cannot log in', async () => {
  expect(await isPassword('', '', 4)).toBe(false);
});
