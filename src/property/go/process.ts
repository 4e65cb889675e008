/**
 * One Go process on a simulated member: its standard streams, clocks, timers and system calls.
 *
 * Invariant: the process runs in turns. A turn takes no virtual time, and ends when every goroutine
 * waits for input, a timer or a sync.
 */

import { constants } from 'node:fs';

import type { Member } from '../members';
import type { Self } from '../memberViews';
import type { StoreEnvironment } from '../storeEnvironment';
import { TestMistake } from '../testMistake';
import { Files } from './files';
import { FUEL_ADDRESS } from './fuel';
import type { Bytes, GoRuntime, System } from './runtime';

type Callback = (error: unknown, result?: unknown) => void;

/** Jumps that a program may take without blocking: a few seconds of CPU time. */
const JUMPS_MAX = 500_000_000;
const LOG_LINES_MAX = 1000;
const LOG_LINES_SHOWN = 30;
/** Wall clocks differ by up to 100 ms, since many programs seed their timeouts with the time. */
const CLOCK_OFFSET_NS_MAX = 1e8;
const rootUser = { getuid: () => 0, geteuid: () => 0, getgid: () => 0, getegid: () => 0 };

const readable = (log: string): string => String(Buffer.from(log, 'latin1')).replace(/\t/g, '  ');

export class GoProcess implements System {
  readonly globals: object;
  readonly files: Files;
  pendingSyncs = 0;
  /** The length of the chain of messages that led to this turn; 0 after a timer. */
  chainLength = 0;
  private readonly clock: { readonly offsetNs: number; readings: number };
  private readonly completions: (() => void)[] = [];
  readonly timers = new Set<number>();
  private timerCount = 0;
  input = '';
  private output = '';
  private log = [''];
  private reader: { readonly into: Bytes; readonly done: Callback } | undefined;

  constructor(
    private readonly runtime: GoRuntime,
    private readonly self: Self<unknown>,
    private readonly member: Pick<Member<unknown>, 'after' | 'bound' | 'disk' | 'name' | 'passed'>,
    private readonly world: StoreEnvironment,
    /** Receives the lines of standard output after each turn. */
    private readonly onLines: (lines: readonly string[]) => void,
  ) {
    const offsetNs = Math.floor(self.random() * CLOCK_OFFSET_NS_MAX);
    this.clock = self.storage('clock', () => ({ offsetNs, readings: 0 }));
    const files = (this.files = new Files(self));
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

  /** Writes a line to standard input. */
  receive(line: string, chainLength = 0): void {
    this.input += `${line}\n`;
    this.chainLength = chainLength;
    this.turn(() => this.feed());
  }

  /** Go's report of a panic, or else the end of standard error. */
  get lastWords(): string {
    const lines = this.log.filter((line) => line !== '').map(readable);
    const panic = lines.findLastIndex((line) => /^(?:panic|fatal error): /.test(line));
    return (panic === -1 ? lines.slice(-5) : lines.splice(panic, LOG_LINES_SHOWN)).join('\n');
  }

  /** Each reading takes 1 ns, since programs expect a sleep to last longer than they asked. */
  monotonicNs(): number {
    return this.member.passed() * 1e6 + ++this.clock.readings;
  }

  wallNs(): number {
    return this.self.now() * 1e6 + this.clock.offsetNs + ++this.clock.readings;
  }

  randomBytes(length: number): string {
    return Buffer.from(Array.from({ length }, () => this.self.random() * 256)).toString('latin1');
  }

  setTimer(ms: number): number {
    const id = ++this.timerCount;
    this.timers.add(id);
    this.member.after(ms, () => {
      if (!this.timers.delete(id)) return;
      this.chainLength = 0;
      this.turn(() => this.runtime.exports.resume());
    });
    return id;
  }

  write(fd: number, text: string): void {
    if (fd === 1) return void (this.output += text);
    const lines = (this.log.pop()! + text).split('\n');
    if (this.log.push(...lines) > 2 * LOG_LINES_MAX) this.log = this.log.slice(-LOG_LINES_MAX);
    const { trace, time } = this.world;
    for (const line of trace.isRecording ? lines.slice(0, -1) : [])
      trace.record(time.now, `${this.member.name} | ${readable(line)}`, this.self.id, true);
  }

  exit(code: number): void {
    this.world.defect ??= `${this.member.name} exited with code ${code}: ${this.lastWords}`;
  }

  turn(run: () => void): void {
    const { runtime, completions } = this;
    runtime.view.setInt32(FUEL_ADDRESS, JUMPS_MAX, true);
    completions.push(run);
    try {
      // System calls complete in a random order, which varies how goroutines interleave.
      while (completions.length > 0 && this.world.defect === undefined)
        completions.splice(this.self.random() * completions.length, 1)[0]!();
    } catch (error) {
      const frames = (error as Error).stack?.match(/(?<=at )\S+(?= \(wasm:)/g) ?? [];
      const where = frames.filter((name) => !name.startsWith('wasm_')).join(', called by ');
      if (runtime.view.getInt32(FUEL_ADDRESS) === 0) {
        throw new TestMistake(
          `${this.member.name} is in a busy loop: it took ${JUMPS_MAX} jumps without blocking, ` +
            `last in ${where}. Virtual time passes only while all goroutines sleep or wait`,
        );
      }
      this.write(2, `\nfatal error: ${(error as Error).message} in ${where}\n`);
      this.exit(2);
    }
    const lines = this.output.split('\n');
    this.output = lines.pop()!;
    if (lines.length > 0) this.onLines(lines);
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
    const { member, world, chainLength } = this;
    const finish = member.disk.startSync(this.files.namesToSync(fd));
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
    const done = args.pop() as Callback;
    const [fd, bytes] = args as [number, Bytes];
    if (name === 'fsync') return this.sync(fd, done);
    if (name === 'read' && fd === 0) {
      this.reader = { into: bytes, done };
      return this.feed();
    }
    try {
      const isStream = name === 'write' && fd <= 2;
      if (isStream) this.write(fd, bytes.text);
      const result = isStream ? bytes.length : this.files.calls[name]!(...(args as never[]));
      this.completions.push(() => done(null, result));
    } catch (error) {
      this.completions.push(() => done(error));
    }
  }
}
