/** What a night says about the input that it did not use, and about the state of its folder. */
import { CLOCK_SKEW_SECONDS_MAX } from '../../../reports/nights/ownData';
import { ORDER_FILE } from '../../../reports/result/runOrder';
import { counted, listed } from '../../base/helpers/words';
import { durationText } from '../../etcd/advice';
import type { NightlyOptions, NightSettings } from './options';
import type { NightsFolder } from './state';

/** A part may be left out on purpose, with `--only`, so its flags are no reason to refuse. */
export function unusedFlagWarnings(
  options: NightlyOptions,
  { parts }: NightSettings,
): readonly string[] {
  const hasAdvise = parts.includes('advise');
  const hasDrill = parts.includes('drill');
  const readsCluster = options.observe !== undefined && (hasAdvise || hasDrill);
  const flagsByUse: readonly (readonly [boolean, readonly (keyof NightlyOptions)[]])[] = [
    [hasDrill, ['backup', 'from', 'etcdutl', 'timeLimit', 'maxAge', 'minKeys']],
    [hasAdvise, ['metrics']],
    [hasAdvise || hasDrill, ['memoryLimit']],
    [readsCluster, ['observe', 'cacert', 'cert', 'key', 'serverName', 'user']],
    [parts.includes('tests'), ['env', 'entrypoint', 'searchMinutes']],
  ];
  const unused = flagsByUse
    .flatMap(([isUsed, names]) => (isUsed ? [] : names))
    .filter((name) => options[name] !== undefined)
    .map((name) => `--${name.replaceAll(/[A-Z]/g, '-$&').toLowerCase()}`);
  if (unused.length === 0) return [];
  return [`Warning: no part of this night uses ${listed(unused)}`];
}

export function folderWarnings(folder: NightsFolder): readonly string[] {
  const { runs, unreadable } = folder.earlier;
  const { lockProblem, startedAt } = folder;
  const behindSeconds = (Date.parse(runs[0]?.startedAt ?? '') - startedAt.getTime()) / 1_000;
  const paths = unreadable.map(({ path }) => path);
  const problems = [
    lockProblem !== undefined &&
      `${folder.path} is not locked against another night: ${lockProblem}`,
    behindSeconds > CLOCK_SKEW_SECONDS_MAX &&
      `the clock is ${durationText(behindSeconds)} behind that of the previous night`,
    folder.isOrderDamaged && `${ORDER_FILE} was damaged, so the clock has ordered the earlier runs`,
    paths.length > 0 &&
      `the comparison omits ${counted(paths.length, 'damaged run')}: ${listed(paths, 3)}`,
  ];
  return problems.flatMap((problem) => (problem ? `Warning: ${problem}` : []));
}
