/** `--baseline accepted:DIR`: the etcd that a nightly job has accepted, with its own flags. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import type { TargetChoice } from '../../chaos';
import { findBinary } from '../../chaos/targets/etcdProcess';
import { orUsageError, UsageError } from '../runtime/command/usageError';
import { readText } from '../runtime/textFile';
import { parseEtcdFlags } from './verify/memberOptions';
import type { TargetOptions } from './verify/targetOptions';

const PREFIX = 'accepted:';
const FLAGS_BYTES_MAX = 65_536;

/** Returns undefined if the baseline is named in another way. */
export function acceptedBuildIn(
  baseline: string,
): Pick<TargetOptions, 'target' | 'etcdFlags'> | undefined {
  if (!baseline.startsWith(PREFIX)) return undefined;
  const directory = baseline.slice(PREFIX.length);
  const file = join(directory, 'flags');
  const etcdFlags = orUsageError(`--baseline: ${file}`, () =>
    parseEtcdFlags(readText(file, FLAGS_BYTES_MAX)),
  );
  return { target: `etcd:${directory}/etcd`, etcdFlags };
}

function partsOf(choice: TargetChoice): Readonly<Record<string, string>> {
  if (choice.kind !== 'etcd' || choice.newer)
    throw new UsageError(`--baseline ${PREFIX}DIR needs a target with one etcd binary`);
  const hash = createHash('sha256').update(readFileSync(findBinary(choice.binary ?? 'etcd')));
  return { binary: hash.digest('hex').slice(0, 12), flags: choice.flags?.join(' ') ?? 'none' };
}

/** Says how the target differs from the accepted build. */
export function changesSince(accepted: TargetChoice, target: TargetChoice): readonly string[] {
  const old = partsOf(accepted);
  return Object.entries(partsOf(target)).flatMap(([name, value]) =>
    old[name] === value ? [] : `${name}: ${old[name]} → ${value}`,
  );
}
