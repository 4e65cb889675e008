/**
 * Declares tests whose outcome depends on the timing of an open-ended search. A miss says nothing
 * about a commit, so they run only with SEARCHES=all, which the nightly workflow sets.
 */
export function describeSearch(title: string, tests: () => void): void {
  describe(title, () => {
    if (process.env['SEARCHES'] === 'all') tests();
    else it.todo('skipped: an open-ended search needs SEARCHES=all');
  });
}
