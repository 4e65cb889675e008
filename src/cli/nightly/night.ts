/**
 * Runs the steps of a night, each as a command in a process of its own.
 *
 * Invariants: a step that crashes or hangs costs neither the other steps nor the report, and a step
 * without a result is never a pass. The output of a step goes only to the private folder, since it
 * can hold a request that crashes the store, and a CI job publishes its log.
 */
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { logFlagsOf } from '../../../chaos/operate/rehearsal/drill/members';
import { startClock, type TimeLeft } from '../../../chaos/time/budget';
import { formatSeconds, packageDirectory, type CommandOption } from '../../../reports';
import { ACCEPTED_PREFIX } from '../../../reports/nights/builds';
import { hasNoVerdict } from '../../../reports/result/runReport';
import type { Task } from '../../base/runtime/command/interrupt';
import { exitCodes } from '../../base/runtime/command/exitCodes';
import type { StoreAdvice } from '../../etcd/advice';
import { crucibleCommand, runCommand, type CommandResult } from '../fleet/worker/runCommand';
import type { NightlyOptions, NightSettings } from './options';
import { storeAdvice, type Gap } from './ownRuns';
import type { NightsFolder } from './state';

/** Starts each step. The stories run them in their own process instead, on fake builds. */
export const stepRunner = { runCommand };

const FIXED_TESTS_MINUTES = 30;
/** A run that has reached its own deadline needs a moment to write its report. */
const GRACE_SECONDS = 60;
const PROGRESS_MS = 1_000;
const REASON_LINES_MAX = 5;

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
  readonly known: string | undefined;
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
  /** The steps that left no result, or were cut short. */
  readonly gaps: Gap[] = [];
  private readonly timeLeft: TimeLeft;

  constructor(private readonly context: NightContext) {
    this.timeLeft = startClock(context.options.minutes * 60);
  }

  /** The operator's own data comes first, so that no long search can use up its time. */
  async run(): Promise<void> {
    const { parts } = this.context.settings;
    if (parts.includes('advise')) await this.advise();
    if (parts.includes('drill')) await this.drill();
    if (parts.includes('tests')) await this.test();
  }

  private async advise(): Promise<void> {
    const { options, settings, folder, known } = this.context;
    const { snapshotCount, catchUpEntries } = logFlagsOf(settings.flags);
    const { cacert, cert, key, metrics, name } = options;
    const flags = {
      endpoints: options.observe,
      'memory-limit': options.memoryLimit,
      'snapshot-count': snapshotCount,
      'snapshot-catchup-entries': catchUpEntries,
      'server-name': options.serverName,
      user: options.user?.split(':')[0],
      cacert,
      cert,
      key,
      metrics,
    };
    const step = { title: 'advise', log: 'advise.log', command: 'advise', operands: ['--json'] };
    const startedAt = new Date();
    const secondsMax = this.timeLeft(1 / settings.parts.length)!;
    const result = await this.execute({ ...step, flags: { ...flags, known, name }, secondsMax });
    if (result === undefined || result.stoppedFor !== undefined) return;
    const hasAdvice = result.code === exitCodes.ok || result.code === exitCodes.violated;
    const line = hasAdvice ? result.lines.at(-1) : undefined;
    const outcome = line === undefined ? reasonOf(result) : (JSON.parse(line) as StoreAdvice);
    const invocation = { name: 'advise', operands: [], options: optionsIn(flags) };
    storeAdvice(outcome, { folder: folder.tonight, startedAt, invocation, options });
  }

  private async drill(): Promise<void> {
    const { options, settings } = this.context;
    const limits = Object.entries(options.timeLimit ?? {});
    await this.store({
      title: 'the drill',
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
      },
      secondsMax: this.timeLeft(settings.parts.includes('tests') ? 0.5 : 1)!,
    });
  }

  /** Each night has a new seed, and first replays the plans of accepted and earlier findings. */
  private async test(): Promise<void> {
    const { options, settings, folder, known, task } = this.context;
    const { build, flags: etcdFlags, searchMinutes } = settings;
    const isFirstBuild = build !== undefined && !folder.hasAcceptedBuild;
    if (isFirstBuild) {
      task.print('There is no accepted build yet, so this one is taken.');
      folder.accept(build);
    }
    const flags = {
      target: options.target,
      'etcd-flags': (options.target.startsWith('etcd') && etcdFlags.join(' ')) || undefined,
      runtime: options.runtime === 'process' ? undefined : options.runtime,
      profile: options.profile === 'etcd' ? undefined : options.profile,
      env: options.env,
      entrypoint: options.entrypoint?.join(' '),
      baseline: build && ACCEPTED_PREFIX + folder.accepted,
      earlier: folder.path,
      known,
    };
    // These two take a few minutes. They have their own deadline, since a search would use it up.
    await this.store({
      title: 'the tests of lag and memory',
      log: 'core.log',
      command: 'chaos',
      operands: ['lag', 'memory', '--quick'],
      flags: { ...flags, minutes: Math.min(FIXED_TESTS_MINUTES, this.minutesLeft(0.5)) },
      secondsMax: this.timeLeft(0.5)! + GRACE_SECONDS,
    });
    // A limit that the user has chosen also gives the comparison of failures more time.
    const minutes = this.minutesLeft(1);
    const hasVerdict = await this.store({
      title: 'the tests with faults',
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
    if (isFirstBuild && !hasVerdict) folder.forgetAcceptedBuild();
  }

  private minutesLeft(share: number): number {
    return Math.ceil(this.timeLeft(share)! / 6) / 10;
  }

  /** Runs a command that must store a run. Returns whether any of its checks passed or failed. */
  private async store(step: Step): Promise<boolean> {
    const { folder, options } = this.context;
    const earlier = folder.runsOfTonight().map(({ path }) => path);
    const shared = { name: options.name, seed: options.seed, out: folder.tonight };
    const result = await this.execute({ ...step, flags: { ...step.flags, ...shared } });
    const run = folder.runsOfTonight().find(({ path }) => !earlier.includes(path));
    if (result && !result.stoppedFor && run === undefined)
      this.gaps.push({ title: step.title, reason: reasonOf(result) });
    return run !== undefined && !hasNoVerdict(run.properties);
  }

  /** Returns undefined if the night was interrupted, or its time was up, before the step began. */
  private async execute(step: Step): Promise<CommandResult | undefined> {
    const { folder, task, options } = this.context;
    const { title, secondsMax } = step;
    const noteStop = (): void => {
      const limit = `it did not fit into --minutes ${options.minutes}`;
      this.gaps.push({ title, reason: task.signal.aborted ? 'the job was interrupted' : limit });
    };
    if (task.signal.aborted || this.timeLeft() === 0) return void noteStop();
    const log = join(folder.tonight, step.log);
    writeFileSync(log, '');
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
        onOutput: (chunk) => appendFileSync(log, chunk),
        secondsMax,
        signal: task.signal,
      });
      if (result.stoppedFor !== undefined) noteStop();
      return result;
    } finally {
      clearInterval(timer);
    }
  }

  /** Members inherit the environment of their step, so it gets no secret that it does not need. */
  private environmentOf({ command }: Step): NodeJS.ProcessEnv {
    const { folder, options } = this.context;
    const password = /:(.*)/s.exec(options.user ?? '')?.[1] ?? options.password;
    return {
      ...process.env,
      WEBHOOK: undefined,
      ETCDCTL_PASSWORD: command === 'advise' ? password : undefined,
      CRUCIBLE_CACHE: join(folder.accepted, 'records'),
    };
  }
}

function reasonOf({ stderr, code, killedBy }: CommandResult): string {
  if (killedBy !== null) return `it was killed by ${killedBy}`;
  return stderr.split('\n').slice(-REASON_LINES_MAX).join(' ') || `it exited with code ${code}`;
}
