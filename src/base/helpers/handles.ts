/** An exhaustiveness check for the fields of a type, which costs nothing at run time. */

/** The same as `T`, but a compile error if `T` has a field that is not among `Names`. */
export type Handles<T extends Record<Exclude<keyof T, Names>, never>, Names> = T;
