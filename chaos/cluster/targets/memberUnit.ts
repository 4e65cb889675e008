/** What members have in common, whether they run as processes, in containers or elsewhere. */
import { TargetError, type MemberState, type UnexpectedExit } from './target';
import { waitUntil } from '../../time/wait';
import { SurvivedPanics } from './logs/survivedPanics';

export const unitActions = ['start', 'stop', 'kill', 'pause', 'resume'] as const;

export type UnitAction = (typeof unitActions)[number];

/** How long a graceful stop may take before the member is killed. */
export const STOP_LIMIT_MS = 10_000;
/** The effect of an action is polled often, because a fault is recorded only after it. */
export const quickPoll = { intervalMs: 2 } as const;

export abstract class MemberUnit {
  state: MemberState = 'down';
  abstract readonly pid: number | undefined;
  readonly unexpectedExits: UnexpectedExit[] = [];
  /** Anonymous memory as the container engine reports it, if the member's pid is not visible. */
  engineMemory?: { readonly bytes: number | undefined };
  readonly survivedPanics: SurvivedPanics | undefined;
  protected exitIsExpected = false;
  private exitsAtStart = 0;

  constructor(
    readonly name: string,
    readonly logFile?: string,
  ) {
    const mayFail = (): boolean =>
      this.exitIsExpected || this.unexpectedExits.length > this.exitsAtStart;
    if (logFile !== undefined) this.survivedPanics = new SurvivedPanics(name, logFile, mayFail);
  }

  abstract start(): Promise<void>;
  abstract kill(): Promise<void>;
  abstract stop(limitMs?: number): Promise<void>;
  abstract pause(): Promise<void>;
  abstract resume(): Promise<void>;

  /** Stops treating an exit as a crash, until the next start. */
  allowExit(isAllowed = true): void {
    this.exitIsExpected = isAllowed;
  }

  async killUnlessDown(): Promise<void> {
    if (this.state !== 'down') await this.kill();
  }

  /** Called just before a process starts, whose exit or panic is then a defect. */
  protected beginProcess(): void {
    this.exitIsExpected = false;
    this.exitsAtStart = this.unexpectedExits.length;
    this.survivedPanics?.beginProcess();
  }

  protected wrongState(action: string): TargetError {
    return new TargetError('wrongState', `cannot ${action} ${this.name}: ${this.state}`);
  }

  protected untilDown(action: UnitAction, limitMs: number): Promise<void> {
    const what = `${this.name} to exit after ${action}`;
    return waitUntil(what, limitMs, () => this.state === 'down', quickPoll);
  }
}

/** Members or companions, which are controlled by name. */
export abstract class UnitGroup {
  start = (name: string): Promise<void> => this.act(name, 'start');
  stop = (name: string, limitMs?: number): Promise<void> => this.act(name, 'stop', limitMs);
  kill = (name: string): Promise<void> => this.act(name, 'kill');
  pause = (name: string): Promise<void> => this.act(name, 'pause');
  resume = (name: string): Promise<void> => this.act(name, 'resume');

  protected abstract act(name: string, action: UnitAction, limitMs?: number): Promise<void>;
}
