/** Identifies the part of a test run that one machine executes, such as shard 2 of 4. */
export interface Shard {
  /** 1-based shard number, at most `count`. */
  readonly index: number;
  readonly count: number;
}
