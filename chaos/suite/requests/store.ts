/** The store that random requests are sent to, and the log of what one sequence has sent to it. */
import type { EtcdClient } from '../../../src/client';
import type { Sandbox } from './sandbox';
import { describeStep, type SequenceStep } from './steps';

export interface SearchedStore {
  readonly client: EtcdClient;
  /** Member names, indexed by endpoint. */
  readonly members: readonly string[];
  /** Whether there are no other writers, so that revisions rise by one with each write. */
  readonly isOwn: boolean;
  /** Kills and restarts all members at once; only for a store that the run started. */
  restart?(): Promise<void>;
  /**
   * Returns whether all members are running. Set only while looking for the request that crashes a
   * member: requests are then sent one at a time, and this is called after each.
   */
  readonly areMembersAlive?: (() => Promise<boolean>) | undefined;
}

/** The members are running after a restart, but do not serve requests. */
export class Hang extends Error {
  constructor(limitMs: number) {
    super(`no response for ${limitMs / 1_000} s after the restart`);
  }
}

/** A request got no response, so the state of the store is unknown. */
export class NoResponse extends Error {
  constructor(
    reason: string,
    /** The requests sent so far; the last one got no response. */
    readonly lines: readonly string[],
    readonly sentSteps: readonly SequenceStep[],
    /** Whether the last step is a restart after which the members do not serve. */
    readonly isHang = false,
  ) {
    super(reason);
  }
}

/** The steps that one sequence has sent, each with its line of the counterexample. */
export class SequenceLog {
  readonly lines: string[] = [];
  readonly sent: SequenceStep[] = [];

  constructor(
    private readonly store: SearchedStore,
    private readonly sandbox: Sandbox,
  ) {}

  record(step: SequenceStep, member?: number): void {
    const where = member === undefined ? 'all members' : this.store.members[member]!;
    this.sent.push(step);
    this.lines.push(`${where}: ${describeStep(this.sandbox.withSentRevisions(step))}`);
  }

  recordResponse(text: string): void {
    this.lines.push(`${this.lines.pop()} -> ${text}`);
  }

  /** Removes the last recorded step, which the store did not apply. */
  dropLast(): void {
    this.sent.pop();
    this.lines.pop();
  }

  noResponse(reason: string, isHang = false): NoResponse {
    return new NoResponse(reason, this.lines, this.sent, isHang);
  }

  /** Throws if a member has crashed, which can happen just after it responds. */
  async assertAlive(): Promise<void> {
    if ((await this.store.areMembersAlive?.()) === false) throw this.noResponse('a member crashed');
  }

  /** Restarts the store. On a hang, throws `NoResponse` with the steps sent so far. */
  async restart(): Promise<void> {
    this.record({ f: 'restart' });
    await this.store.restart?.().catch((error: unknown) => {
      throw error instanceof Hang ? this.noResponse(error.message, true) : error;
    });
  }
}
