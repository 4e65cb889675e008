/** The flags of `crucible mutants`, whose implementation exists only in a source checkout. */
export interface MutantsFlags {
  readonly dir: string;
  readonly only?: readonly string[];
  readonly seeds: number;
  readonly workers: number;
  readonly shrinkRuns: number;
  readonly json?: boolean;
  readonly list?: boolean;
  readonly verbose?: boolean;
  readonly store?: string;
  readonly minutes?: number;
}
