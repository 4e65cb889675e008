/**
 * Monitors a store while clients run. An unresponsive store is reported within seconds, and gets
 * no requests for the rest of the run.
 */
import { MachineBusy, ResponsiveTime } from '../time/clock';
import type { RunningCluster, UnexpectedExit } from '../cluster/targets/target';

const POLL_MS = 250;

/** How long to wait for a response if crashes have left no quorum, so that none can come. */
const CRASHED_LIMIT_MS = 3_000;
/** Time without a response before a notice is printed; longer than an election takes. */
const NOTICE_MS = 5_000;

export interface LivenessOptions {
  /** How long the store may be unresponsive while no fault is active. */
  readonly limitMs: number;
  readonly report: (text: string) => void;
  /** A directory on the members' disk. The store's silence does not count while that is slow. */
  readonly directory?: string | undefined;
}

export class Liveness implements Disposable {
  private readonly silence = new AbortController();
  private readonly timer: NodeJS.Timeout;
  private readonly silentTime: ResponsiveTime;
  private hungMs = 0;
  private isFaultActive = false;
  private isReported = false;
  private isExcused = false;

  constructor(
    private readonly cluster: Pick<RunningCluster, 'members' | 'companions' | 'unexpectedExits'>,
    private readonly options: LivenessOptions,
  ) {
    this.silentTime = new ResponsiveTime(options);
    this.timer = setInterval(() => this.poll(), POLL_MS);
    this.timer.unref();
  }

  /** A signal that aborts, with a reason, once the store has been unresponsive for `limitMs`. */
  get silenceSignal(): AbortSignal {
    return this.silence.signal;
  }

  /** How long the store, or a hung member, has been unresponsive while no fault was active. */
  get silentMs(): number {
    return Math.max(this.hungMs, this.isFaultActive ? 0 : this.silentTime.elapsedMs);
  }

  onResponse(): void {
    if (this.isReported) this.options.report('the store responds again');
    this.isReported = false;
    this.silentTime.restart();
  }

  /** Restarts the timer, because the clients have no request that the store could respond to. */
  onIdle(): void {
    this.silentTime.restart();
  }

  /** Ends the run because one member hangs, even if the others respond. */
  onHang(member: string, silentMs: number): void {
    this.hungMs = silentMs;
    this.giveUp(new Error(`${member} did not respond for ${silentMs / 1_000} s`));
  }

  giveUp(reason: Error): void {
    this.silence.abort(reason);
  }

  /** Keeps the silence from ending the run while `work` looks for its cause, or removes that. */
  async excused<T>(work: Promise<T>): Promise<T> {
    this.isExcused = true;
    return work.finally(() => (this.isExcused = false));
  }

  /** Suspends the timer while a fault is active, and restarts it when the fault is healed. */
  fault(isFaultActive: boolean): void {
    if (!isFaultActive) this.silentTime.restart();
    this.isFaultActive = isFaultActive;
  }

  /** Signals that fault injection is over, whether or not the last fault was healed. */
  end(): void {
    this.isFaultActive = false;
  }

  [Symbol.dispose](): void {
    clearInterval(this.timer);
    this.silentTime[Symbol.dispose]();
  }

  private poll(): void {
    const { options, silentMs } = this;
    const limitMs = disablingCrash(this.cluster) === undefined ? options.limitMs : CRASHED_LIMIT_MS;
    if (silentMs >= NOTICE_MS && !this.isReported && this.hungMs === 0) {
      this.isReported = true;
      options.report(`the store has not responded for ${NOTICE_MS / 1_000} s`);
    }
    if (this.silentTime.isHopeless(limitMs)) this.silence.abort(new MachineBusy());
    if (silentMs < limitMs || this.isExcused || this.silence.signal.aborted) return;
    const seconds = Math.round(silentMs / 1_000);
    this.silence.abort(new Error(`the store did not respond for ${seconds} s`));
  }
}

/**
 * Returns the crash that keeps the store from responding, if any: that of a companion process (such
 * as a database) that is still down, or the first member crash if no quorum is left.
 */
export function disablingCrash(
  cluster: Pick<RunningCluster, 'members' | 'companions' | 'unexpectedExits'>,
): UnexpectedExit | undefined {
  const members = cluster.members();
  const companions = cluster.companions?.list() ?? [];
  const crashes = cluster
    .unexpectedExits()
    .filter(({ member, isCompanion }) =>
      (isCompanion ? companions : members).some(
        ({ name, state }) => name === member && state === 'down',
      ),
    );
  const companionCrash = crashes.find(({ isCompanion }) => isCompanion);
  if (companionCrash !== undefined) return companionCrash;
  const crashedMembers = new Set(crashes.map(({ member }) => member));
  return crashedMembers.size * 2 < members.length ? undefined : crashes[0];
}
