/**
 * Runs request sequences one at a time and reports their failures. It also counts responses, since
 * a test with few of them proves nothing. Each sequence gets fresh keys and starts from the
 * members' current revisions, so that earlier failures do not affect it.
 */
import { randomInt } from 'node:crypto';
import { crashSignature, describeCrash } from '../../checks/crash';
import { unlessAborted } from '../../wait';
import { crashIn } from '../../plans/run/failure';
import type { SequenceFailure } from './difference';
import type { KnownFailures } from './known';
import { Sandbox } from './sandbox';
import { forLiveCluster, type Sequence } from '../../plans/draw/sequences';
import { Hang, NoResponse, type SearchedStore } from './store';
import { Trial, type Rerun, type RunSequence } from './trial';

export interface FailingSequence extends SequenceFailure {
  /** The steps that were to be run. `sent` may end earlier, or go on with the final reads. */
  readonly steps: Sequence;
}

export interface TrialsOptions {
  readonly store: SearchedStore;
  readonly runner: RunSequence;
  /** Prefix for all keys. */
  readonly root: string;
  readonly signal: AbortSignal;
  /** The defects that were already found, also by other searches. */
  readonly known: KnownFailures;
}

/** After this many unanswered sequences in a row, assume that the store is unavailable. */
const UNANSWERED_MAX = 5;
/** Give up on a store whose requests have all timed out for this long. */
const OUTAGE_MS_MAX = 4_000;
const RETRY_TIMEOUT_MS = 5_000;
/** Typical delay between a member's last response and its exit. */
const EXIT_DELAY_MS = 100;

export class Trials {
  /** Number of requests that got a response. */
  answered = 0;
  sequences = 0;
  /** Number of sequences that ended without a response. */
  unanswered = 0;
  /** The first sequence that caused each crash, including crashes seen while shrinking. */
  readonly crashes = new Map<string, FailingSequence>();
  /** The known defect that most recently ended a sequence early. */
  private lastKnownFailure: SequenceFailure | undefined;
  readonly seen: Trial['seen'] = {};
  /** Requests that the store rejected as unsupported. */
  readonly unsupported: string[] = [];
  /** The first request without a response since the store last responded. */
  firstUnanswered: { readonly message: string; readonly lines: readonly string[] } | undefined;
  /** The last completed sequence; a crash that it caused may show only during the next one. */
  private previous: Sequence = [];
  /** Number of steps sent in the last sequence, if it was cut short. */
  stepsSent: number | undefined;
  private readonly leaseRoot: bigint;
  private lastClient: SearchedStore['client'] | undefined;
  private silentCount = 0;
  private silentSinceMs = 0;

  constructor(readonly options: TrialsOptions) {
    this.leaseRoot =
      options.store.stage.cluster.part?.leaseRoot ?? BigInt(randomInt(2 ** 36)) << 26n;
  }

  /** The already reported defect, if any, that cut these sequences short. */
  get blockedBy(): SequenceFailure | undefined {
    return this.lastKnownFailure ?? this.options.known.plainHang;
  }

  get isSilent(): boolean {
    const isOutage = performance.now() - this.silentSinceMs >= OUTAGE_MS_MAX;
    return this.silentCount >= UNANSWERED_MAX || (this.silentCount > 1 && isOutage);
  }

  /** Whether the last request got no response. */
  get isUnanswered(): boolean {
    return this.silentCount > 0;
  }

  /** Tries a write and a read with a long timeout, since a stall on a busy machine is no outage. */
  async retryOnce(): Promise<void> {
    const { store, root } = this.options;
    // The key sorts before every sandbox, so that later open-ended reads do not see it.
    const [key, options] = [`${root}!retry`, { timeoutMs: RETRY_TIMEOUT_MS }];
    if ((await store.client.put({ key, value: '' }, options)).type !== 'ok') return;
    if ((await store.client.range({ key }, options)).type === 'ok') this.silentCount = 0;
  }

  /** Runs the steps. Returns their failure, unless it is already known. */
  async run(steps: Sequence, rerun: Rerun = {}): Promise<FailingSequence | undefined> {
    const { signal, known } = this.options;
    if (signal.aborted || this.isSilent) return undefined;
    this.sequences += 1;
    this.stepsSent = undefined;
    const failure = await this.failureOf(steps, rerun);
    if (failure === undefined) return undefined;
    // If the member was already down before the first request, blame the previous sequence.
    const found = { ...failure, steps: failure.sent.length === 0 ? this.previous : steps };
    if (found.crash && !this.crashes.has(found.wrong)) this.crashes.set(found.wrong, found);
    const explanation = known.explanationOf(found);
    if (explanation === undefined) return found;
    this.lastKnownFailure = explanation;
    return undefined;
  }

  private async failureOf(steps: Sequence, rerun: Rerun): Promise<SequenceFailure | undefined> {
    const { store, known, runner, signal } = this.options;
    let trace: Pick<SequenceFailure, 'lines' | 'sent'> = { lines: [], sent: [] };
    try {
      const trial = new Trial(store, await this.nextSandbox(rerun.prefix), known.leftOut, rerun);
      trace = { lines: trial.lines, sent: trial.sent };
      const difference = await runner(trial, store.isOwn ? steps : steps.map(forLiveCluster));
      if (rerun.shrinks?.crash && (await store.waitForExit(EXIT_DELAY_MS))) {
        trace = { lines: [], sent: steps };
        throw new NoResponse('a member crashed');
      }
      this.previous = steps;
      this.count(trial);
      return difference && { ...difference, ...trace };
    } catch (error) {
      if (!(error instanceof NoResponse)) throw error;
      const { length } = trace.sent;
      if (length > 0 && length < steps.length) this.stepsSent = length;
      const outage = store.isOwn && !signal.aborted && (await outageOf(store, error));
      if (!outage) return this.countUnanswered(error, trace.lines);
      // Replace the broken cluster, except when reproducing: then its member is restarted later.
      if (rerun.prefix === undefined) await unlessAborted(store.renew(), signal);
      return { ...outage, ...trace };
    }
  }

  private count({ requestCount, unsupported, seen }: Trial): void {
    this.answered += requestCount - unsupported.length;
    this.unsupported.push(...unsupported);
    this.silentCount = 0;
    this.firstUnanswered = undefined;
    for (const [name, keys] of Object.entries(seen))
      this.seen[name] = keys + (this.seen[name] ?? 0);
  }

  private async countUnanswered({ message }: Error, lines: readonly string[]): Promise<undefined> {
    if (this.silentCount === 0) this.silentSinceMs = performance.now();
    this.silentCount += 1;
    this.unanswered += 1;
    this.firstUnanswered ??= { message, lines };
    if (this.isSilent && this.answered > 0 && !this.options.signal.aborted) await this.retryOnce();
  }

  /** Creates the next key range. It sorts last, so an open-ended read sees only its own keys. */
  private async nextSandbox(fixedPrefix?: string): Promise<Sandbox> {
    const { store, root } = this.options;
    const prefix = fixedPrefix ?? `${root}${String(this.sequences).padStart(7, '0')}/`;
    const { client, members } = store;
    // A new cluster can respond to Status before it serves reads, so its first read gets more time.
    const isNew = store.isOwn && client !== this.lastClient;
    this.lastClient = client;
    const timeout = isNew ? { timeoutMs: RETRY_TIMEOUT_MS } : {};
    const reads = await Promise.all(
      members.map((_, endpoint) => client.range({ key: prefix || '\0' }, { endpoint, ...timeout })),
    );
    const revisions = reads.map((head) => {
      if (head.type !== 'ok') throw NoResponse.of(head);
      return head.revision;
    });
    // With other writers, the members' revisions differ from one moment to the next.
    if (!store.isOwn) revisions.fill(Math.max(...revisions));
    const isFinal = fixedPrefix !== undefined;
    const leaseBase = isFinal ? 0n : this.leaseRoot + (BigInt(this.sequences) << 8n);
    return new Sandbox({ prefix, leaseBase, revisions, isShared: !store.isOwn });
  }
}

/** Diagnoses a missing response: returns a failure for a crash, or a hang after a restart. */
async function outageOf(
  store: SearchedStore,
  error: NoResponse,
): Promise<Omit<SequenceFailure, 'lines' | 'sent'> | undefined> {
  const exit = await store.waitForExit();
  if (exit !== undefined) {
    const crash = crashIn(store.stage.cluster, exit);
    const wrong = crashSignature(crash, 'request');
    return { expected: 'a response', actual: describeCrash(crash), wrong, crash };
  }
  if (!(error instanceof Hang)) return undefined;
  const expected = 'the members serve again';
  return { expected, actual: error.message, wrong: 'hang', shows: 'hang' };
}
