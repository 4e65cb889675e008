/** `crucible rehearse` without `--to`: a recovery drill, which is stored like any other run. */
import { accessSync, constants, existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { InvalidArgumentError } from 'commander';

import { deniedText } from '../../../chaos/operate/rehearsal/drill/backup';
import { drill } from '../../../chaos/operate/rehearsal/drill/drill';
import { reachesOutside } from '../../../chaos/operate/rehearsal/drill/members';
import { restoreToolFor } from '../../../chaos/cluster/restore';
import { versionOf } from '../../../chaos/cluster/targets/processes/binaryVersions';
import { findBinary } from '../../../chaos/cluster/targets/processes/etcdProcess';
import type { CliInvocation } from '../../../reports';
import {
  AGE_HOURS_DEFAULT,
  DRILL_TARGET,
  timedSteps,
  type DrillFigures,
} from '../../../reports/result/drills';
import { writeAtomically } from '../../base/runtime/writeAtomically';
import { startTask } from '../../base/runtime/command/interrupt';
import { UsageError } from '../../base/runtime/command/usageError';
import { parseMemoryLimit, duration } from '../units';
import type { Flags, OptionsOf } from '../flags';
import { positiveInteger } from '../numbers';
import { warnOnError } from '../notify';
import { finishRun, planOf, runFlags } from '../runOutput';
import { runWithReport } from '../runWithReport';
import { scratchDirectory } from '../scratchDirectory';
import { readEtcdFlags } from '../pastedFlags';
import { liveAccessOf, type LiveAccess } from '../advise/liveAccess';
import { accessFlags } from '../verify/target';
import { endpointsFlag } from '../verify/targetChoice';
import { binariesOf } from './binaries';
import { sampleCluster } from './liveSample';

export const drillSettingFlags = {
  '--etcd-flags <flags>': {
    help: 'the flags of your members; names, files, URLs and TLS are dropped',
    parse: parseDrillFlags,
  },
  '--time-limit <limits>': {
    help:
      `fail a slower step: 2m, or restore=5m,failover=3s; ` +
      `the steps are ${timedSteps.join(', ')}`,
    parse: parseTimeLimits,
  },
  '--memory-limit <size>': {
    help: 'fail if a member uses more memory, such as 4GiB',
    parse: parseMemoryLimit,
  },
  '--max-age <time>': {
    help: `fail a night whose backup is older, such as 8d (default: ${AGE_HOURS_DEFAULT}h)`,
    parse: duration('hours'),
  },
  '--min-keys <n>': {
    help: 'fail a night whose backup has fewer keys without a lease (default: compare the nights)',
    parse: positiveInteger,
  },
} satisfies Flags;

export const drillFlags = {
  ...drillSettingFlags,
  '--observe <endpoints>': {
    help: 'a live cluster to compare the backup with',
    parse: endpointsFlag['--endpoints <urls>'].parse,
  },
  ...accessFlags,
  ...runFlags,
} satisfies Flags;

type DrillOptions = OptionsOf<typeof drillFlags> & {
  readonly from: string;
  readonly etcdutl?: string;
  readonly html?: string;
};

/** The drill's own certificates would not meet these conditions. */
const TLS_CONDITION = /^--?(?:[\w-]+-allowed-\w+|host-whitelist|cipher-suites|tls-m\w+-version)=/;

export function parseDrillFlags(text: string): readonly string[] {
  return readEtcdFlags(text, (flag) => reachesOutside(flag) || TLS_CONDITION.test(flag));
}

/** A limit without a name applies to the steps that have none of their own. */
export function parseTimeLimits(
  text: string,
  earlier: DrillFigures['seconds'] = {},
): DrillFigures['seconds'] {
  if (/\d,\d/.test(text))
    throw new InvalidArgumentError('A comma separates limits; write a decimal as in 1.5m.');
  const items = text
    .replaceAll(/\s*=\s*/g, '=')
    .trim()
    .split(/\s*,\s*|\s+(?=[\w-]+=)/);
  if (items.filter((item) => !item.includes('=')).length > 1)
    throw new InvalidArgumentError('Only one limit can be without the name of a step.');
  const limits = { ...earlier };
  for (const item of items) {
    const [, name, time] = /^(?:(.*)=)?(.*)$/s.exec(item)!;
    const seconds = duration('seconds', { max: 86_400 })(time!);
    const named = timedSteps.find((step) => step === name);
    if (name === undefined) for (const step of timedSteps) limits[step] ??= seconds;
    else if (named !== undefined) limits[named] = seconds;
    else throw new InvalidArgumentError(`The steps are ${timedSteps.join(', ')}.`);
  }
  return limits;
}

function assertReadable(backup: string): void {
  try {
    if (statSync(backup, { throwIfNoEntry: false })) accessSync(backup, constants.R_OK);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new UsageError(code === 'EACCES' ? deniedText(backup) : `${backup}: ${message}`);
  }
}

function programsFor(backup: string, { from, etcdutl }: DrillOptions) {
  assertReadable(backup);
  const [binary, ...others] = binariesOf('--from', from);
  if (others.length > 0) throw new UsageError('--from: a drill runs one version of etcd');
  const command = findBinary(binary!);
  const etcd = { command, version: versionOf(command) };
  return { etcd, tool: restoreToolFor(etcd, etcdutl) };
}

function observedCluster(options: DrillOptions): LiveAccess | undefined {
  const { observe, cacert, cert, key, serverName, user } = options;
  if (observe !== undefined) return liveAccessOf(`endpoints:${observe.join(',')}`, options);
  if ([cacert, cert, key, serverName, user].every((value) => value === undefined)) return undefined;
  throw new UsageError('--cacert, --cert, --key, --server-name and --user need --observe');
}

export async function runDrill(
  backup: string,
  options: DrillOptions,
  invocation: CliInvocation,
): Promise<void> {
  const { etcdFlags: flags = [], timeLimit, memoryLimit, maxAge, minKeys, html } = options;
  using task = startTask('stopping the members');
  const plan = { ...planOf(options, invocation, task), title: 'drill', target: DRILL_TARGET };
  const finished = await runWithReport(plan, async (directory, context) => {
    const live = observedCluster(options);
    using scratch = scratchDirectory('drill');
    return await drill({
      ...programsFor(backup, options),
      ...context,
      backup,
      readCluster: live && ((kinds) => sampleCluster(live, kinds, task.signal)),
      flags,
      timeLimit,
      memoryLimit,
      maxAge,
      minKeys,
      directory,
      scratch: scratch.path,
      seed: plan.seed,
      signal: task.signal,
      onProgress: (text) => task.progress.update(text),
      onStep: task.print,
    });
  });
  // The stored run has failed, as a night must. For one drill, these are mistakes in the command.
  if (!existsSync(backup)) throw new UsageError(`there is no file or folder ${backup}`);
  if (finished.report.backup?.path === join(backup, 'member/snap/db'))
    throw new UsageError(`${backup}: a drill needs a snapshot; data directories need --to`);
  finishRun(finished, options, task);
  if (html === undefined) return;
  const page = readFileSync(join(finished.directory, 'index.html'), 'utf8');
  await warnOnError(`--html ${html}`, () => writeAtomically(html, page));
}
