/** What all parts of a running case share: its cluster, its sender, its trace and its waits. */
import { ROOT_ROLE } from '../../../models/etcd/permissions';
import type { ResponseHeader } from '../../../src/api';
import type { Method } from '../../../src/etcd/client';
import type { WireTap } from '../../../src/etcd/client/wireTap';
import { op, type EtcdRequest } from '../../../src/history';
import { crashOf } from '../../stage/checks/crash';
import type { Correct } from '../../stage/script/correct';
import { waitForService } from '../../time/service';
import { Undecided } from '../../stage';
import type { RunningCluster, UnexpectedExit } from '../../cluster/targets/target';
import { hasLostPort } from '../../cluster/targets/logs/exitReason';
import { pause, pollUntil } from '../../time/wait';
import type { Request, RequestStep } from '../format/plan';
import { CaseFailure, failureOfCrash, type Failure } from './failure';
import type { Reply } from './checking/reply';
import type { Send, Sender } from './sending/sender';
import type { WireAudit } from './checking/wireAudit';
import type { FeatureName } from '../format/features';

export const REQUEST_MS = 2_000;
/** A member may respond just before it exits. */
export const EXIT_DELAY_MS = 150;
const POLL_MS = 50;

/** Returns what is still wrong, or nothing. */
type Poll = () => Promise<string | undefined> | string | undefined;

/** The last read that a member did not serve. */
interface Silence {
  readonly member: number;
  readonly reply: Extract<Reply, { type: 'lost' | 'void' }>;
  readonly sentMs: number;
}

/** Follows a case, without changing its requests. */
export interface Observer {
  /** Sees every call, in place of the audit and the cluster's transcript. */
  readonly tap: WireTap;
  /** Is also called after the last step. */
  beforeStep(index: number, execution: Execution): Promise<void>;
  /** Sends a request that overlaps no other, to a member that should serve it. */
  readonly around: (
    step: RequestStep,
    request: Request,
    send: () => Promise<Reply>,
  ) => Promise<Reply>;
}

export class Execution {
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
    readonly signal: AbortSignal,
    readonly patienceMs: number,
    readonly audit?: WireAudit,
    readonly observer?: Omit<Observer, 'tap'>,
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
    throw new CaseFailure(failureOfCrash(crashOf(exit)));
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

  /** Polls until `problemOf` returns nothing. Returns its last text if that takes too long. */
  async problemAfterWait(problemOf: Poll, limitMs = this.patienceMs): Promise<string | undefined> {
    let problem: string | undefined;
    const isSolved = async (): Promise<boolean> => {
      this.lastPollMs = performance.now();
      problem = await problemOf();
      this.assertAlive();
      return problem === undefined;
    };
    await pollUntil(isSolved, { limitMs, intervalMs: POLL_MS, signal: this.signal });
    return problem;
  }

  /** Waits until these members serve a linearizable read. Returns the first one that does not. */
  async firstSilent(
    members: readonly number[],
    limitMs: number,
    isExcused: (member: number) => boolean = () => false,
  ): Promise<Silence | undefined> {
    const read = op.range(this.sender.client.healthKey);
    const probe = async (member: number, timeoutMs: number): Promise<Silence | undefined> => {
      if (isExcused(member)) return undefined;
      const sentMs = performance.now();
      const reply = await this.send(member, read, timeoutMs);
      this.assertAlive();
      return reply.type === 'lost' || reply.type === 'void' ? { member, reply, sentMs } : undefined;
    };
    return (await waitForService(members, probe, { limitMs, signal: this.signal }))[0];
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
