/**
 * Keeps the first recordings of recent builds, so that a comparison need not record its baseline.
 *
 * Invariant: a cached fact only raises a suspicion. Every difference is confirmed on both builds.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';

import { maskedResult } from '../../../../reports/result/maskedResult';
import { packageDirectory } from '../../../../src/base/runtime/packageDirectory';
import { writeAtomically } from '../../../../src/base/runtime/writeAtomically';
import type { TargetChoice } from '../../../cluster/targets/makeTarget';
import { findBinary } from '../../../cluster/targets/processes/etcdProcess';
import { Recording, type Fact, type Part, type StoredRecord } from '../facts';
import type { Recorder } from '../recorder';

type Cached = Pick<Recording, 'incidents' | 'skipped' | 'flags' | 'table'> & {
  readonly facts: readonly Fact[];
};

/** Each file has about 200 kB. */
const FILES_MAX = 20;
const SUFFIX = '.record.gz';

function folderOf({ CRUCIBLE_CACHE: own, XDG_CACHE_HOME: shared }: NodeJS.ProcessEnv): string {
  return own ?? join(shared || join(homedir(), '.cache'), 'raft-crucible');
}

/** Returns nothing if the cache is off, or if a build may run programs that we do not know. */
export function cacheFileOf(choice: TargetChoice, profile: string): string | undefined {
  const folder = folderOf(process.env);
  const isKnown = choice.kind === 'reference' || (choice.kind === 'etcd' && !choice.newer);
  // With users, `validate` and `verify` make different tables.
  if (folder === '' || !isKnown || choice.runtime !== 'process' || choice.auth) return undefined;
  const binary = choice.kind === 'etcd' ? readFileSync(findBinary(choice.binary || 'etcd')) : '';
  if (binary.slice(0, 2).toString() === '#!') return undefined;
  const settings = { ...choice, binary: undefined, coverage: undefined, profile };
  const hash = createHash('sha256').update(binary).update(JSON.stringify(settings));
  // Another version of this program may record other facts under the same names.
  for (const area of ['chaos', 'models', 'src']) {
    const own = join(packageDirectory(), 'dist', area);
    for (const file of readdirSync(own, { recursive: true, encoding: 'utf8' }).sort())
      if (file.endsWith('.js')) hash.update(readFileSync(join(own, file)));
  }
  return join(folder, hash.digest('hex').slice(0, 32) + SUFFIX);
}

function read(file: string): Record<string, Cached> {
  try {
    return JSON.parse(gunzipSync(readFileSync(file)).toString()) as Record<string, Cached>;
  } catch {
    return {};
  }
}

/** Gives a recorder the parts that its cache has, and returns them. */
export function loadCache(recorder: Recorder): StoredRecord {
  const { cacheFile } = recorder;
  const all = Object.entries(cacheFile === undefined ? {} : read(cacheFile));
  const recordings = all.map(([name, { facts, ...rest }]) => {
    const recording = Object.assign(new Recording(), rest);
    for (const fact of facts) recording.add(fact);
    return [name, recording] as const;
  });
  const usable = new Map(recordings.filter(([, one]) => recorder.hasAllFlags(one)));
  recorder.adopt(usable);
  return usable;
}

/** Adds the parts that a recorder has finished. A cache that cannot be written only costs time. */
export async function saveCache(recorder: Recorder, parts: readonly Part[]): Promise<void> {
  const { cacheFile } = recorder;
  if (cacheFile === undefined || recorder.wasRebuilt) return;
  const all = read(cacheFile);
  for (const { name } of parts.filter(({ needsBoth }) => !needsBoth)) {
    const recording = await recorder.recorded(name)?.catch(() => undefined);
    // Another machine may have what a part has lacked here.
    if (!recording || recording.error || recording.failure || !recorder.hasAllFlags(recording))
      continue;
    const { facts, incidents, skipped, flags, table } = recording;
    // Only the target's facts need their plans.
    const plain = [...facts.values()].map(({ step: _, ...fact }) => fact);
    all[name] = { facts: plain, skipped, flags, ...maskedResult({ incidents, table }) };
  }
  try {
    const folder = dirname(cacheFile);
    // The files hold the requests that crash a build.
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    writeAtomically(cacheFile, gzipSync(JSON.stringify(all)));
    const files = readdirSync(folder).flatMap((one) =>
      one.endsWith(SUFFIX) ? join(folder, one) : [],
    );
    files.sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
    for (const file of files.slice(FILES_MAX)) rmSync(file);
  } catch (error) {
    if (!(error as NodeJS.ErrnoException).code) throw error;
  }
}
