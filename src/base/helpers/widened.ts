/** Types for exported options that accept more than in an earlier release. */

/** The only type that accepts the new values and is also assignable to the earlier type. */
// oxlint-disable-next-line typescript/no-explicit-any
export type Unchecked = any;

/**
 * `Options` whose `Field`s are read as `any`, so that programs which expect their earlier types
 * still compile. Assignments are checked as before: a value must fit both sides of an intersection.
 */
export type Widened<Options, Field extends keyof Options> = Options & {
  readonly [Name in keyof Pick<Options, Field>]: Unchecked;
};
