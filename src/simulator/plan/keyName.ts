/** Names the keys, which a plan refers to by number. */
const keyNames = new Map<number, string>();

/** Returns one interned string per key, because every member compares and hashes it often. */
export function keyName(key: number): string {
  let name = keyNames.get(key);
  if (name === undefined) keyNames.set(key, (name = `k${key}`));
  return name;
}
