/**
 * Differential test: the same writes and watches go to a member and a real etcd. Each watch must be
 * created, rejected or canceled alike, and get the same events, including previous values.
 *
 * Servers may batch events differently, so events are compared as one list. At the end, and before
 * each compaction (etcd cancels watches that lag then), every key is changed and all watches catch
 * up. Two etcd 3.4 bugs are excluded: it loses a delete at the compact revision, and for two
 * changes of a key in one revision it repeats the first previous value.
 */
import * as fc from 'fast-check';
import type { Event, WatchResponse } from '../../../api';
import type { EtcdClient, RequestOutcome, WatchInit } from '../../../etcd/client';
import { watchCreateRequest } from '../../../etcd/client/watchStream';
import { etcdVersion } from '../../../etcd/client/testing/etcdProcess';
import { withProgram } from '../../../etcd/client/testing/withProgram';
import { op, type TxnOperation, type WatchFilter } from '../../../history';
import { EtcdPair } from './testing/etcdPair';
import { WatchRecorder } from './testing/watchLog';

const version = etcdVersion();
const withEtcd = withProgram(describe, 'etcd', ['--version']);

/** The keys to write. They include `\0`, because a watch with an empty key watches `\0`. */
const keys = ['a', 'b', 'c', 'ab', 'b\0', '\0'] as const;

type WatchStep =
  | { readonly kind: 'change'; readonly ops: readonly TxnOperation[] }
  /** Compacts the store at its newest revision. */
  | { readonly kind: 'compact' }
  /** Cancels the watch that was created `ago` watches earlier, or a nonexistent one. */
  | { readonly kind: 'cancel'; readonly stream: number; readonly ago: number }
  /** Creates a watch `back` revisions before the next revision (0 or less: in the future). */
  | {
      readonly kind: 'watch';
      readonly stream: number;
      readonly start: { readonly back: number } | { readonly revision: bigint };
      readonly watch: WatchInit;
    };

const STREAM_COUNT = 2;
/** Start revisions that are never reached. */
const farFuture = [2n ** 63n - 1n, 2n ** 53n] as const;

/** A client-chosen watch id that equals the id a server assigns to a stream's fourth watch. */
const COLLIDING_ID = 3n;

const key = fc.constantFrom(...keys);
const value = fc.constantFrom('', 'x', 'y');
const write = fc.oneof(
  { weight: 3, arbitrary: fc.tuple(key, value).map((pair) => op.put(...pair)) },
  { weight: 1, arbitrary: key.map((deleted) => op.delete(deleted)) },
);

const change = fc.record({
  kind: fc.constant('change' as const),
  ops: fc.uniqueArray(write, {
    minLength: 1,
    maxLength: 3,
    selector: (each) => each.key,
  }),
});

const watch = fc.record({
  kind: fc.constant('watch' as const),
  stream: fc.nat(STREAM_COUNT - 1),
  start: fc.oneof(
    { weight: 8, arbitrary: fc.record({ back: fc.integer({ min: -3, max: 12 }) }) },
    { weight: 3, arbitrary: fc.constant({ revision: 0n }) },
    {
      weight: 1,
      arbitrary: fc.record({ revision: fc.constantFrom(-1n, -(2n ** 63n), ...farFuture) }),
    },
  ),
  watch: fc.record({
    key: fc.constantFrom(...keys, ''),
    end: fc.constantFrom('', '', '\0', 'b', 'c', 'd'),
    prevKv: fc.boolean(),
    progressNotify: fc.boolean(),
    fragment: fc.boolean(),
    filters: fc.constantFrom<readonly WatchFilter[]>([], [], ['noput'], ['nodelete']),
    watchId: fc.constantFrom(0n, 0n, 0n, COLLIDING_ID, -1n, -7n, 2n ** 62n),
  }),
});

const step: fc.Arbitrary<WatchStep> = fc.oneof(
  { weight: 30, arbitrary: change },
  { weight: 12, arbitrary: watch },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('cancel' as const),
      stream: fc.nat(STREAM_COUNT - 1),
      ago: fc.nat(3),
    }),
  },
  { weight: 1, arbitrary: fc.constant({ kind: 'compact' as const }) },
);

function revisionOf(outcome: RequestOutcome<unknown>): number {
  if (outcome.type !== 'ok') throw new Error(`${outcome.code}: ${outcome.error}`);
  return outcome.revision;
}

/** A watch on etcd or on the reference member, with the response to its create request. */
interface TrackedWatch {
  readonly log: WatchRecorder;
  readonly createResponse: WatchResponse;
  readonly filters: readonly WatchFilter[];
  /** False if the watch's start revision is so far in the future that it gets no events. */
  readonly getsEvents: boolean;
  /** Position of the watch's first response in the stream. Earlier ones may have used its id. */
  readonly from: number;
  isCanceled: boolean;
}

function responsesOf({
  log,
  from,
  createResponse: { watchId },
}: TrackedWatch): readonly WatchResponse[] {
  return log.responses.slice(from).filter((response) => response.watchId === watchId);
}

/** Returns the response that canceled a watch after it had been created, if any. */
function endOf(tracked: TrackedWatch): WatchResponse | undefined {
  return responsesOf(tracked).find(({ canceled, created }) => canceled && !created);
}

const endedByServer = (tracked: TrackedWatch): boolean =>
  !tracked.isCanceled && endOf(tracked) !== undefined;

const eventsOf = (tracked: TrackedWatch): readonly Event[] =>
  responsesOf(tracked).flatMap(({ events }) => events);

/** How long to wait for a response before failing the test. */
const TIMEOUT_MS = 20_000;

/** Waits for a condition on a stream's responses. `description` is for the timeout error. */
async function until(
  log: WatchRecorder,
  description: string,
  condition: () => boolean,
): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    const fail = () => reject(new Error(`timed out after ${TIMEOUT_MS} ms: ${description}`));
    timer = setTimeout(fail, TIMEOUT_MS);
  });
  await Promise.race([log.until(condition), timeout]).finally(() => clearTimeout(timer));
}

/** One of the two compared servers (etcd or the reference member), with its watches. */
class ServerUnderTest {
  private readonly logs: readonly WatchRecorder[];
  private readonly tracked: TrackedWatch[] = [];
  private revision = 0;
  private compactRevision = 0;

  constructor(private readonly client: EtcdClient) {
    this.logs = Array.from({ length: STREAM_COUNT }, () => new WatchRecorder(client));
  }

  async run(steps: readonly WatchStep[]): Promise<string[]> {
    try {
      return await this.runSteps(steps);
    } finally {
      for (const log of this.logs) log.stream.close();
    }
  }

  private async runSteps(steps: readonly WatchStep[]): Promise<string[]> {
    await this.bumpRevision();
    // `reset` compacted at the revision before its last write, and `bumpRevision` added one more.
    this.compactRevision = this.revision - 2;
    for (const step of steps) {
      switch (step.kind) {
        case 'change':
          this.revision = revisionOf(await this.client.txn({ success: step.ops }));
          break;
        case 'compact':
          await this.settle();
          await this.bumpRevision();
          this.compactRevision = this.revision;
          revisionOf(await this.client.compact({ revision: this.revision, physical: true }));
          break;
        case 'cancel':
          await this.cancel(this.logs[step.stream]!, step.ago);
          break;
        case 'watch':
          await this.watch(this.logs[step.stream]!, step);
      }
    }
    await this.settle();
    return this.tracked.map((tracked) => describeWatch(tracked));
  }

  /** Advances the revision by putting a key that few watches cover. */
  private async bumpRevision(): Promise<void> {
    this.revision = revisionOf(await this.client.put({ key: 'mark', value: '' }));
  }

  private async watch(
    log: WatchRecorder,
    { start, watch }: Extract<WatchStep, { kind: 'watch' }>,
  ): Promise<void> {
    const startRevision =
      'back' in start ? BigInt(Math.max(1, this.revision + 1 - start.back)) : start.revision;
    const created = () => log.responses.filter((response) => response.created);
    const createdBefore = created().length;
    // Unlike the reference store, etcd never frees the id of a watch that the server canceled. So
    // avoid reusing such an id, and avoid ids that the server might later assign automatically.
    const isCompacted = startRevision !== 0n && startRevision < this.compactRevision;
    const mayCollide = isCompacted && watch.watchId === COLLIDING_ID;
    const isIdRetired = this.tracked.some(
      (tracked) =>
        tracked.log === log &&
        tracked.createResponse.watchId === watch.watchId &&
        endedByServer(tracked),
    );
    const watchId = isIdRetired || mayCollide ? 0n : (watch.watchId ?? 0n);
    const value = { ...watchCreateRequest(watch), watchId, startRevision };
    log.stream.send({ $case: 'createRequest', value });
    const from = log.responses.length;
    await until(log, `a response to ${serialize(value)}`, () => created().length > createdBefore);
    const createResponse = created().at(-1)!;
    const { filters = [] } = watch;
    const getsEvents = !farFuture.some((future) => future === startRevision);
    const tracked = {
      log,
      createResponse,
      filters,
      getsEvents,
      from,
      isCanceled: createResponse.canceled,
    };
    this.tracked.push(tracked);
    if (createResponse.canceled || !isCompacted) return;
    await until(log, 'the end of a compacted watch', () => endOf(tracked) !== undefined);
  }

  private async cancel(log: WatchRecorder, ago: number): Promise<void> {
    const open = this.tracked.filter((tracked) => tracked.log === log && !tracked.isCanceled);
    const tracked = open.at(-1 - ago);
    if (tracked === undefined) return log.stream.cancel(77n);
    const { watchId } = tracked.createResponse;
    tracked.isCanceled = true;
    log.stream.cancel(watchId);
    await until(log, `the end of watch ${watchId}`, () => endOf(tracked) !== undefined);
  }

  /** Waits until every watch has received all of its events. */
  private async settle(): Promise<void> {
    const puts = keys.map((key) => op.put(key, 'end'));
    // Advance beyond the latest possible start revision of a watch.
    for (let i = 0; i < 4; i++) revisionOf(await this.client.txn({ success: puts }));
    const lastPut = revisionOf(await this.client.txn({ success: puts }));
    const deletes = keys.map((key) => op.delete(key));
    const lastDelete = revisionOf(await this.client.txn({ success: deletes }));
    this.revision = lastDelete;
    for (const tracked of this.tracked) {
      const { log, createResponse, filters, getsEvents, isCanceled } = tracked;
      if (isCanceled || !getsEvents) continue;
      const end = filters.includes('nodelete') ? lastPut : lastDelete;
      const hasCaughtUp = () => Number(eventsOf(tracked).at(-1)?.kv?.modRevision ?? 0n) >= end;
      await until(log, `revision ${end} for watch ${createResponse.watchId}`, () => {
        return endOf(tracked) !== undefined || hasCaughtUp();
      });
    }
  }
}

function describeWatch(tracked: TrackedWatch): string {
  const { watchId, canceled, cancelReason, compactRevision } = tracked.createResponse;
  const text = (bytes: Buffer) => bytes.toString('latin1');
  const kvFields = (kv: Event['kv']) =>
    kv && [text(kv.key), text(kv.value), kv.createRevision, kv.modRevision, kv.version, kv.lease];
  const end = tracked.isCanceled ? undefined : endOf(tracked);
  return serialize({
    watchId,
    canceled,
    cancelReason,
    compactRevision,
    end: end && [end.compactRevision, end.cancelReason],
    // Do not compare the events of a client-canceled watch: which ones arrive depends on timing.
    events: tracked.isCanceled
      ? []
      : eventsOf(tracked).map(({ type, kv, prevKv }) => [type, kvFields(kv), kvFields(prevKv)]),
  });
}

function serialize(value: object): string {
  return JSON.stringify(value, (_key, field: unknown) =>
    typeof field === 'bigint' ? `${field}` : field,
  );
}

withEtcd(`watches of a member and of etcd ${version}`, () => {
  let pair: EtcdPair | undefined;

  afterAll(() => pair?.close());

  test('a watch receives the same events from the reference store as from etcd', async () => {
    const steps = fc.array(step, { minLength: 3, maxLength: 25 });
    await fc.assert(
      fc.asyncProperty(steps, async (steps) => {
        pair ??= await EtcdPair.start();
        try {
          await pair.reset();
          const [etcdWatches, ourWatches] = await Promise.all(
            pair.clients.map((client) => new ServerUnderTest(client).run(steps)),
          );
          expect(ourWatches).toEqual(etcdWatches);
        } catch (error) {
          // The states may have diverged, so the next (shrunk) run starts with fresh servers.
          await pair.close();
          pair = undefined;
          throw error;
        }
      }),
      { numRuns: Number(process.env['SAME_AS_ETCD_RUNS'] ?? 40) },
    );
  });
});
