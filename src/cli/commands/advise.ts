/** `crucible advise`: a read-only health and memory check of a live etcd cluster. */
import { existsSync, readFileSync } from 'node:fs';

import { type Command } from 'commander';

import { TargetError } from '../../../chaos';
import {
  advicePage,
  adviceText,
  adviceVerdict,
  overallVerdict,
  type AdviceVerdict,
} from '../../../reports';
import { maskedResult } from '../../../reports/result/maskedResult';
import { rewriteText, writeAtomically } from '../../base/runtime/writeAtomically';
import {
  durationText,
  sharedAdvice,
  type EtcdctlAccess,
  type StoreAdvice,
  type SampleHistory,
} from '../../etcd/advice';
import { shellWord } from '../../base/helpers/shell';
import { GIB } from '../../base/helpers/sizes';
import { counted } from '../../base/helpers/words';
import { columnsOf } from '../../base/helpers/wrap';
import { exitCodes, exitCodeOf } from '../../base/runtime/command/exitCodes';
import { startTask } from '../../base/runtime/command/interrupt';
import { UsageError, orUsageError } from '../../base/runtime/command/usageError';
import { liveAccessOf } from '../advise/liveAccess';
import { StoreUnreachable } from '../advise/members';
import { adviceNotification, unreachableNotification } from '../advise/notification';
import { observe, type ObserveOptions } from '../advise/observe';
import { examples, paragraph } from '../help/layout';
import { decideWith, knownFlag } from '../knownOptions';
import { warnOnError, notify, notifyFlags } from '../notify';
import { positiveInteger } from '../numbers';
import { parseMemoryLimit, duration, defaultSize } from '../units';
import { adding, Mistake, replacing } from '../usage/mistake';
import { accessFlags } from '../verify/target';
import { chosenTarget, endpointsFlag } from '../verify/targetChoice';
import { endpointsIn } from '../verify/targetSpelling';
import { htmlFlag, jsonFlag, type Flags, type OptionsOf, newCommand } from '../flags';
import { printWarning, printJson } from '../output';
import { withoutSecrets } from '../../base/runtime/secrets';

/** The memory that etcd's documentation recommends for a member of a typical cluster. */
const MEMORY_LIMIT_DEFAULT = 8 * GIB;

/** Without `--seconds`, the search may take this long to explain a large log or database. */
const SEARCH_SECONDS_MAX = 180;

const LOCAL_ENDPOINT = '127.0.0.1:2379';

const helpSections = [
  paragraph(
    'advise only reads: metrics, recent and new writes, and pages of keys (throttled to 1% of ' +
      "one member's time). Without --seconds, it reads keys for up to " +
      `${SEARCH_SECONDS_MAX} s while a large Raft log or database is unexplained. For stores ` +
      'without Go runtime metrics it reports less.',
  ),
  examples(
    ['Three members', 'crucible advise 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379'],
    [
      'With TLS and a user, for one minute',
      'crucible advise --endpoints https://10.0.0.1:2379 --cacert ca.pem --user reader:PASSWORD ' +
        '--seconds 1m',
    ],
    [
      'Continuously, with metrics on their own port',
      'crucible advise 127.0.0.1:2379 --metrics 127.0.0.1:2381 --memory-limit 4GiB --watch',
    ],
    ['As a daily job', 'crucible advise 10.0.0.1:2379 --name prod --history prod.json --strict'],
  ),
  paragraph(
    'Exit codes: 0 no limit exceeded (warnings are possible), 1 limit exceeded, 64 no member ' +
      'responded, or bad usage. With --strict: also 1 for a warning, and 2 if something could ' +
      'not be checked.',
  ),
];

const optionGroups = {
  'Common options':
    '--endpoints --seconds --memory-limit --metrics --watch --history --strict --html --json',
  'Settings of the members': '--snapshot-count --snapshot-catchup-entries',
};

const flags = {
  ...endpointsFlag,
  ...accessFlags,
  ...knownFlag,
  ...notifyFlags,
  ...htmlFlag,
  ...jsonFlag,
  '--memory-limit <size>': {
    help: 'memory available to each member',
    parse: parseMemoryLimit,
    ...defaultSize(MEMORY_LIMIT_DEFAULT),
  },
  '--seconds <time>': {
    help: 'how long to observe writes and read keys',
    parse: duration('seconds'),
    default: 15,
  },
  '--snapshot-count <n>': {
    help: "the members' --snapshot-count (default: inferred)",
    parse: positiveInteger,
  },
  '--snapshot-catchup-entries <n>': {
    help: "the members' flag of that name (default: 5000)",
    parse: positiveInteger,
  },
  '--metrics <urls>': "the members' --listen-metrics-urls, one per endpoint",
  '--history <file>': 'keep 14 days of samples in this file, to forecast growth',
  '--strict': 'exit with code 1 for warnings too, and 2 for an inconclusive check',
  '--watch': 'repeat until Ctrl-C; the webhook gets only changes',
} satisfies Flags;

type AdviseOptions = OptionsOf<typeof flags>;

export function adviseCommand(): Command {
  return newCommand('advise', flags, helpSections, optionGroups)
    .argument('[endpoints]', 'the same as --endpoints (default: $ETCDCTL_ENDPOINTS)')
    .allowExcessArguments()
    .action(run);
}

function targetOf(command: Command): string {
  const message = 'advise needs the client addresses of a running cluster';
  const target = chosenTarget(command, command.args, (text) => {
    if (text === 'etcd') throw new Mistake(message, replacing(text, LOCAL_ENDPOINT));
    return `endpoints:${endpointsIn(text).join(',')}`;
  });
  if (target !== undefined) return target;
  // This command only reads, so an exported variable may choose its cluster.
  const inherited = process.env['ETCDCTL_ENDPOINTS'];
  if (!inherited) throw new Mistake(message, adding('--endpoints', LOCAL_ENDPOINT));
  const urls = orUsageError('ETCDCTL_ENDPOINTS', () => endpointsIn(inherited));
  return `endpoints:${urls.join(',')}`;
}

/** Returns the flags with which etcdctl gets the same access. It asks for the password itself. */
function etcdctlAccessOf(
  { cacert, cert, key, user }: AdviseOptions,
  hasTls: boolean,
): EtcdctlAccess {
  const values = { cacert, cert, key, user: user?.split(':')[0] };
  const flags = Object.entries(values).flatMap(([flag, value]) =>
    // etcdctl rejects a flag whose environment variable is set too.
    value === undefined || process.env[`ETCDCTL_${flag.toUpperCase()}`]
      ? []
      : [`--${flag}=${shellWord(value)}`],
  );
  return { flags, hasTls };
}

function observeOptionsOf(
  options: AdviseOptions,
  command: Command,
): Omit<ObserveOptions, 'signal'> {
  const { urls, tls, user } = liveAccessOf(targetOf(command), options);
  const isDefault = (name: string): boolean => command.getOptionValueSource(name) === 'default';
  const { seconds, snapshotCount } = options;
  return {
    urls,
    tls,
    user,
    seconds,
    snapshotCount,
    metricsUrls: metricsUrlsOf(options, urls),
    secondsMax: isDefault('seconds') ? SEARCH_SECONDS_MAX : seconds,
    catchUpEntries: options.snapshotCatchupEntries,
    memoryLimitBytes: options.memoryLimit,
    isLimitAssumed: isDefault('memoryLimit'),
    etcdctlAccess: etcdctlAccessOf(options, tls !== undefined),
  };
}

async function run(_: unknown, options: AdviseOptions, command: Command): Promise<void> {
  const base = observeOptionsOf(options, command);
  using task = startTask('stopping');
  const { signal, progress } = task;
  const { history } = options;
  const memberCount = counted(base.urls.length, 'member');
  const onLongSearch = (): void =>
    progress.update(
      `reading keys for up to ${SEARCH_SECONDS_MAX} s to explain a large log or database`,
    );
  let startedAt = new Date();
  let earlier = history === undefined ? undefined : readSampleHistory(history);
  const onSamples: ObserveOptions['onSamples'] = (samples) => (earlier = samples);
  let lastState: string | undefined;
  try {
    do {
      progress.update(`observing ${memberCount} for ${durationText(base.seconds)}`);
      startedAt = new Date();
      const observed = await observe({ ...base, signal, earlier, onSamples, onLongSearch });
      progress.clear();
      const { store, verdict } = applyKnown(maskedResult(observed), options);
      print(store, verdict, options);
      // An interrupted observation is too short to show health, so do not store or announce it.
      if (signal.aborted) break;
      const text = `${JSON.stringify({ format: FORMAT, ...earlier })}\n`;
      if (history) await warnOnError(`--history ${history}`, () => rewriteText(history, text));
      const { message, metrics } = adviceNotification(store, verdict, startedAt);
      // With --watch, notify the chat only when the result changes.
      const state = JSON.stringify([
        verdict.properties,
        sharedAdvice(store).map((advice) => advice.level),
      ]);
      await notify({ metrics, message: state === lastState ? undefined : message }, options);
      lastState = state;
    } while (options.watch === true && !signal.aborted);
    const isInterrupted = signal.aborted && options.watch !== true;
    if (isInterrupted && process.exitCode !== exitCodes.violated)
      process.exitCode = exitCodes.interrupted;
  } catch (error) {
    progress.clear();
    if (!(error instanceof TargetError || error instanceof StoreUnreachable)) throw error;
    await notify(
      unreachableNotification(options.name, withoutSecrets(error.message), startedAt),
      options,
    );
    // Scripts rely on exit code 64 here, although the command line may well be right.
    const prefix = error instanceof StoreUnreachable ? 'the cluster is unreachable: ' : '';
    throw new UsageError(prefix + error.message);
  }
}

function applyKnown(observed: StoreAdvice, { name, known: entries }: AdviseOptions) {
  const verdict = decideWith(adviceVerdict({ ...observed, name }), entries);
  const known = verdict.properties.flatMap(({ id, known: reason }) =>
    reason ? [[id, reason] as const] : [],
  );
  return { store: { name, ...observed, known: Object.fromEntries(known) }, verdict };
}

function print(store: StoreAdvice, verdict: AdviceVerdict, options: AdviseOptions): void {
  const { json, html, strict } = options;
  for (const note of verdict.notes) printWarning(`--known: ${note}`);
  if (json) printJson(store);
  else process.stdout.write(adviceText(store, columnsOf(process.stdout)));
  if (html !== undefined) writeAtomically(html, advicePage(store));
  const isOverLimit = sharedAdvice(store).some(({ level, known }) => level === 'limit' && !known);
  const warnings = strict ? overallVerdict(verdict.properties) : 'ok';
  process.exitCode = exitCodeOf(isOverLimit ? 'fail' : warnings);
}

function metricsUrlsOf({ metrics }: AdviseOptions, urls: readonly string[]): string[] | undefined {
  if (metrics === undefined) return undefined;
  const parsed = metrics.split(',').map((url) => (url.includes('://') ? url : `http://${url}`));
  if (parsed.length === urls.length && parsed.every((url) => URL.canParse(url))) return parsed;
  throw new UsageError(`--metrics "${metrics}" needs a URL for each of ${urls.length} members`);
}

const FORMAT = 'crucible advise 1';

/** Reads the samples, if the file exists. Rejects an unrelated file, to avoid overwriting it. */
function readSampleHistory(file: string): SampleHistory | undefined {
  if (!existsSync(file)) return undefined;
  return orUsageError(`--history ${file} is not from advise`, () => {
    const stored = JSON.parse(readFileSync(file, 'utf8')) as SampleHistory & { format?: string };
    if (stored.format === FORMAT && Array.isArray(stored.looks)) return stored;
    throw new Error(`its format is not "${FORMAT}"`);
  });
}
