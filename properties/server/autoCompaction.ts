/**
 * Automatic compaction under bursts of writes, leader changes and failed proposals. Revisions
 * within the retention must stay, and older ones must be compacted in time.
 */
import fc from 'fast-check';
import { KvError, type Command } from '../../src/reference/kv';
import { kvErrors } from '../../src/reference/kv/kvErrors';
import { NotServed } from '../../src/reference/member/notServed';
import type { CommandOutcome } from '../../src/reference/member/proposals';
import {
  AutoCompactor,
  type AutoCompaction,
} from '../../src/reference/server/maintenance/autoCompactor';
import { TestRuntime } from '../../src/reference/server/testing/testRuntime';
import { assertTrue } from '../checks/assertions';
import { listOf } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'autoCompaction',
  sentence: 'Automatic compaction keeps revisions within the retention and drops older ones.',
};
const RUNS = 10;
const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
/** Slightly more than the interval at which the compactor runs in `revision` mode. */
const CHECK_INTERVAL_MS = 6 * MINUTE;

const settings: fc.Arbitrary<AutoCompaction> = fc.oneof(
  fc.record({
    mode: fc.constant('periodic' as const),
    retentionMs: fc.constantFrom(10 * MINUTE, HOUR, 5 * HOUR),
  }),
  fc.record({
    mode: fc.constant('revision' as const),
    retentionRevisions: fc.constantFrom(10, 100),
  }),
);
const steps = fc.record({
  ms: fc.constantFrom(MINUTE, 7 * MINUTE, 30 * MINUTE, 2 * HOUR),
  writes: fc.constantFrom(0, 1, 50, 300),
  leads: fc.boolean(),
  /** `past`: the revision is already compacted. `alarm`: an alarm blocks all commands. */
  outcome: fc.constantFrom(...(['done', 'done', 'lost', 'past', 'alarm'] as const)),
});
const inputs = fc.record({
  settings,
  list: listOf(steps, 3, 25),
});

type Input = ValueOf<typeof inputs>;
type ProposalResult = Input['list'][number]['outcome'];

export const checkAutoCompaction = propertyCheck(claim, inputs, run, RUNS);

function run({ settings, list }: Input): void {
  const harness = new CompactionHarness(settings);
  for (const { ms, writes, leads: isLeader, outcome } of list) {
    Object.assign(harness, { isLeader, outcome });
    harness.write(writes);
    harness.runtime.advance(ms);
  }
  harness.finish();
}

class CompactionHarness {
  readonly runtime = new TestRuntime();
  isLeader = false;
  outcome: ProposalResult = 'done';
  /** The store's revision over time. */
  private readonly history = [{ atMs: 0, revision: 1 }];
  private compacted = 0;
  private readonly compactor: AutoCompactor;

  constructor(private readonly settings: AutoCompaction) {
    this.compactor = new AutoCompactor({
      runtime: this.runtime,
      settings,
      isLeader: () => this.isLeader,
      revision: () => this.revision,
      propose: (command, done) => this.propose(command, done),
      compacted: () => undefined,
    });
  }

  write(count: number): void {
    this.history.push({ atMs: this.runtime.nowMs(), revision: this.revision + count });
  }

  /** Runs one fault-free compaction interval and checks that old revisions were compacted. */
  finish(): void {
    Object.assign(this, { isLeader: true, outcome: 'done' });
    const { settings, runtime } = this;
    const isPeriodic = settings.mode === 'periodic';
    const intervalMs = isPeriodic ? 1.2 * Math.min(settings.retentionMs, HOUR) : CHECK_INTERVAL_MS;
    runtime.advance(intervalMs);
    const compactable = this.compactableAt(runtime.nowMs() - (isPeriodic ? intervalMs : 0));
    assertTrue(
      this.compacted >= compactable,
      `compacted up to ${this.compacted}, expected at least ${compactable}`,
    );
    this.compactor.stop();
    this.write(10_000);
    const lastCompacted = this.compacted;
    runtime.advance(20 * HOUR);
    assertTrue(this.compacted === lastCompacted, 'a stopped compactor kept compacting');
  }

  private get revision(): number {
    return this.history.at(-1)!.revision;
  }

  /** Returns the latest revision that may be compacted at `atMs`. */
  private compactableAt(atMs: number): number {
    const { settings } = this;
    if (settings.mode === 'revision') return this.revision - settings.retentionRevisions;
    const expired = this.history.filter((entry) => entry.atMs <= atMs - settings.retentionMs);
    return expired.at(-1)?.revision ?? 0;
  }

  private propose(command: Command, done: (outcome: CommandOutcome) => void): void {
    assertTrue(command.kind === 'compact', `the compactor proposed a ${command.kind}`);
    const { revision } = command.request;
    const compactable = this.compactableAt(this.runtime.nowMs());
    assertTrue(this.isLeader, 'a follower proposed a compaction');
    assertTrue(
      revision <= compactable,
      `revision ${revision} was compacted, but retention allows only ${compactable}`,
    );
    assertTrue(revision > this.compacted, `revision ${revision} was compacted twice`);
    if (this.outcome === 'lost') {
      done(new NotServed('timeout', false, 'not applied'));
      return;
    }
    if (this.outcome === 'alarm') {
      done({ result: kvErrors.corrupt(), revision: this.revision, events: [] });
      return;
    }
    this.compacted = revision;
    const rejection = new KvError('outOfRange', 'mvcc: required revision has been compacted');
    const result = this.outcome === 'past' ? rejection : ({ kind: 'compact' } as const);
    done({ result, revision: this.revision, events: [] });
  }
}
