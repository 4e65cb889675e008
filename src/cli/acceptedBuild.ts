/** `--baseline accepted:DIR`: the etcd that a nightly job has accepted, with its own flags. */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import type { TargetChoice } from '../../chaos';
import { findOnPath } from '../../chaos/cluster/targets/processes/etcdProcess';
import { ACCEPTED_PREFIX, changesBetween, type NightlyBuild } from '../../reports/nights/builds';
import { orUsageError, UsageError } from '../base/runtime/command/usageError';
import { readText } from '../base/runtime/textFile';
import { parseEtcdFlags } from './pastedFlags';
import type { TargetOptions } from './verify/targetOptions';

const FLAGS_BYTES_MAX = 65_536;

type BuildOptions = Pick<TargetOptions, 'target' | 'etcdFlags'>;

/**
 * Returns the accepted build, and then the one that it has replaced, if the folder keeps that.
 * Returns none if the baseline is named in another way.
 */
export function acceptedBuildsIn(baseline: string): readonly BuildOptions[] {
  if (!baseline.startsWith(ACCEPTED_PREFIX)) return [];
  const directory = baseline.slice(ACCEPTED_PREFIX.length);
  const previous = join(directory, 'previous');
  return (existsSync(join(previous, 'etcd')) ? [directory, previous] : [directory]).map(buildIn);
}

function buildIn(directory: string): BuildOptions {
  const file = join(directory, 'flags');
  const etcdFlags = orUsageError(`--baseline: ${file}`, () =>
    parseEtcdFlags(readText(file, FLAGS_BYTES_MAX)),
  );
  return { target: `etcd:${directory}/etcd`, etcdFlags };
}

function partsOf(choice: TargetChoice): NightlyBuild {
  if (choice.kind !== 'etcd' || choice.newer)
    throw new UsageError(`--baseline ${ACCEPTED_PREFIX}DIR needs a target with one etcd binary`);
  // A missing binary is reported later, as the result of a run.
  const path = findOnPath(choice.binary ?? 'etcd');
  const hash = path && createHash('sha256').update(readFileSync(path)).digest('hex');
  return { binary: hash?.slice(0, 12) ?? '', flags: choice.flags ?? [] };
}

/** Says how the target differs from an accepted build. */
export function changesSince(accepted: TargetChoice, target: TargetChoice): readonly string[] {
  return changesBetween(partsOf(accepted), partsOf(target));
}
