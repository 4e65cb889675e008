/**
 * Fast checks that find a lock acquired twice without a possible release in between.
 *
 * If owners are known, each holds the lock from the return of its acquire to the call of its
 * release. If any client may release, consecutive acquires need some release between them.
 */

import { NEVER, type Decider, type Partition } from '../checker/decider';
import { deciderOf, failureOf, type Describe } from '../deciders';

const METHOD = 'holders';

interface Hold {
  readonly owner: string;
  readonly by: number;
  readonly from: number;
  readonly until: number;
}

function releasesIn({ operations }: Partition): readonly number[] {
  return operations.flatMap(({ f, outcome }, i) =>
    f === 'release' && outcome !== 'fail' ? i : [],
  );
}

function holdsOf(part: Partition, ownerOf: Describe): Hold[] {
  const { operations, call, ret } = part;
  const releases = Map.groupBy(releasesIn(part), (i) => ownerOf(operations[i]!));
  const nextRelease = new Map<string, number>();
  return operations.flatMap((operation, by): readonly Hold[] => {
    if (operation.f !== 'acquire' || operation.outcome !== 'ok') return [];
    const owner = ownerOf(operation);
    // Skip the owner's releases that returned before this acquire; a concurrent one may count.
    const list = releases.get(owner) ?? [];
    let at = nextRelease.get(owner) ?? 0;
    while (at < list.length && ret[list[at]!]! <= call[by]!) at++;
    nextRelease.set(owner, at);
    const next = list[at];
    return [{ owner, by, from: ret[by]!, until: next === undefined ? NEVER : call[next]! }];
  });
}

/** Returns a check that finds two owners who held the lock at the same time. */
export function lockHolders(ownerOf: Describe, describe: Describe): Decider {
  return (part) => {
    const holds = holdsOf(part, ownerOf).filter(({ from, until }) => from < until);
    holds.sort((a, b) => a.from - b.from);
    let longest: Hold | undefined;
    for (const hold of holds) {
      if (longest !== undefined && longest.owner !== hold.owner && hold.from < longest.until) {
        const { process } = part.operations[longest.by]!;
        const why = `process ${process} already held the lock and had not called release`;
        const conflict = { culprit: hold.by, involved: [longest.by], why, isMinimal: true };
        return failureOf(METHOD, part, conflict, describe, { state: `held by ${longest.owner}` });
      }
      if (longest === undefined || hold.until > longest.until) longest = hold;
    }
    return undefined;
  };
}

/** Returns a check that finds two consecutive acquires with no release between them. */
export function lockReleases(describe: Describe): Decider {
  return deciderOf(METHOD, describe, (part) => {
    const { operations, call, ret } = part;
    const releases = releasesIn(part);
    let calledCount = 0;
    const isReleased = (since: number, until: number): boolean => {
      while (calledCount < releases.length && call[releases[calledCount]!]! < until) calledCount++;
      let at = calledCount - 1;
      while (at >= 0 && call[releases[at]!]! >= until) at--;
      while (at >= 0 && ret[releases[at]!]! <= since) at--;
      return at >= 0;
    };
    let previousAcquire: number | undefined;
    for (let i = 0; i < operations.length; i++) {
      if (operations[i]!.f !== 'acquire' || operations[i]!.outcome !== 'ok') continue;
      const [first, second] = [previousAcquire, i];
      previousAcquire = i;
      if (first === undefined) continue;
      const end = Math.max(ret[first]!, ret[second]!);
      if (isReleased(call[first]!, end)) continue;
      const why = `process ${operations[first]!.process} acquired the lock, and nobody released it`;
      return { culprit: second, involved: [first], why, isMinimal: true };
    }
    return undefined;
  });
}
