/** Compares two profiles in the text format of Go's pprof, to find the code that has grown. */
import { KIB } from '../../../src/base/helpers/sizes';

/** A function that allocates memory, or in which goroutines wait. */
export interface Site {
  /** The function, without any line, so that the name survives a patch. */
  readonly name: string;
  /** Whether the store's authors wrote it. Otherwise its stack has only shared code. */
  readonly isOwn: boolean;
  /** The function with its line and its callers, for people. */
  readonly frames: string;
  readonly amount: number;
  /** The variance of the amount, which a heap profile estimates from samples. */
  readonly variance: number;
}

/** The sites of one profile, by their names. */
export type Sites = ReadonlyMap<string, Site>;

interface Frame {
  readonly name: string;
  readonly file: string;
}

/** A heap record begins with its objects and bytes, and a goroutine record with its count. */
const RECORD = /^([1-9]\d*)(?:: (\d+) \[.*\])? @.*\n((?:#.*\n)+)/gm;
const FRAME = /^#\t\S+\t+(.+?)(?:\+0x\w+)?\t+(.+)$/gm;
const FRAMES_SHOWN = 3;
/** V8 scales its samples by itself, and the reference store takes one in this many bytes. */
const SCALED_PERIOD_BYTES = 16 * KIB;

const standardPackages = [
  'runtime|internal|sync|reflect|context|time|bytes|strings|strconv|bufio|io|os|net|fmt|errors',
  'sort|slices|maps|container|crypto|encoding|compress|log|regexp|math|database|syscall|vendor',
];
const commonModules = [
  'google\\.golang\\.org|golang\\.org|go\\.uber\\.org|go\\.opentelemetry\\.io',
  'github\\.com/(?:golang|google|gogo|prometheus|grpc-ecosystem|soheilhy|sirupsen)',
];
const OF_RUNTIME = new RegExp(`^(?:${standardPackages.join('|')})[./]`);
const OF_LIBRARY = new RegExp(`^(?:${commonModules.join('|')})/`);

function isOfRuntime({ name, file }: Frame): boolean {
  return OF_RUNTIME.test(name) || file.startsWith('node:');
}

function isOfLibrary(frame: Frame): boolean {
  return isOfRuntime(frame) || OF_LIBRARY.test(frame.name) || frame.file.includes('node_modules/');
}

function isGenerated({ file }: Frame): boolean {
  return /\.pb(?:\.gw)?\.go:|(?:^|\/)src\/api\//.test(file);
}

export function sitesIn(profile: string): Sites {
  const periodBytes = Number(/@ heap\/(\d+)/.exec(profile)?.[1]) / 2;
  const sites = new Map<string, Site>();
  const shownAmounts = new Map<string, number>();
  for (const [, count, bytes, stack] of profile.matchAll(RECORD)) {
    if (/pprof|heapProfile/.test(stack!)) continue;
    const own = { ...siteOf(stack!), ...estimateOf(Number(count), bytes, periodBytes) };
    const { amount = 0, variance = 0, frames = own.frames } = sites.get(own.name) ?? {};
    // A function may allocate in several lines, of which the report shows the largest.
    const isLargest = own.amount > (shownAmounts.get(own.name) ?? 0);
    if (isLargest) shownAmounts.set(own.name, own.amount);
    sites.set(own.name, {
      ...own,
      frames: isLargest ? own.frames : frames,
      amount: amount + own.amount,
      variance: variance + own.variance,
    });
  }
  return sites;
}

/** Returns each site with its growth as the amount, the largest first. */
export function grownSites(before: Sites, after: Sites): readonly Site[] {
  const grown = [...after.values()].map((site) => {
    const { amount = 0, variance = 0 } = before.get(site.name) ?? {};
    return { ...site, amount: site.amount - amount, variance: site.variance + variance };
  });
  return grown.filter(({ amount }) => amount > 0).sort((a, b) => b.amount - a.amount);
}

function estimateOf(
  count: number,
  bytesText: string | undefined,
  periodBytes: number,
): Pick<Site, 'amount' | 'variance'> {
  if (bytesText === undefined) return { amount: count, variance: 0 };
  const bytes = Number(bytesText);
  if (periodBytes <= 1) return { amount: bytes, variance: bytes * SCALED_PERIOD_BYTES };
  // A small object is less likely to be sampled, so each of its samples stands for more.
  const chance = 1 - Math.exp(-bytes / count / periodBytes);
  const amount = bytes / chance;
  return { amount, variance: (amount ** 2 * (1 - chance)) / count };
}

/** Libraries and generated code allocate on behalf of their callers, so those name the site. */
function siteOf(stack: string): Pick<Site, 'name' | 'isOwn' | 'frames'> {
  const all = [...stack.matchAll(FRAME)].map(([, name, file]) => ({ name: name!, file: file! }));
  const ofStore = all.filter((frame) => !isOfLibrary(frame));
  const own = ofStore.filter((frame) => !isGenerated(frame));
  const outsideRuntime = all.filter((frame) => !isOfRuntime(frame));
  const frames = [own, ofStore, outsideRuntime].find(({ length }) => length > 0) ?? all;
  const shown = frames
    .slice(0, FRAMES_SHOWN)
    .map(({ name, file }) => `${lastPartOf(name)} (${lastPartOf(file)})`);
  return { name: nameOf(frames[0]), isOwn: own.length > 0, frames: shown.join(' < ') };
}

function nameOf({ name, file }: Frame = { name: 'unknown', file: '' }): string {
  // The name of a JavaScript function lacks its module.
  const module = /([^/]+)\.[cm]?[jt]s(?::\d+)?$/.exec(file)?.[1];
  const plain = lastPartOf(name.replaceAll(/\[.*\]/g, '')).replace(/(?:\.func\d+|\.\d+)+$/, '');
  return [module ?? [], plain.replaceAll(/[^\w.]/g, '')].flat().join('.');
}

function lastPartOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}
