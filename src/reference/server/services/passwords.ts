/**
 * Hashes passwords with scrypt. A stored hash is the salt and the derived key, followed by one byte
 * with the cost if that is not the default.
 */
import { randomBytes, scrypt, timingSafeEqual, type ScryptOptions } from 'node:crypto';
import { promisify } from 'node:util';

/** As with etcd's bcrypt cost, each step doubles the work, and the default takes about 50 ms. */
export const hashCosts = { min: 4, usual: 10, max: 12 } as const;
const SALT_BYTES = 16;
const KEY_BYTES = 32;

function deriveKey(password: string, salt: Buffer, cost: number): Promise<Buffer> {
  const options = { N: 2 ** (cost + 4), maxmem: 2 ** (cost + 15) };
  const derive = promisify<string, Buffer, number, ScryptOptions, Buffer>(scrypt);
  return derive(password, salt, KEY_BYTES, options);
}

export async function hashPassword(password: string, cost: number): Promise<string> {
  const salt = randomBytes(SALT_BYTES);
  const suffix = Buffer.from(cost === hashCosts.usual ? [] : [cost]);
  return Buffer.concat([salt, await deriveKey(password, salt, cost), suffix]).toString('latin1');
}

/** An empty hash matches no password, but takes the time of `cost`, so timing reveals nothing. */
export async function isPassword(password: string, hash: string, cost: number): Promise<boolean> {
  if (hash === '') return hashPassword(password, cost).then(() => false);
  const bytes = Buffer.from(hash, 'latin1');
  const end = SALT_BYTES + KEY_BYTES;
  const salt = bytes.subarray(0, SALT_BYTES);
  const actual = await deriveKey(password, salt, bytes[end] ?? hashCosts.usual);
  return timingSafeEqual(actual, bytes.subarray(SALT_BYTES, end));
}
