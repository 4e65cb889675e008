/** Two additions to Jest's `toEqual`. A tester that returns `undefined` lets Jest decide. */
type Tester = (a: unknown, b: unknown) => boolean | undefined;

/** Deeper values may be circular. */
const DEPTH_MAX = 24;

/**
 * Jest takes `[undefined]` for `[]`, so a test that expects no failures would pass on a failure
 * that lacks the field which it lists.
 */
const differInLength: Tester = (a, b) =>
  Array.isArray(a) && Array.isArray(b) && a.length !== b.length ? false : undefined;

/** Properties compare large plain values, at which Jest is slow. */
function isSameData(a: unknown, b: unknown, depth: number): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || !a || !b) return Object.is(a, b);
  const prototype: unknown = Object.getPrototypeOf(a);
  if (prototype !== Object.getPrototypeOf(b) || depth > DEPTH_MAX) return false;
  if (a instanceof Uint8Array) return Buffer.compare(a, b as Uint8Array) === 0;
  if (prototype !== Object.prototype && prototype !== Array.prototype) return false;
  const keys = Reflect.ownKeys(a) as (keyof object)[];
  return (
    keys.length === Reflect.ownKeys(b).length &&
    keys.every((key) => Object.hasOwn(b, key) && isSameData(a[key], b[key], depth + 1))
  );
}

// @types/jest lacks this method.
(expect as unknown as { addEqualityTesters(testers: Tester[]): void }).addEqualityTesters([
  differInLength,
  (a, b) => isSameData(a, b, 0) || undefined,
]);
