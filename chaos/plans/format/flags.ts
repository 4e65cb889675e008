/**
 * The server flags that plans draw from. A flag is offered if the store lists or accepts it, so no
 * table of versions is needed. None of them may change a response, except through `limitsOf`.
 */
import { parseDuration } from '../../../src/base/helpers/goDuration';
import type { FlagChoices } from '../../cluster/targets/target';

/** Stands for the path of a file with a secret, which the runner writes for each case. */
export const SECRET_FILE = '{secretFile}';

/** Unusual values of etcd's tuning flags: mostly the smallest, so that rare paths run often. */
const tuningFlags = [
  '--snapshot-count=5',
  '--max-wals=1',
  '--max-snapshots=1',
  '--backend=memory',
  '--backend-batch-limit=1',
  '--backend-batch-interval=10ms',
  '--backend-batch-interval=10s',
  '--backend-bbolt-freelist-type=array',
  '--bootstrap-defrag-threshold-megabytes=1',
  '--txn-mode-write-with-shared-buffer=false',
  '--compaction-batch-limit=1',
  '--compaction-batch-limit=2',
  '--compaction-sleep-interval=1ms',
  '--auto-compaction-retention=1s',
  '--initial-election-tick-advance=false',
  '--pre-vote=false',
  '--pre-vote=true',
  '--initial-corrupt-check=true',
  '--corrupt-check-time=1s',
  '--compact-hash-check-enabled=true',
  '--compact-hash-check-time=200ms',
  '--downgrade-check-time=200ms',
  '--stop-grpc-service-on-defrag=true',
  '--max-learners=2',
  '--enable-grpc-gateway=false',
  '--enable-lease-checkpoint=true',
  '--watch-progress-notify-interval=100ms',
  '--auth-token-ttl=1',
  `--auth-token=jwt,sign-method=HS256,priv-key=${SECRET_FILE}`,
  '--logger=zap',
  '--log-level=debug',
  '--metrics=extensive',
  '--warning-apply-duration=1ns',
  '--warning-unary-request-duration=1ns',
  '--enable-v2=true',
  '--max-concurrent-streams=200',
  '--raft-read-timeout=5s',
  '--socket-reuse-address=true',
];

/** The flags that features set, by their purpose. */
const featureFlags = {
  // Most limits are small, which makes them cheap to reach. One of each is far above its default.
  txnOps: [4, 8, 12, 300].map((count) => `--max-txn-ops=${count}`),
  requestBytes: [4, 8, 16, 32, 64, 12_288].map((kib) => `--max-request-bytes=${kib * 1_024}`),
  quota: ['--quota-backend-bytes=196608'],
  snapshots: ['--snapshot-count=10'],
  shortLog: ['--snapshot-catchup-entries=1'],
  quickChanges: ['--strict-reconfig-check=false'],
  strictChanges: ['--strict-reconfig-check=true'],
  quickChecks: ['--compact-hash-check-time=200ms'],
  tls: ['--cert-file'],
};

export type OfferedFlags = Readonly<
  Record<keyof typeof featureFlags | 'tuning' | 'corruptionChecks', readonly string[]>
>;

export function nameOfFlag(flag: string): string {
  return flag.split(/[= ]/, 1)[0]!.replace('--experimental-', '--');
}

function gatesIn(flag: string): readonly string[] {
  return (flag.startsWith('--feature-gates=') && flag.match(/\w+(?==(?:true|false))/g)) || [];
}

/** Returns what a flag sets. etcd rejects a setting that is given as a flag and as a gate. */
function settingsOf(flag: string): readonly string[] {
  const names = [nameOfFlag(flag), ...gatesIn(flag)];
  return names.map((name) => name.toLowerCase().replaceAll(/enabled?|-/g, ''));
}

/** Whether two flags set the same thing, or are in one of the groups that a cluster file lists. */
export function areExclusive(
  one: string,
  other: string,
  groups: FlagChoices['exclusive'] = [],
): boolean {
  const settings = settingsOf(one);
  return (
    settingsOf(other).some((name) => settings.includes(name)) ||
    groups.some((group) => group.includes(one) && group.includes(other))
  );
}

/** Returns a flag as the store spells it; undefined if the store does not have it. */
function spelled(
  flag: string,
  { helpTexts, accepts }: Pick<FlagChoices, 'helpTexts' | 'accepts'>,
): string | undefined {
  if (helpTexts.length === 0) return undefined;
  const plain = flag.replace('--experimental-', '--');
  const spellings = [plain, plain.replace('--', '--experimental-')];
  const isInHelp = (one: string): boolean =>
    helpTexts.every((help) => new RegExp(`^\\s+${one.split('=', 1)[0]}\\s`, 'm').test(help));
  return spellings.find(isInHelp) ?? spellings.find((one) => accepts?.(one));
}

/** Our own flags decide where members listen, connect and write, and how long an election takes. */
const ownFlags = [
  /^--(?:name|help|version|force-new-cluster|heartbeat-interval|election-timeout)$/,
  /-(?:dir|file|path|urls?|addr|(?<!reuse-)address|endpoints?)$/,
  /initial-cluster|discovery|proxy|tracing|log-output|log-rotation|cert-auth|auto-tls/,
];

/**
 * Returns any flag in the store's help, as it is spelled there. A plan may come from someone else,
 * so it may set none of our own flags, and no value that could be a path or an address.
 */
export function settable(flag: string, helpTexts: readonly string[]): string | undefined {
  // Without a value, a flag could take the next argument for one.
  const whole = flag.includes('=') ? flag : `${flag}=true`;
  const isSafe =
    /^--[a-z][a-z\d-]*=[\w.,=*+-]*$/.test(whole) &&
    !ownFlags.some((own) => own.test(nameOfFlag(flag)));
  const gates = gatesIn(flag);
  const hasGates = helpTexts.every((help) => gates.every((name) => help.includes(`${name}=`)));
  return isSafe && hasGates ? spelled(whole, { helpTexts }) : undefined;
}

export function offeredFlags(choices: FlagChoices): OfferedFlags {
  const { helpTexts, listed, fixed } = choices;
  const offered = (flags: readonly string[]): readonly string[] => [
    ...flags.flatMap((flag) => spelled(flag, choices) ?? []),
    ...listed.filter((flag) => flags.some((other) => nameOfFlag(other) === nameOfFlag(flag))),
  ];
  const byPurpose = Object.entries(featureFlags).map(([name, flags]) => [name, offered(flags)]);
  const all = [...offered(tuningFlags), ...flippedGates(helpTexts), ...listed];
  const isFree = (flag: string): boolean => !fixed.some((other) => areExclusive(flag, other));
  const tuning = [...new Set(all)].filter(isFree);
  const corruptionChecks = tuning.filter((flag) => corruptionChecksOf([flag]).length > 0);
  return { ...Object.fromEntries(byPurpose), tuning, corruptionChecks } as OfferedFlags;
}

/** Returns a flag as this store spells it, if it is offered with this value or with any number. */
export function respelled(flag: string, offered: OfferedFlags): string | undefined {
  const plain = (text: string): string => text.replace('--experimental-', '--');
  const [, number] = /^[\w-]+=(\d+)[mn]?s?$/.exec(flag) ?? [];
  const candidates = Object.values(offered)
    .flat()
    .map((other) => (number === undefined ? other : other.replace(/=\d+/, `=${number}`)));
  return candidates.find((other) =>
    other.includes('=')
      ? plain(other) === plain(flag)
      : other === flag && offered.tuning.includes(flag),
  );
}

/** Returns a flag for each feature gate in the help, with the opposite of its default. */
function flippedGates([help = '', ...others]: readonly string[]): readonly string[] {
  const gates = [...help.matchAll(/^\s+(?!All)(\w+)=true\|false \(\w+ - default=(\w+)\)/gm)]
    .filter(([line]) => others.every((other) => other.includes(line)))
    .map(([, name, value]) => ({ name: name!, flipped: `${name}=${value === 'false'}` }));
  // A gate whose name extends that of another refines it, and needs it to be on.
  const withBases = ({ name }: { readonly name: string }): string =>
    String(gates.filter((base) => name.startsWith(base.name)).map(({ flipped }) => flipped));
  return gates.map((gate) => `--feature-gates=${withBases(gate)}`);
}

const corruptionFlags = {
  initial: /initial-?corrupt-?check=true/i,
  periodic: /corrupt-check-time=1s/,
  compaction: /compact-?hash-?check(?:-enabled)?=true/i,
};

function corruptionChecksOf(flags: readonly string[]): Limits['corruptionChecks'] {
  const names = Object.keys(corruptionFlags) as (keyof typeof corruptionFlags)[];
  return names.filter((name) => flags.some((flag) => corruptionFlags[name].test(flag)));
}

/** What the model must know about the flags of a cluster. */
export interface Limits {
  readonly txnOps: number;
  readonly requestBytes: number;
  readonly quotaBytes: number;
  /** Whether the quota is so small that any write may be rejected for lack of space. */
  readonly hasSmallQuota: boolean;
  /** Whether the store may compact revisions without a request of ours. */
  readonly compactsItself: boolean;
  /** The retention of such a store, as a time or in revisions; 0 if the flags give none. */
  readonly retainedMs: number;
  readonly retainedRevisions: number;
  /** Whether the flags make a physical compaction of many keys take long. */
  readonly compactsSlowly: boolean;
  /** The checks by which the store looks for corruption. */
  readonly corruptionChecks: readonly (keyof typeof corruptionFlags)[];
  /** Whether the check after a compaction comes within a case. */
  readonly checksOften: boolean;
  /** Whether the store must reject a membership change that would cost its quorum. */
  readonly isStrict: boolean;
  /** Whether idle watches get their progress notifications within a case. */
  readonly notifiesOften: boolean;
  /** Whether a token expires after a second without use. */
  readonly hasBriefTokens: boolean;
  /** Whether the store may still serve revisions that were compacted. Default false. */
  readonly mayKeepPast?: boolean;
}

const SMALL_QUOTA_BYTES = 64 * 1024 * 1024;

/** Reads the limits from flags, of which the last one wins. The defaults are etcd's. */
export function limitsOf(flags: readonly string[]): Limits {
  const text = flags.join(' ');
  const textOf = (name: string): string =>
    [...text.matchAll(new RegExp(`--${name}[= ](\\S+)`, 'g'))].at(-1)?.[1] ?? '0';
  const valueOf = (name: string): number | undefined => parseInt(textOf(name), 10) || undefined;
  const retention = textOf('auto-compaction-retention');
  const retentionMs = parseDuration(/^\d+$/.test(retention) ? `${retention}h` : retention);
  const isByRevision = textOf('auto-compaction-mode') === 'revision';
  const quotaBytes = valueOf('quota-backend-bytes') ?? Infinity;
  return {
    quotaBytes,
    txnOps: valueOf('max-txn-ops') ?? 128,
    requestBytes: valueOf('max-request-bytes') ?? 1.5 * 1024 * 1024,
    hasSmallQuota: quotaBytes < SMALL_QUOTA_BYTES,
    compactsItself: retentionMs !== 0,
    retainedMs: isByRevision ? 0 : (retentionMs ?? 0),
    retainedRevisions: isByRevision ? Number(retention) || 0 : 0,
    compactsSlowly: text.includes('compaction-batch-limit'),
    corruptionChecks: corruptionChecksOf(flags),
    hasBriefTokens: valueOf('auth-token-ttl') === 1 && !text.includes('--auth-token=jwt'),
    checksOften: /compact-hash-check-time=\d{1,3}ms/.test(text),
    isStrict: textOf('strict-reconfig-check') === 'true',
    notifiesOften: /watch-progress-notify-interval=\d{1,3}ms/.test(text),
  };
}
