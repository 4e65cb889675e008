/** The flags of `crucible nightly`, and the settings that follow from them. */
import { existsSync } from 'node:fs';
import { InvalidArgumentError } from 'commander';

import { findBinary } from '../../../chaos/cluster/targets/processes/etcdProcess';
import { NIGHT_MINUTES_MAX } from '../../../chaos/time/budget';
import { orUsageError, UsageError } from '../../base/runtime/command/usageError';
import { noteOption } from '../../base/runtime/secrets';
import { jsonFlag, type Flags, type OptionsOf } from '../flags';
import { openKnownFile, type KnownFile } from '../knownOptions';
import { chatFlags, notifyFlags } from '../notify';
import { drillSettingFlags, parseDrillFlags } from '../rehearse/drill';
import { duration } from '../units';
import { Mistake } from '../usage/mistake';
import { memberFlags, withEtcdFlags } from '../verify/memberOptions';
import { accessFlags, parseTarget } from '../verify/target';
import { profileFlag } from '../verify/targetOptions';
import { endpointsIn } from '../verify/targetSpelling';
import type { EtcdBuild } from './state';

const parts = ['drill', 'advise', 'tests'] as const;
type Part = (typeof parts)[number];

const KNOWN_DEFAULT = 'known.yaml';
const SEARCH_MINUTES_DEFAULT = 20;
const DAY_MINUTES = 1_440;

export const nightlyFlags = {
  '--target <target>': {
    help: 'store to test: etcd (from PATH), etcd:PATH, reference, image:REF or cluster:FILE',
    default: 'etcd',
  },
  ...drillSettingFlags,
  // These two name files, and are read later, so that the webhook learns of a missing one.
  '--etcd-flags <flags>': drillSettingFlags['--etcd-flags <flags>'].help,
  '--known <file>': `YAML file of known failures (default: ${KNOWN_DEFAULT}, if it exists)`,
  '--backup <path>': 'a snapshot or a folder of backups, for a recovery drill',
  '--observe <endpoints>': {
    help: 'client addresses of a live cluster, which advise and the drill only read',
    parse: (text: string) => endpointsIn(text).join(','),
  },
  '--metrics <urls>': "the live members' --listen-metrics-urls, one per endpoint",
  '--from <etcd>': 'the etcd that restores the backup (default: the target, or etcd from PATH)',
  '--etcdutl <path>': 'tool to restore the backup (default: etcdutl next to etcd or on PATH)',
  '--only <parts>': { help: `run only some of ${parts.join(', ')}`, parse: parseParts },
  '--state <dir>': { help: 'private folder of the runs of all nights', default: 'nights' },
  '--out <dir>': { help: 'folder of the page to publish', default: 'public' },
  '--minutes <time>': {
    help: 'time limit of the whole night',
    parse: duration('minutes', { max: DAY_MINUTES }),
    default: NIGHT_MINUTES_MAX,
  },
  '--search-minutes <time>': {
    help: `time for injecting faults (default: ${SEARCH_MINUTES_DEFAULT}, or a third of --minutes)`,
    parse: duration('minutes'),
  },
  '--seed <text>': 'seed of all random choices (default: the time)',
  ...memberFlags,
  ...profileFlag,
  ...accessFlags,
  ...notifyFlags,
  '--webhook <url>': { ...chatFlags['--webhook <url>'], parse: parseWebhook, env: 'WEBHOOK' },
  ...jsonFlag,
} satisfies Flags;

export type NightlyOptions = OptionsOf<typeof nightlyFlags>;

export interface NightSettings {
  readonly parts: readonly Part[];
  readonly flags: readonly string[];
  /** Set if the target is one etcd binary. */
  readonly build: EtcdBuild | undefined;
  readonly searchMinutes: number;
}

/** A CI system sets a variable to nothing if its secret is missing. That must not go unnoticed. */
function parseWebhook(text: string): string {
  noteOption('--webhook', text);
  return chatFlags['--webhook <url>'].parse(text);
}

function parseParts(text: string): readonly Part[] {
  return text.split(',').map((name) => {
    const part = parts.find((one) => one === name.trim());
    if (part === undefined) throw new InvalidArgumentError(`The parts are ${parts.join(', ')}.`);
    return part;
  });
}

export function knownFileOf({ known }: NightlyOptions): KnownFile | undefined {
  if (known === undefined && !existsSync(KNOWN_DEFAULT)) return undefined;
  return openKnownFile(known ?? KNOWN_DEFAULT, false);
}

function partsOf(options: NightlyOptions): readonly Part[] {
  const { backup, observe, only } = options;
  const needs = [
    [only?.includes('drill') && '--only drill', '--backup', backup],
    [only?.includes('advise') && '--only advise', '--observe', observe],
    [options.timeLimit && '--time-limit', '--backup', backup],
    [options.maxAge && '--max-age', '--backup', backup],
    [options.minKeys && '--min-keys', '--backup', backup],
    [options.memoryLimit && '--memory-limit', '--backup or --observe', backup ?? observe],
  ] as const;
  // A limit that nothing checks would seem to be met.
  const unmet = needs.find(([flag, , value]) => flag && value === undefined);
  if (unmet) throw new Mistake(`${unmet[0]} needs ${unmet[1]}`);
  if (backup === '') throw new UsageError('--backup is empty; it must name a file or a folder');
  const isPossible = { drill: backup !== undefined, advise: observe !== undefined, tests: true };
  return only ?? parts.filter((part) => isPossible[part]);
}

/** @throws UsageError if the night cannot start. */
export function settingsOf(options: NightlyOptions): NightSettings {
  const { minutes, searchMinutes = Math.min(SEARCH_MINUTES_DEFAULT, minutes / 3) } = options;
  if (searchMinutes > minutes)
    throw new UsageError(`--search-minutes ${searchMinutes} exceeds --minutes ${minutes}`);
  const selected = partsOf(options);
  const target = parseTarget(options.target, options.runtime);
  if (target.kind === 'endpoints')
    throw new Mistake('a night injects no faults into a live cluster; name that with --observe');
  const flags = orUsageError('--etcd-flags', () => parseDrillFlags(options.etcdFlags ?? ''));
  // With another kind of store, the flags describe only the backup and the live cluster.
  if (selected.every((part) => part === 'tests')) withEtcdFlags(target, flags);
  const isBinary = target.kind === 'etcd' && target.runtime === 'process' && !target.newer;
  const isNeeded = selected.includes('tests') || (selected.includes('drill') && !options.from);
  const build =
    isBinary && isNeeded ? { binary: findBinary(target.binary ?? 'etcd'), flags } : undefined;
  return { parts: selected, flags, build, searchMinutes };
}
