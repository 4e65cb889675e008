/**
 * Types for exported options that accept more than in an earlier release.
 *
 * Never widen another option; add a new one instead. `any` keeps both the readers and the writers
 * of a field compiling, but it breaks an exhaustive `switch`, and no other type serves all three.
 */

/** The only type that accepts the new values and is also assignable to the earlier type. */
// oxlint-disable-next-line typescript/no-explicit-any
export type Unchecked = any;

/** `Options` whose `Field`s are `any`, so that programs that expect the earlier types compile. */
export type Widened<Options, Field extends keyof Options> = Omit<Options, Field> & {
  readonly [Name in keyof Pick<Options, Field>]: Unchecked;
};
