/** Bisects builds for the first one with a failure, skipping those too old to replay it. */

/** The result of replaying a failure on a build. `unknown` means that it could not be replayed. */
export type BuildResult = 'bad' | 'good' | 'unknown';

export type Bisection =
  | { readonly tryNext: string }
  /** The first bad build. `isExact` says whether the build before it is known to be good. */
  | { readonly first: string; readonly isExact: boolean };

/** Returns the next build to try, or the first bad one. `builds` are oldest first; one is bad. */
export function bisect(
  builds: readonly string[],
  results: ReadonlyMap<string, BuildResult>,
): Bisection {
  const first = builds.findIndex((build) => results.get(build) === 'bad');
  if (first === -1) throw new Error('cannot bisect without a failing build');
  const lastGood = builds.slice(0, first).findLastIndex((build) => results.get(build) === 'good');
  const untried: readonly string[] = builds
    .slice(lastGood + 1, first)
    .filter((build) => !results.has(build));
  if (untried.length === 0) {
    return { first: builds[first]!, isExact: first > 0 && lastGood === first - 1 };
  }
  return { tryNext: untried[untried.length >> 1]! };
}
