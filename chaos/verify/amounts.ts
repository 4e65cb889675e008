/** The work of each part of `verify`. It is the same on every machine, and for every store. */
import { CASES_DEFAULT } from '../searches/explore/explore';

/** A part does a number of things or, if the user asks for that, works for a time. */
export type Amount = { readonly count: number } | { readonly seconds: number };

export interface Amounts {
  /** Simulated runs of the reference store. */
  readonly simulation: Amount;
  /** Generated cases of `explore`. Spare time adds more. */
  readonly cases: number;
  /** Random request sequences that are compared with the model. */
  readonly requests: Amount;
  /** Operations of each workload that get a response, or the time for all workloads together. */
  readonly workloads: Amount;
  /** Each short situation, or as many as fit a time. */
  readonly situations: 'all' | { readonly seconds: number };
}

export const defaultAmounts = {
  simulation: { count: 25 },
  cases: CASES_DEFAULT,
  requests: { count: 100 },
  workloads: { count: 3_000 },
  situations: 'all',
} as const satisfies Amounts;

/** The amount of a part that does not run. */
export const nothing = { seconds: 0 } as const;

export function isNothing(amount: Amount | 'all'): boolean {
  return amount !== 'all' && 'seconds' in amount && amount.seconds === 0;
}
