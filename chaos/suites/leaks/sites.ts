/** Compares two profiles in the text format of Go's pprof, to find the code that has grown. */

/** A heap record begins with its objects and bytes, and a goroutine record with its count. */
const RECORD = /^(\d+)(?:: (\d+) \[.*\])? @.*\n((?:#.*\n)+)/gm;
const FRAME = /^#\t\S+\t+(.+?)(?:\+0x\w+)?\t+(.+)$/gm;
/** These frames of Go and Node allocate or wait on behalf of their callers. */
const RUNTIME_FRAME = /\t(?:runtime|internal|sync)[./]|\tnode:/;
const SITES_SHOWN = 3;
/** The profile has only samples, so a site with less of the largest growth is probably noise. */
const SHARE_MIN = 1 / 3;

/** Returns the stacks that have gained the most bytes or goroutines, the largest first. */
export function grownSites(before: string, after: string, depth: number): readonly string[] {
  const earlier = sitesIn(before, depth);
  const grown = [...sitesIn(after, depth)]
    .map(([site, amount]) => ({ site, growth: amount - (earlier.get(site) ?? 0) }))
    .sort((a, b) => b.growth - a.growth);
  return grown
    .filter(({ growth }) => growth > 0 && growth >= SHARE_MIN * grown[0]!.growth)
    .slice(0, SITES_SHOWN)
    .map(({ site }) => site);
}

function sitesIn(profile: string, depth: number): ReadonlyMap<string, number> {
  const periodBytes = Number(/@ heap\/(\d+)/.exec(profile)?.[1]) / 2;
  const sites = new Map<string, number>();
  for (const [, count, bytes, stack] of profile.matchAll(RECORD)) {
    if (count === '0' || /pprof|heapProfile/.test(stack!)) continue;
    // A small object is less likely to be sampled, so each of its samples stands for more.
    const chance = 1 - Math.exp(-Number(bytes) / Number(count) / periodBytes);
    const site = siteOf(stack!, depth);
    sites.set(site, (sites.get(site) ?? 0) + (bytes ? Number(bytes) / chance : Number(count)));
  }
  return sites;
}

function siteOf(stack: string, depth: number): string {
  const frames = [...stack.matchAll(FRAME)];
  const own = frames.filter(([line]) => !RUNTIME_FRAME.test(line));
  return (own.length > 0 ? own : frames)
    .slice(0, depth)
    .map(([, name, file]) => `${name!.split('/').at(-1)} (${file!.split('/').at(-1)})`)
    .join(' < ');
}
