/** The track record: the defects that runs found in each release, as stored in `measured.json`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { diagnose, type PropertyResult } from '../../reports';
import { checkIdOf } from '../../reports/result/checkNames';
import { compareVersions } from '../../reports/defects/upstreamIssue';

/** A defect seen in one release. It has no text, which could disclose an unreported crash. */
export interface Sighting {
  /** Id of the check that failed. */
  readonly check: string;
  /** Id of the upstream issue, if the finding matched one. */
  readonly issue?: string;
  /** For etcd: how long the check took to fail. Workloads have no such time. */
  readonly seconds?: number;
  /** For etcd: whether a default run found the defect. */
  readonly inDefaultRun?: true;
  /** For kine: the databases on which the defect was found. */
  readonly databases?: readonly string[];
}

export interface ReleaseRecord {
  readonly store: 'etcd' | 'kine';
  readonly version: string;
  /** The value of `--minutes`, if a run used that flag. */
  readonly minutes?: number;
  readonly machine: string;
  readonly sightings: readonly Sighting[];
}

type Run = readonly PropertyResult[];

export const RECORD_FILE = join(__dirname, 'measured.json');

export function readRecord(): readonly ReleaseRecord[] {
  return JSON.parse(readFileSync(RECORD_FILE, 'utf8')) as readonly ReleaseRecord[];
}

/** Formats the record as JSON with one sighting per line, which keeps its diffs readable. */
export function formatRecord(record: readonly ReleaseRecord[]): string {
  const json = JSON.stringify(record, null, 2);
  return `${json.replaceAll(/\{\s+"check"[^}]*\}/g, (text) => text.replaceAll(/\s+/g, ' '))}\n`;
}

/** Replaces all releases of the measured stores, and keeps those of the other stores. */
export function withMeasured(
  record: readonly ReleaseRecord[],
  measured: readonly ReleaseRecord[],
): readonly ReleaseRecord[] {
  const kept = record.filter(({ store }) => !measured.some((release) => release.store === store));
  return [...kept, ...measured].sort(
    (a, b) => a.store.localeCompare(b.store, 'en') || compareVersions(a.version, b.version),
  );
}

/** Returns the first finding for each defect, keyed by its issue, or else by its check. */
function sightingsIn(run: Run, name: string, version: string): ReadonlyMap<string, Sighting> {
  const sightings = diagnose({ properties: run, target: { name, version } }).map(
    ({ witness, upstream }): Sighting => {
      const { seconds } = witness.evidence;
      return {
        check: checkIdOf(witness),
        ...(upstream && { issue: upstream.id }),
        ...(name === 'etcd' && seconds !== undefined && { seconds: Math.ceil(seconds) }),
      };
    },
  );
  return new Map(sightings.reverse().map((one) => [one.issue ?? one.check, one]));
}

function byCheck(a: Sighting, b: Sighting): number {
  return a.check.localeCompare(b.check, 'en') || (a.issue ?? '').localeCompare(b.issue ?? '', 'en');
}

/** Joins the findings of a default run and of a run of the situations that need minutes. */
export function etcdSightings(version: string, byDefault: Run, long: Run): readonly Sighting[] {
  const inDefaultRun = sightingsIn(byDefault, 'etcd', version);
  return [...new Map([...inDefaultRun, ...sightingsIn(long, 'etcd', version)])]
    .map(([key, one]): Sighting => (inDefaultRun.has(key) ? { ...one, inDefaultRun: true } : one))
    .sort(byCheck);
}

/** Joins the findings of one run on each database. */
export function kineSightings(version: string, sqlite: Run, postgres: Run): readonly Sighting[] {
  const joined = new Map<string, Sighting>();
  for (const [database, run] of Object.entries({ SQLite: sqlite, PostgreSQL: postgres })) {
    for (const [key, sighting] of sightingsIn(run, `kine on ${database}`, version)) {
      const databases = [...(joined.get(key)?.databases ?? []), database];
      joined.set(key, { ...sighting, databases });
    }
  }
  return [...joined.values()].sort(byCheck);
}
