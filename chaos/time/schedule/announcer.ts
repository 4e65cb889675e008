/** Prints each finding when it is made, so that nobody has to wait for the end of a long run. */
import type { PropertyResult } from '../../../reports';

type Announce = (test: string, results: readonly PropertyResult[]) => void;

/** Returns a function that prints the findings among a test's results, each title once. */
export function announcer(print: (line: string) => void): Announce {
  const titles = new Set<string>();
  return (test, results) => {
    for (const result of results) {
      if (result.verdict !== 'fail' || result.symptomOf !== undefined) continue;
      const { title } = result.finding!;
      if (!titles.has(title)) print(`${test}: FOUND: ${title}`);
      titles.add(title);
    }
  };
}
