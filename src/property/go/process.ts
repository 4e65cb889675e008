/**
 * One Go process on a simulated member: its standard streams, clocks, timers and system calls.
 *
 * Invariant: the process runs in turns. A turn takes no virtual time, and ends when every goroutine
 * waits for input, a timer or a sync.
 */

import { constants } from 'node:fs';

import { shortened } from '../../base/helpers/words';
import type { Member } from '../members';
import type { Self } from '../memberViews';
import type { StoreEnvironment } from '../storeEnvironment';
import { TestMistake } from '../testMistake';
import type { Disk } from './disk';
import { Files } from './files';
import { addresses } from './instrument';
import type { Bytes, GoRuntime, System } from './runtime';

type Callback = (error: unknown, result?: unknown) => void;

/** Jumps that a program may take without blocking: a few seconds of CPU time. */
const JUMPS_MAX = 500_000_000;
/** A busy loop with this many system calls is described by its output rather than its stack. */
const FLOOD_CALLS_MIN = 1000;
const OUTPUT_BYTES_MAX = 2 ** 26;
/** A timer fires late by up to 1 ms plus this share of its duration, and at most by the limit. */
const TIMER_JITTER_SHARE = 1 / 32;
const TIMER_JITTER_MS_MAX = 10;
const LOG_LINE_LENGTH_MAX = 4096;
const EXCERPT_LENGTH_MAX = 80;
const LOG_LINES_MAX = 1000;
const LOG_LINES_SHOWN = 30;
/** Wall clocks differ by up to 100 ms, since many programs seed their timeouts with the time. */
const CLOCK_OFFSET_NS_MAX = 1e8;
const rootUser = { getuid: () => 0, geteuid: () => 0, getgid: () => 0, getegid: () => 0 };

const readable = (log: string): string => String(Buffer.from(log, 'latin1')).replace(/\t/g, '  ');

/** What a process is connected to. */
export interface ProcessHost {
  readonly self: Self<unknown>;
  readonly member: Pick<Member<unknown>, 'after' | 'bound' | 'hasWritten' | 'name' | 'passed'>;
  readonly world: StoreEnvironment;
  readonly disk: Disk;
  /** Receives the lines of standard output after each turn. */
  readonly onLines: (lines: readonly string[]) => void;
  readonly onExit: () => void;
}

export class GoProcess implements System {
  readonly globals: object;
  exitCode: number | undefined;
  /** The latest complete line of standard output. */
  lastLine: string | undefined;
  private readonly files: Files;
  /** False before the start and after a crash, when the memory belongs to another process. */
  private isRunning = false;
  /** Set until the goroutine that a fault waits for is stalled. */
  private stall: { readonly countsIo: boolean } | undefined;
  /** Collects standard error instead of the log, once the stacks have been asked for. */
  private traceback: string | undefined;
  pendingSyncs = 0;
  /** The length of the chain of messages that led to this turn; 0 after a timer. */
  chainLength = 0;
  private readonly clock: { readonly offsetNs: number; readings: number };
  private readonly completions: (() => void)[] = [];
  readonly timers = new Set<number>();
  private timerCount = 0;
  /** On the member's clock: the last moment before the latest timer is due, and when it fires. */
  private lateTimer = { earlyMs: 0, firesMs: 0 };
  input = '';
  output = '';
  private log = [''];
  private reader: { readonly into: Bytes; readonly done: Callback } | undefined;

  constructor(
    private readonly runtime: GoRuntime,
    private readonly host: ProcessHost,
  ) {
    const { self, disk } = host;
    const offsetNs = Math.floor(self.random() * CLOCK_OFFSET_NS_MAX);
    this.clock = self.storage('clock', () => ({ offsetNs, readings: 0 }));
    const files = (this.files = new Files(disk));
    const fs: Record<string, unknown> = { constants: { ...constants } };
    for (const f of ['fsync', ...Object.keys(files.calls)]) fs[f] = this.systemCall.bind(this, f);
    const chdir = (path: string): string => (files.cwd = files.directory(path));
    this.globals = {
      fs,
      path: { resolve: (path: string) => files.resolve(path) },
      process: { ...rootUser, pid: 2 + (offsetNs % 2 ** 22), ppid: 1, cwd: () => files.cwd, chdir },
      crypto: { getRandomValues: (into: Bytes) => (into.text = this.randomBytes(into.length)) },
      Uint8Array: (length: number): Bytes => ({ length, text: '' }),
      Date: () => ({ getTimezoneOffset: () => 0 }),
    };
  }

  start(environment: readonly string[]): void {
    this.isRunning = true;
    this.turn(() => this.runtime.start(this, environment));
  }

  /** Ends the process from outside. */
  kill(): void {
    this.isRunning = false;
  }

  /** Writes a line to standard input. */
  receive(line: string, chainLength = 0): void {
    this.input += `${line}\n`;
    this.chainLength = chainLength;
    if (this.isRunning) this.turn(() => this.feed());
  }

  /** Go's report of a panic, or else the end of standard error. */
  get lastWords(): string {
    const lines = this.log.filter((line) => line !== '').map(readable);
    const panic = lines.findLastIndex((line) => /^(?:panic|fatal error): /.test(line));
    if (panic === -1) return lines.slice(-5).join('\n');
    // The goroutine that failed comes first.
    const report = lines.splice(panic, LOG_LINES_SHOWN).join('\n');
    return report.split(/\n(?=goroutine \d)/, 2).join('\n');
  }

  get lastLoggedError(): string | undefined {
    const line = this.log.findLast((text) => /\berr(?:or)?\b|fail|warn|fatal/i.test(text));
    return this.exitCode === undefined && line !== undefined ? readable(line) : undefined;
  }

  /** Ends the process, and returns Go's report of all its goroutines. */
  endWithTraceback(): string {
    this.traceback = '';
    if (this.isRunning) this.turn(() => this.runtime.abort());
    return readable(this.traceback);
  }

  /** Stalls the goroutine that is the nth to wake up from now, unless another one is stalled. */
  stallGoroutine(nth: number, countsIo = false): void {
    const { view } = this.runtime;
    // Before its first callback, Go's runtime still needs a goroutine of its own to become idle.
    if (!this.isRunning || this.lastLine === undefined || view.getInt32(addresses.stalled) !== 0)
      return;
    view.setInt32(addresses.countdown, nth, true);
    view.setInt32(addresses.release, 0, true);
    this.stall = { countsIo };
  }

  releaseGoroutine(): void {
    const { runtime, host } = this;
    if (!this.isRunning) return;
    runtime.view.setInt32(addresses.countdown, 0, true);
    host.member.after(0, () => {
      if (runtime.view.getInt32(addresses.stalled) === 0) return;
      runtime.view.setInt32(addresses.release, 1, true);
      this.turn(() => runtime.exports.resume());
    });
  }

  /** Each reading takes 1 ns, since programs expect a sleep to last longer than they asked. */
  monotonicNs(): number {
    const { earlyMs, firesMs } = this.lateTimer;
    const ms = this.host.member.passed();
    // The clock waits for a late timer. Otherwise a message would wake Go's scheduler and cancel
    // the jitter, which pulls the timers of all nodes into step.
    return (ms < firesMs ? Math.min(ms, earlyMs) : ms) * 1e6 + ++this.clock.readings;
  }

  wallNs(): number {
    return this.host.self.now() * 1e6 + this.clock.offsetNs + ++this.clock.readings;
  }

  randomBytes(length: number): string {
    return Buffer.from(Array.from({ length }, () => this.host.self.random() * 256)).toString(
      'latin1',
    );
  }

  setTimer(ms: number): number {
    const id = ++this.timerCount;
    this.timers.add(id);
    const { self, member } = this.host;
    // Without jitter, nodes with equal timeouts would stay in step and split their votes forever.
    const jitterMs = Math.floor(
      self.random() * Math.min(2 + ms * TIMER_JITTER_SHARE, TIMER_JITTER_MS_MAX),
    );
    const dueMs = member.passed() + ms;
    this.lateTimer = { earlyMs: dueMs - 1, firesMs: dueMs + jitterMs };
    member.after(ms + jitterMs, () => {
      if (!this.timers.delete(id)) return;
      this.chainLength = 0;
      this.turn(() => this.runtime.exports.resume());
    });
    return id;
  }

  write(fd: number, text: string): void {
    if (this.traceback !== undefined) {
      this.traceback += text;
      return;
    }
    if (fd === 1) {
      this.output += text;
      return;
    }
    const lines = (this.log.pop()! + text)
      .split('\n')
      .map((line) => line.slice(0, LOG_LINE_LENGTH_MAX));
    this.log = this.log.length > 2 * LOG_LINES_MAX ? this.log.slice(-LOG_LINES_MAX) : this.log;
    for (const line of lines) this.log.push(line);
    const { world, member, self } = this.host;
    for (const line of world.trace.isRecording ? lines.slice(0, -1) : [])
      world.trace.record(world.time.now, `${member.name} | ${readable(line)}`, self.id, true);
  }

  exit(code: number): void {
    this.exitCode = code;
    this.isRunning = false;
    if (this.traceback === undefined) this.host.onExit();
  }

  private turn(run: () => void): void {
    const { runtime, completions } = this;
    const { self, member, world, disk } = this.host;
    runtime.view.setInt32(addresses.fuel, JUMPS_MAX, true);
    completions.push(run);
    for (let calls = 0; completions.length > 0 && this.isRunning; calls++) {
      if (this.output.length > OUTPUT_BYTES_MAX) throw this.flood(calls);
      // System calls complete in a random order, which varies how goroutines interleave.
      this.guarded(completions.splice(self.random() * completions.length, 1)[0]!, calls);
    }
    if (this.stall !== undefined && runtime.view.getInt32(addresses.stalled) !== 0) {
      this.stall = undefined;
      world.log(`FAULT a goroutine of ${member.name} is stalled`, self.id);
    }
    // A torn write skips some turns, so that it also hits the later steps of one update.
    if (disk.changed !== undefined && self.random() < 0.5) member.hasWritten(disk.changed);
    disk.changed = undefined;
    const lines = this.output.split('\n');
    this.output = lines.pop()!;
    this.lastLine = lines.at(-1) ?? this.lastLine;
    if (lines.length > 0) this.host.onLines(lines);
  }

  /** Runs the program, whose traps are either a busy loop or a fatal error. */
  private guarded(run: () => void, calls: number): void {
    try {
      run();
    } catch (error) {
      const frames = (error as Error).stack?.match(/(?<=at )\S+(?= \(wasm:)/g) ?? [];
      const where = frames.filter((name) => !name.startsWith('wasm_')).join(', called by ');
      const isOutOfFuel = this.runtime.view.getInt32(addresses.fuel) === 0;
      if (isOutOfFuel && calls >= FLOOD_CALLS_MIN) throw this.flood(calls);
      if (isOutOfFuel)
        throw this.busyLoop(`took ${JUMPS_MAX} jumps without blocking, last in ${where}`);
      this.write(2, `\nfatal error: ${(error as Error).message} in ${where}\n`);
      this.exit(2);
    }
  }

  private flood(calls: number): TestMistake {
    const printed = this.output.split('\n', 1)[0] || this.log.findLast(Boolean);
    const excerpt = printed ? `, and printed "${shortened(printed, EXCERPT_LENGTH_MAX)}"` : '';
    return this.busyLoop(`made ${calls} system calls without waiting${excerpt}`);
  }

  private busyLoop(evidence: string): TestMistake {
    return new TestMistake(
      `${this.host.member.name} is in a busy loop: it ${evidence}. ` +
        'Virtual time passes only while all goroutines sleep or wait',
    );
  }

  private feed(): void {
    if (this.reader === undefined || this.input === '') return;
    const { into, done } = this.reader;
    this.reader = undefined;
    into.text = this.input.slice(0, into.length);
    this.input = this.input.slice(into.length);
    this.completions.push(() => done(null, into.text.length));
  }

  /** Other goroutines run during a sync, and a plan can delay it or crash the member before it. */
  private sync(fd: number, done: Callback): void {
    const { chainLength } = this;
    const { member, world } = this.host;
    const finish = this.files.startSync(fd);
    this.pendingSyncs++;
    const complete = member.bound(() => {
      finish();
      this.pendingSyncs--;
      this.chainLength = Math.max(this.chainLength, chainLength);
      this.turn(() => done(null));
    });
    world.send({ label: `${member.name}: sync completion`, isReliable: true }, complete);
  }

  private systemCall(name: string, ...args: unknown[]): void {
    const callback = args.pop() as Callback;
    const done: Callback = (...results) => {
      // The callback wakes the goroutine that made the call.
      const { view } = this.runtime;
      const left = this.stall?.countsIo === false ? view.getInt32(addresses.countdown, true) : 0;
      if (left > 0) view.setInt32(addresses.countdown, left + 1, true);
      callback(...results);
    };
    const [fd, bytes] = args as [number, Bytes];
    if (name === 'read' && fd === 0) {
      this.reader = { into: bytes, done };
      return this.feed();
    }
    try {
      if (name === 'fsync') return this.sync(fd, done);
      const isStream = name === 'write' && fd <= 2;
      if (isStream) this.write(fd, bytes.text);
      const result = isStream ? bytes.length : this.files.calls[name]!(...(args as never[]));
      this.completions.push(() => done(null, result));
    } catch (error) {
      this.completions.push(() => done(error));
    }
  }
}
