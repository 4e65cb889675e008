/**
 * Makes arrays of different lengths unequal. Jest's `toEqual` takes `[undefined]` for `[]`, so a
 * test that expects no failures would pass on a failure that lacks the field which it lists.
 */
type Tester = (a: unknown, b: unknown) => boolean | undefined;

// @types/jest lacks this method.
(expect as unknown as { addEqualityTesters(testers: Tester[]): void }).addEqualityTesters([
  (a, b) => (Array.isArray(a) && Array.isArray(b) && a.length !== b.length ? false : undefined),
]);
