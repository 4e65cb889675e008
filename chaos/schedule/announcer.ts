/** Prints each finding when it is made, so that nobody has to wait for the end of a long run. */
import type { CheckResult } from '../../reports';

export type Announce = (test: string, results: readonly CheckResult[]) => void;

/** Returns a function that prints the findings among a test's results, each signature once. */
export function announcer(print: (line: string) => void): Announce {
  const signatures = new Set<string>();
  return (test, results) => {
    for (const result of results) {
      if (result.verdict !== 'fail' || result.symptomOf !== undefined) continue;
      const { signature, title, aliases } = result.finding;
      // A defect with aliases was known before the run.
      if (!signatures.has(signature) && aliases === undefined) print(`${test}: FOUND: ${title}`);
      signatures.add(signature);
    }
  };
}
