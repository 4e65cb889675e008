/**
 * Measures the track record: which defects `crucible verify` finds in releases of etcd and kine.
 *
 *   npm run track-record -- [--minutes N] [--out DIRECTORY] [--write] [RELEASE...]
 *
 * A release is a binary, or a name like `etcd-3.7.4` or `kine-0.17.8`, which is built with Go. kine
 * also needs PostgreSQL and a C compiler. The default is the newest releases
 * (`trackRecord/releases.ts`). Runs are cached in the directory by version, so only a new release
 * is run: about 9 minutes for etcd, and 4 for kine. `--minutes` is the time of each run on kine.
 *
 * The results are printed. With `--write` they instead replace the measured stores' entries in
 * `trackRecord/measured.json`, from which docs/reference/known-defects.md is generated.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

import { needsMinutes, situations } from '../chaos';
import { describeEnvironment } from '../chaos/run/report';
import type { PropertyResult } from '../reports';
import type { StoredResult } from '../reports/result/resultFile';
import {
  etcdSightings,
  formatRecord,
  kineSightings,
  readRecord,
  RECORD_FILE,
  withMeasured,
  type ReleaseRecord,
} from './trackRecord/record';
import { newestReleases, pathWith, releaseOf, type Release } from './trackRecord/releases';

const ROOT = join(__dirname, '..');
const SCRIPT = join(ROOT, 'dist', 'src', 'cli', 'main.js');
const OUTPUT_BYTES_MAX = 256 * 2 ** 20;

const machine = describeEnvironment()['processors']!;
const { values: flags, positionals: releaseNames } = parseArgs({
  allowPositionals: true,
  options: {
    minutes: { type: 'string', default: '2' },
    out: { type: 'string', default: join('reports', 'runs', 'track-record') },
    write: { type: 'boolean', default: false },
  },
});

/** Runs `crucible verify` on a release, unless the run is cached, and returns its check results. */
function verify(release: Release, run: string, options: readonly string[]): PropertyResult[] {
  const name = `${release.store}-${release.version}-${run}`;
  const cacheFile = join(flags.out, `${name}.json`);
  if (!existsSync(cacheFile)) {
    process.stderr.write(`${name}: crucible verify ${options.join(' ')}\n`);
    const argv = [SCRIPT, 'verify', ...options, '--out', join(flags.out, name), '--json'];
    const { status, signal, stdout } = spawnSync(process.execPath, argv, {
      encoding: 'utf8',
      env: { ...process.env, PATH: pathWith(release, flags.out) },
      maxBuffer: OUTPUT_BYTES_MAX,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    // The exit codes up to 2 are verdicts; any other is an error.
    if (status === null || status > 2) throw new Error(`${name} exited with ${status ?? signal}`);
    writeFileSync(cacheFile, stdout);
  }
  return [...(JSON.parse(readFileSync(cacheFile, 'utf8')) as StoredResult).properties];
}

function etcdRecord(release: Release): ReleaseRecord {
  const { store, version } = release;
  const target = ['--target', 'etcd'];
  const byDefault = verify(release, 'default', target);
  const names = situations.filter(needsMinutes).map(({ name }) => name);
  // Spare time would go to repeats, so the budget fits just one run of each.
  const seconds = 1.1 * Math.max(...situations.map((situation) => situation.seconds));
  const selection = [`--only=${names.join(',')}`];
  const budget = `--situation-seconds=${Math.ceil(seconds)}`;
  const long = verify(release, 'long', [...target, ...selection, budget]);
  return { store, version, machine, sightings: etcdSightings(version, byDefault, long) };
}

function kineRecord(release: Release): ReleaseRecord {
  const { store, version } = release;
  const minutes = Number(flags.minutes);
  const options = ['--profile', 'kubernetes', '--minutes', String(minutes)];
  const verifyOn = (database: string): PropertyResult[] =>
    verify(release, `${database}-${minutes}-minutes`, [
      ...options,
      `--target=cluster:kine-${database}`,
    ]);
  const [sqlite, postgres] = [verifyOn('sqlite'), verifyOn('postgres')];
  const sightings = kineSightings(version, sqlite, postgres);
  return { store, version, minutes, machine, sightings };
}

mkdirSync(flags.out, { recursive: true });
const measured = (releaseNames.length > 0 ? releaseNames : newestReleases())
  .map((name) => releaseOf(name, flags.out))
  .map((release) => (release.store === 'etcd' ? etcdRecord(release) : kineRecord(release)));
if (flags.write) {
  writeFileSync(RECORD_FILE, formatRecord(withMeasured(readRecord(), measured)));
  process.stderr.write('Now update the page: UPDATE_DOCS=1 npx jest knownDefectsPage\n');
} else process.stdout.write(formatRecord(measured));
