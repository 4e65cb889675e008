/** What all parts of a running case share: its cluster, its sender, its trace and its waits. */
import { ROOT_ROLE } from '../../../models/etcd/permissions';
import type { ResponseHeader } from '../../../src/api';
import type { Method } from '../../../src/client';
import type { EtcdRequest } from '../../../src/history';
import { crashOf } from '../../checks/crash';
import { PATIENCE, ResponsiveTime, touchDisk } from '../../machine';
import type { Correct } from '../../reproduce/correct';
import { Undecided } from '../../stage';
import type { RunningCluster, UnexpectedExit } from '../../target';
import { hasLostPort } from '../../targets/exitReason';
import { pause } from '../../wait';
import type { FeatureName } from '../draw/features';
import type { Request } from '../format/plan';
import { CaseFailure, crashIn, failureOfCrash, type Failure } from './failure';
import type { Reply } from './reply';
import type { Send, Sender } from './sender';
import type { WireAudit } from './wireAudit';

export const REQUEST_MS = 2_000;
/** A member may respond just before it exits. */
export const EXIT_DELAY_MS = 150;
const POLL_MS = 25;
const LAP_MS = 250;
/** The disk is probed only once in this many laps, so that a healthy store is not slowed down. */
const DISK_PROBE_LAPS = 8;

/** Returns what is still wrong, or nothing. */
type Poll = () => Promise<string | undefined> | string | undefined;

export class Scene {
  /** The steps that were taken and their results, for people. */
  readonly lines: string[] = [];
  /** The features that the case has really used so far. */
  readonly used = new Set<FeatureName>();
  /** When `problemAfterWait` last began to look. */
  lastPollMs = 0;
  readonly names: readonly string[];
  /** Whether the case may go on after a panic that its member has survived. Default: never. */
  goesOnAfter?: (failure: Failure, isDamaged: boolean) => boolean;
  /** The exits and panics that the case goes on after. */
  private readonly passed = new Set<UnexpectedExit>();

  /** `patienceMs` is the responsive time after which something that should happen has failed. */
  constructor(
    readonly cluster: RunningCluster,
    readonly sender: Sender,
    private readonly signal: AbortSignal,
    readonly patienceMs: number,
    readonly audit?: WireAudit,
  ) {
    this.names = cluster.members().map(({ name }) => name);
  }

  uses(...anyOf: readonly FeatureName[]): boolean {
    return anyOf.some((name) => this.used.has(name));
  }

  /** Ends the case if a member has crashed, or if the run was stopped. */
  assertAlive(): void {
    this.signal.throwIfAborted();
    const exit = this.cluster.unexpectedExits().find((one) => !this.passed.has(one));
    if (exit === undefined) return this.assertNoPanic();
    if (hasLostPort(exit)) throw new Undecided(`another process took a port of ${exit.member}`);
    throw new CaseFailure(failureOfCrash(crashIn(this.cluster, exit)));
  }

  /** Starts a member that may refuse to run, even before its start has been acknowledged. */
  async startDoubtful(name: string): Promise<void> {
    const { cluster } = this;
    await cluster.start(name);
    cluster.allowExit(name);
    for (const exit of cluster.unexpectedExits()) if (exit.member === name) this.passed.add(exit);
  }

  private assertNoPanic(): void {
    for (const panic of this.cluster.survivedPanics?.() ?? []) {
      if (this.passed.has(panic)) continue;
      const failure = failureOfCrash(crashOf(panic));
      if (!this.goesOnAfter?.(failure, panic.survived!.isDamaged)) throw new CaseFailure(failure);
      this.passed.add(panic);
    }
  }

  async sleep(ms: number): Promise<void> {
    await pause(ms, this.signal);
    this.assertAlive();
  }

  /**
   * Polls until `problemOf` returns nothing. Returns its last text if that takes too long, counting
   * only the time in which this machine and its disk respond.
   */
  async problemAfterWait(problemOf: Poll, limitMs = this.patienceMs): Promise<string | undefined> {
    const time = new ResponsiveTime();
    const endMs = performance.now() + PATIENCE * limitMs;
    const done = new AbortController();
    const keepTime = async (): Promise<void> => {
      for (let laps = 1; !done.signal.aborted; laps++) {
        await pause(LAP_MS, done.signal);
        if (laps % DISK_PROBE_LAPS === 0) await touchDisk();
        time.lap(LAP_MS);
      }
    };
    void keepTime();
    try {
      for (let polls = 1; ; polls++) {
        const isLast = time.elapsedMs >= limitMs;
        this.lastPollMs = performance.now();
        const problem = await problemOf();
        this.assertAlive();
        if (problem === undefined || isLast) return problem;
        if (performance.now() > endMs) throw new Undecided(`the machine is too busy: ${problem}`);
        await this.sleep(Math.min(LAP_MS, polls * POLL_MS));
      }
    } finally {
      done.abort();
    }
  }

  /** Like `problemAfterWait`, but a problem that remains leaves the case without a verdict. */
  async waitFor(problemOf: Poll): Promise<void> {
    const problem = await this.problemAfterWait(problemOf);
    if (problem !== undefined) throw new Undecided(problem);
  }

  /** Like `problemAfterWait`, but a problem that remains is a failure. */
  async expect(
    failure: Pick<Failure, 'kind' | 'symptom' | 'expected'>,
    problemOf: Poll,
    limitMs = this.patienceMs,
    correct?: Correct,
  ): Promise<void> {
    const problem = await this.problemAfterWait(problemOf, limitMs);
    if (problem === undefined) return;
    const actual = `${problem}, after ${limitMs / 1_000} s`;
    throw new CaseFailure(
      { ...failure, actual, needsRepeat: true, isTimeout: true },
      this.lastPollMs,
      correct,
    );
  }

  /** Sends a request as root, and returns its response or the reply that says why there is none. */
  ask<T>(member: number, send: Send<T>, timeoutMs = REQUEST_MS): Promise<Reply<T>> {
    return this.sender.sendAs(ROOT_ROLE, send, member, timeoutMs);
  }

  /** Sends a request whose keys, leases and revisions are those of the plan. */
  sendPlanned(member: number, request: Request, timeoutMs = REQUEST_MS): Promise<Reply> {
    return this.sender.send({ request, user: ROOT_ROLE }, member, timeoutMs);
  }

  /** Sends a request whose keys, leases and revisions are the store's own. */
  send<R extends EtcdRequest>(member: number, request: R, timeoutMs = REQUEST_MS) {
    return this.ask(member, (options) => this.sender.client.send(request, options), timeoutMs);
  }

  call<Message, Response extends { header: ResponseHeader | undefined }>(
    member: number,
    method: Method<Message, Response>,
    message: Message,
  ): Promise<Reply<Response>> {
    return this.ask(member, (options) => this.sender.client.call(method, message, options));
  }
}
