/**
 * Runs the steps of a night, each as a command in a process of its own.
 *
 * Invariants: a step that crashes or hangs costs neither the other steps nor the report, and a step
 * without a result is never a pass. The output of a step goes only to the private folder, since it
 * can hold a request that crashes the store, and a CI job publishes its log.
 */
import { appendFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';

import { logFlagsOf } from '../../../chaos/operate/rehearsal/drill/members';
import { startClock, type TimeLeft } from '../../../chaos/time/budget';
import { formatSeconds, packageDirectory, type CommandOption } from '../../../reports';
import { ACCEPTED_PREFIX } from '../../../reports/nights/builds';
import { hasNoVerdict, overallVerdict } from '../../../reports/result/runReport';
import { listed } from '../../base/helpers/words';
import type { Task } from '../../base/runtime/command/interrupt';
import { exitCodes } from '../../base/runtime/command/exitCodes';
import { noteInheritedCredentials, noteSecret } from '../../base/runtime/secrets';
import type { StoreAdvice } from '../../etcd/advice';
import { crucibleCommand, runCommand, type CommandResult } from '../fleet/worker/runCommand';
import type { NightReport } from './nightReport';
import type { NightlyOptions, NightSettings } from './options';
import { adviceRunOf, type Gap } from './ownRuns';
import type { NightsFolder } from './state';

/** Starts each step. Simulated jobs run them in their own process instead, on fake builds. */
export const stepRunner = { runCommand };

const FIXED_TESTS_MINUTES = 30;
/** A run that has reached its own deadline needs a moment to write its report. */
const GRACE_SECONDS = 60;
const PROGRESS_MS = 1_000;
const REASON_LINES_MAX = 5;
const INTERRUPTED = 'the job was interrupted';

/** The titles of the steps of each part. */
const titles = {
  advise: ['advise'],
  drill: ['the drill'],
  tests: ['the tests of lag and memory', 'the tests with faults'],
} as const;

type FlagValues = Readonly<Record<string, string | number | readonly string[] | undefined>>;

interface Step {
  readonly title: string;
  readonly log: string;
  readonly command: string;
  readonly operands: readonly string[];
  readonly flags: FlagValues;
  readonly secondsMax: number;
}

export interface NightContext {
  /** With the `--name` and the `--seed` that all steps share. */
  readonly options: NightlyOptions;
  readonly settings: NightSettings;
  readonly folder: NightsFolder;
  /** Gets the runs and the gaps. */
  readonly report: NightReport;
  /** Whether the user has given `--minutes`. */
  readonly hasChosenLimit: boolean;
  readonly task: Task;
}

function optionsIn(flags: FlagValues): readonly Required<CommandOption>[] {
  return Object.entries(flags).flatMap(([name, values = []]) =>
    [values].flat().map((value) => ({ flag: `--${name}`, value: String(value) })),
  );
}

export class Night {
  private readonly timeLeft: TimeLeft;
  private readonly unfinished: Set<string>;
  private readonly password: string | undefined;

  constructor(private readonly context: NightContext) {
    const { options, settings } = context;
    this.timeLeft = startClock(options.minutes * 60);
    this.unfinished = new Set(settings.parts.flatMap((part) => titles[part]));
    this.password = /:(.*)/s.exec(options.user ?? '')?.[1] ?? options.password;
    noteSecret({ name: '--password', value: this.password ?? '' });
    noteInheritedCredentials();
  }

  /** The operator's own data comes first, so that no long search can use up its time. */
  async run(): Promise<void> {
    const { settings, report } = this.context;
    for (const part of ['advise', 'drill', 'tests'] as const) {
      if (!settings.parts.includes(part)) continue;
      try {
        await this[part]();
      } catch (error) {
        const open = titles[part].filter((title) => this.unfinished.delete(title));
        const title = open.length > 0 ? listed(open) : titles[part].at(-1)!;
        report.gaps.push({ title, reason: (error as Error).message });
      }
    }
  }

  /** Returns the gaps that an interruption leaves: the running step, and all later ones. */
  unfinishedSteps(): readonly Gap[] {
    return [...this.unfinished].map((title) => ({ title, reason: INTERRUPTED }));
  }

  /** Returns the flags with which a step reads the live cluster, without the password. */
  private accessFlags(): FlagValues {
    const { cacert, cert, key, serverName, user } = this.context.options;
    return { 'server-name': serverName, user: user?.split(':')[0], cacert, cert, key };
  }

  private async advise(): Promise<void> {
    const { options, settings, report } = this.context;
    const { snapshotCount, catchUpEntries } = logFlagsOf(settings.flags);
    const flags = {
      endpoints: options.observe,
      'memory-limit': options.memoryLimit,
      'snapshot-count': snapshotCount,
      'snapshot-catchup-entries': catchUpEntries,
      ...this.accessFlags(),
      metrics: options.metrics,
    };
    const startedAt = new Date();
    const result = await this.execute({
      title: titles.advise[0],
      log: 'advise.log',
      command: 'advise',
      operands: ['--json'],
      flags: { ...flags, known: report.known?.path, name: options.name },
      secondsMax: this.timeLeft(1 / settings.parts.length)!,
    });
    if (result === undefined || result.stoppedFor !== undefined) return;
    const hasAdvice = result.code === exitCodes.ok || result.code === exitCodes.violated;
    const line = hasAdvice ? result.lines.at(-1) : undefined;
    const outcome = line === undefined ? reasonOf(result) : (JSON.parse(line) as StoreAdvice);
    const invocation = { name: 'advise', operands: [], options: optionsIn(flags) };
    report.add(adviceRunOf(outcome, { startedAt, invocation, options }));
  }

  private async drill(): Promise<void> {
    const { options, settings } = this.context;
    const limits = Object.entries(options.timeLimit ?? {});
    await this.store({
      title: titles.drill[0],
      log: 'drill.log',
      command: 'rehearse',
      operands: ['--', options.backup!],
      flags: {
        from: options.from ?? (settings.build && options.target),
        etcdutl: options.etcdutl,
        'etcd-flags': settings.flags.join(' ') || undefined,
        'time-limit': limits.map(([step, seconds]) => `${step}=${seconds}s`).join() || undefined,
        'memory-limit': options.memoryLimit,
        'max-age': options.maxAge,
        'min-keys': options.minKeys,
        ...(options.observe && { observe: options.observe, ...this.accessFlags() }),
      },
      secondsMax: this.timeLeft(settings.parts.includes('tests') ? 0.5 : 1)!,
    });
  }

  /** Each night has a new seed, and first replays the plans of accepted and earlier findings. */
  private async tests(): Promise<void> {
    const { options, settings, folder, report, task } = this.context;
    const { build, flags: etcdFlags, searchMinutes } = settings;
    const isFirstBuild = build !== undefined && !folder.hasAcceptedBuild(options.name);
    if (isFirstBuild) {
      task.print('There is no accepted build yet, so this one is taken.');
      folder.accept(build, options.name);
    }
    const flags = {
      target: options.target,
      'etcd-flags': (options.target.startsWith('etcd') && etcdFlags.join(' ')) || undefined,
      runtime: options.runtime === 'process' ? undefined : options.runtime,
      profile: options.profile === 'etcd' ? undefined : options.profile,
      env: options.env,
      entrypoint: options.entrypoint?.join(' '),
      baseline: build && ACCEPTED_PREFIX + folder.acceptedOf(options.name),
      earlier: folder.path,
      known: report.known?.path,
    };
    // These two take a few minutes. They have their own deadline, since a search would use it up.
    await this.store({
      title: titles.tests[0],
      log: 'core.log',
      command: 'chaos',
      operands: ['lag', 'memory', '--quick'],
      flags: { ...flags, minutes: Math.min(FIXED_TESTS_MINUTES, this.minutesLeft(0.5)) },
      secondsMax: this.timeLeft(0.5)! + GRACE_SECONDS,
    });
    // A limit that the user has chosen also gives the comparison of failures more time.
    const minutes = this.minutesLeft(1);
    const hasVerdict = await this.store({
      title: titles.tests[1],
      log: 'log',
      command: 'chaos',
      operands: ['explore', 'crashes', 'kill', 'partition', 'rolling', 'membership'],
      flags: {
        ...flags,
        'search-minutes': Math.min(searchMinutes, minutes),
        minutes: this.context.hasChosenLimit ? minutes : undefined,
      },
      secondsMax: this.timeLeft()! + GRACE_SECONDS,
    });
    // A first build that gets no verdict, as with a misspelled flag, would block every later night.
    if (isFirstBuild && !hasVerdict) folder.forgetAcceptedBuild(options.name);
  }

  private minutesLeft(share: number): number {
    return Math.ceil(this.timeLeft(share)! / 6) / 10;
  }

  /** Runs a command that must store a run. Returns whether any of its checks passed or failed. */
  private async store(step: Step): Promise<boolean> {
    const { folder, options, report } = this.context;
    const before = folder.directoriesOfToday();
    const shared = { name: options.name, seed: options.seed, out: folder.tonight };
    const result = await this.execute({ ...step, flags: { ...step.flags, ...shared } });
    const runs = folder.runsSince(before);
    report.runs.push(...runs);
    const results = runs.flatMap(({ properties }) => properties);
    if (result !== undefined && result.stoppedFor === undefined) {
      // A step may crash after it has stored a pass.
      const isDenied = result.code !== exitCodes.ok && overallVerdict(results) === 'ok';
      if (results.length === 0 || result.killedBy !== null || isDenied)
        report.gaps.push({ title: step.title, reason: reasonOf(result) });
    }
    return results.length > 0 && !hasNoVerdict(results);
  }

  /** Returns undefined if the night was interrupted, or its time was up, before the step began. */
  private async execute(step: Step): Promise<CommandResult | undefined> {
    const { folder, task, options, report } = this.context;
    const { title, secondsMax } = step;
    const noteStop = (): void => {
      const limit = `it did not fit into --minutes ${options.minutes}`;
      report.gaps.push({ title, reason: task.signal.aborted ? INTERRUPTED : limit });
      this.unfinished.delete(title);
    };
    if (task.signal.aborted || this.timeLeft() === 0) return void noteStop();
    const log = join(folder.tonight, step.log);
    // Another night of this day may have written to the log, and a step can do without it.
    const onOutput = (chunk: Buffer | string): void =>
      report.attempt('its logs', () => appendFileSync(log, chunk));
    report.attempt('its logs', () => mkdirSync(folder.tonight, { recursive: true }));
    onOutput(`--- ${[options.name, new Date().toISOString()].filter(Boolean).join(' ')}\n`);
    task.print(`Running ${title}; its output is in ${log}`);
    const startedMs = performance.now();
    const elapsed = (): string => formatSeconds((performance.now() - startedMs) / 1_000);
    const timer = setInterval(() => task.progress.update(`${title}: ${elapsed()}`), PROGRESS_MS);
    const flags = optionsIn(step.flags).map(({ flag, value }) => `${flag}=${value}`);
    try {
      const result = await stepRunner.runCommand({
        program: crucibleCommand(packageDirectory()),
        words: [step.command, ...flags, ...step.operands],
        directory: process.cwd(),
        environment: this.environmentOf(step),
        onOutput,
        secondsMax,
        signal: task.signal,
      });
      if (result.stoppedFor !== undefined) noteStop();
      this.unfinished.delete(title);
      return result;
    } finally {
      clearInterval(timer);
    }
  }

  /** Members inherit the environment of their step, so it gets no secret that it does not need. */
  private environmentOf({ command }: Step): NodeJS.ProcessEnv {
    const { folder, options } = this.context;
    const readsCluster = command !== 'chaos' && options.observe !== undefined;
    return {
      ...process.env,
      WEBHOOK: undefined,
      ...(!readsCluster && { ETCDCTL_USER: undefined }),
      ETCDCTL_PASSWORD: readsCluster ? this.password : undefined,
      CRUCIBLE_CACHE: join(folder.acceptedOf(options.name), 'records'),
    };
  }
}

function reasonOf({ stderr, code, killedBy }: CommandResult): string {
  if (killedBy !== null) return `it was killed by ${killedBy}`;
  return stderr.split('\n').slice(-REASON_LINES_MAX).join(' ') || `it exited with code ${code}`;
}
