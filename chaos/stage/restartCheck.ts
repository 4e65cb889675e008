/**
 * Compares each member that a situation has restarted with what its clients wrote, whatever else
 * the situation is about. That happens before the next restart and at the end, so it is outside
 * the time that a situation measures.
 */
import type { FindingKind } from '../../models';
import { INCIDENTAL } from '../../reports/defects/upstreamIssue';
import { isUnsupported, type EtcdClient } from '../../src/etcd/client';
import { Undecided } from '../time/errors';
import { unlessUnsupported, Unsupported } from './errors';
import { hasResponse, type ComparedKeys, type Session } from './session';
import { violation, type FailVerdict, type TestVerdict } from './verdict';
import { WrittenState, type Mismatch, type Read } from './writtenState';

export const changedByRestart = {
  kind: 'changed-by-restart',
  failureTitle: 'The data after a restart differed from the data before it',
  category: 'data',
} as const satisfies FindingKind;

/** Some stores can list only the keys of Kubernetes, and no leases. */
const ranges = {
  all: { key: '\0', end: '\0' },
  kubernetes: { key: '/registry/', end: '/registry0' },
};

/** A member that is right after this time was only stale, which other tests report. */
const CATCH_UP_MS = 2_000;

export class RestartCheck {
  readonly written = new WrittenState();
  /** The members that were started since they were last compared. */
  readonly due = new Set<string>();
  private comparedCount = 0;
  private failure: FailVerdict | undefined;

  constructor(
    private readonly session: Session,
    private readonly keys: ComparedKeys,
  ) {}

  /** Compares those of these members that are due. One that does not respond stays due. */
  async compare(members = this.session.names): Promise<void> {
    const { session, due } = this;
    const chosen = this.waiting.filter((name) => members.includes(name));
    if (chosen.length === 0 || this.failure) return;
    // New connections avoid the backoff of those that the restart has broken.
    const client = session.connect({ isRecorded: false });
    for (const name of chosen) {
      try {
        await this.compareMember(client, name);
      } catch (error) {
        if (error instanceof Undecided) continue;
        if (!(error instanceof Unsupported)) throw error;
      }
      due.delete(name);
    }
    client.close();
  }

  /** Returns the failure that the members show now or have shown, without waiting for them. */
  async firstFailure(): Promise<FailVerdict | undefined> {
    await this.compare();
    return this.failure;
  }

  /** Returns the verdict of a situation, unless a restart has changed what a member holds. */
  async after(verdict: TestVerdict): Promise<TestVerdict> {
    const { session } = this;
    if (verdict.verdict === 'fail' || session.isClosed) return verdict;
    if (verdict.verdict !== 'ok') return (await this.firstFailure()) ?? verdict;
    const isOver = async () => (await this.firstFailure()) !== undefined || !this.waiting[0];
    await session.until('the restarted members to list their keys', isOver);
    if (this.comparedCount === 0) return verdict;
    const counts = { ...verdict.counts, 'restarts compared': this.comparedCount };
    return this.failure ?? { ...verdict, counts };
  }

  private get waiting(): readonly string[] {
    const { restarted, running } = this.session;
    return [...this.due].filter((name) => restarted.includes(name) && running.includes(name));
  }

  private async compareMember(client: EtcdClient, name: string): Promise<void> {
    const { session, written, keys } = this;
    const read: Read = async (request) => {
      const outcome = await client.send(request, { endpoint: session.names.indexOf(name) });
      if (outcome.type === 'ok') return outcome.value;
      // A learner rejects reads, and so does a store that needs the login of a plan's user.
      const isRejected = isUnsupported(outcome) || hasResponse(outcome);
      throw isRejected ? new Unsupported(outcome.error) : new Undecided(outcome.error);
    };
    let mismatch = undefined as Mismatch | undefined;
    await session.becomesTrue(CATCH_UP_MS, async () => {
      mismatch = await written.wrongKey(read, ranges[keys]);
      if (keys === 'all') mismatch ??= await written.wrongLease(read).catch(unlessUnsupported);
      return mismatch === undefined;
    });
    this.comparedCount += 1;
    if (mismatch === undefined) return;
    const details = { kind: changedByRestart, traits: [INCIDENTAL] };
    const actual = `after its restart, ${name} has ${mismatch.actual}`;
    this.failure ??= violation(actual, mismatch.expected, details);
  }
}
