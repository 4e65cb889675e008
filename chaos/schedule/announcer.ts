/** Prints each finding when it is made, so that nobody has to wait for the end of a long run. */
import type { CheckResult } from '../../reports';

/** It may return a promise for the end of the work that these results cause. */
export type Announce = (test: string, results: readonly CheckResult[]) => unknown;

/** Returns a function that prints the findings among a test's results, each title once. */
export function announcer(print: (line: string) => void): Announce {
  const titles = new Set<string>();
  return (test, results) => {
    for (const result of results) {
      if (result.verdict !== 'fail' || result.symptomOf !== undefined) continue;
      const { title, aliases } = result.finding;
      // A defect with aliases was known before the run.
      if (!titles.has(title) && aliases === undefined) print(`${test}: FOUND: ${title}`);
      titles.add(title);
    }
  };
}
