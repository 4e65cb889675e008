/** Why a failure does not fail its run. `reports/verdict/decide.ts` gives these reasons. */

/** Reports quote these clauses, and the manual's table is generated from them. */
export const excuseReasons = {
  entry: 'an entry names the finding or its check',
  trigger: 'it repeats the plan of an accepted finding, or goes away without its trigger',
  release: 'it is a known defect of an accepted release',
  consequence: 'the checker derives it from an excused failure in the same history',
  baseline: 'the baseline has it too',
  rare: 'it is rare in the reruns, and the baseline or its release is known to have it',
  earlierNight: 'an earlier night has reported it',
  apiDeviation: 'only a deviation of the API',
} as const;

export interface Excuse {
  readonly reason: keyof typeof excuseReasons;
  /** The name that matched in known.yaml, or the id of the failure that this one follows from. */
  readonly name?: string | undefined;
  /** Where the accepting entry stands. */
  readonly file?: string | undefined;
  readonly line?: number | undefined;
}

/** What a row of a table, or a change in it, gets from the decision on its failure. */
export interface Excused {
  readonly excuse?: Excuse | undefined;
  /** The excuse for people, with the reason and the expiry date of its entry. */
  readonly known?: string;
}
