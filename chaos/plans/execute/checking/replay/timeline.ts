/**
 * The keys at each revision. A change comes from the log of the watches or, where that has a hole,
 * from the acknowledged write with that revision.
 *
 * Invariant: a state is certain only if no change before it can be missing. After a write without a
 * response or a short lease, that needs the log, or a later read of all keys.
 */
import {
  NaiveModel,
  OracleRejection,
  type OracleEvent,
} from '../../../../../models/oracle/naiveModel';
import { countWhile } from '../../../../../src/base/helpers/countWhile';
import type { EtcdKeyValue, TxnOperation } from '../../../../../src/history';
import type { Request } from '../../../format/plan';
import type { ChangeLog } from './changeLog';
import { keysIn, type Served } from './recording';

type Keys = readonly EtcdKeyValue[];

export interface KnownState {
  readonly keys: Keys;
  readonly isCertain: boolean;
}

export interface Sources {
  readonly log: ChangeLog;
  /** The acknowledged writes, and the reads of all keys, by their revisions. */
  readonly writes: ReadonlyMap<number, Served>;
  readonly fullReads: ReadonlyMap<number, Served>;
  /** The first revision that may have been taken without an acknowledgment. */
  readonly firstDoubtful: number;
}

/** What the model does with a request at one revision. */
export interface Replayed {
  readonly response: object;
  readonly events: readonly OracleEvent[];
  /** The model after the request. */
  readonly model: NaiveModel;
  /** Whether every state that the request has read is certain. */
  readonly isCertain: boolean;
}

export class Timeline {
  private readonly entries: (KnownState & { readonly revision: number })[] = [
    { revision: 1, keys: [], isCertain: true },
  ];

  constructor(private readonly sources: Sources) {
    const { log, writes, fullReads } = sources;
    const revisions = new Set([...log.changes.keys(), ...writes.keys(), ...fullReads.keys()]);
    for (const revision of [...revisions].filter((one) => one > 1).sort((a, b) => a - b)) {
      const derived = this.derivedAt(revision);
      const read = derived.isCertain ? undefined : fullReads.get(revision);
      const state = read ? { keys: keysIn(read), isCertain: true } : derived;
      this.entries.push({ revision, ...state });
    }
  }

  at(revision: number): KnownState {
    const count = countWhile(this.entries, (entry) => entry.revision <= revision);
    const entry = this.entries[Math.max(0, count - 1)]!;
    const isCertain = entry.isCertain && this.isQuiet(entry.revision + 1, revision);
    return { keys: entry.keys, isCertain };
  }

  /** Returns one revision for each state from `first` to `last`, the newest with that state. */
  revisionsBetween(first: number, last: number): readonly number[] {
    const [from, to] = [first, last].map((bound) =>
      countWhile(this.entries, ({ revision }) => revision <= bound),
    );
    return [...this.entries.slice(from, to).map(({ revision }) => revision - 1), last];
  }

  /** `claimed` is the store's response, which decides what the documentation leaves open. */
  replay(request: Request, revision: number, claimed?: object): Replayed {
    const model = new ModelAt(this, revision);
    const operation = request.f === 'rangeStream' ? { ...request, f: 'range' } : request;
    const response = model.apply(operation as TxnOperation, { claimed, allowsOverlaps: true });
    return { response, events: model.newEvents, model, isCertain: model.isCertain };
  }

  private derivedAt(revision: number): KnownState {
    const before = this.at(revision - 1);
    const logged = this.sources.log.changes.get(revision);
    if (logged) return { ...before, keys: withEvents(before.keys, logged.events) };
    const write = this.sources.writes.get(revision);
    if (write === undefined) return this.at(revision);
    const replayed = this.replay(write.request, revision - 1, write.reply.value);
    const isValid = !(replayed.response instanceof OracleRejection);
    const keys = withEvents(before.keys, replayed.events);
    return { keys, isCertain: before.isCertain && isValid };
  }

  /** Whether these revisions, of which no source has a change, certainly belong to other keys. */
  private isQuiet(first: number, last: number): boolean {
    const { firstDoubtful, log } = this.sources;
    if (last < first || firstDoubtful === Infinity || last < firstDoubtful) return true;
    return log.covers(Math.max(first, firstDoubtful), last);
  }
}

function withEvents(keys: Keys, events: readonly OracleEvent[]): Keys {
  const byKey = new Map(keys.map((kv) => [kv.key, kv]));
  for (const { type, kv } of events)
    if (type === 'put') byKey.set(kv.key, kv);
    else byKey.delete(kv.key);
  return [...byKey.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
}

/** The sequential model at one revision of a timeline. It has every lease, and the whole past. */
class ModelAt extends NaiveModel {
  isCertain = true;
  private readonly initialLength = this.events.length;

  constructor(
    private readonly timeline: Timeline,
    private readonly start: number,
  ) {
    super();
  }

  get newEvents(): readonly OracleEvent[] {
    return this.events[this.initialLength] ?? [];
  }

  override get revision(): number {
    return this.start + this.events.length - this.initialLength;
  }

  override get current(): Keys {
    return this.stateAt(this.start);
  }

  protected override stateAt(revision: number): Keys {
    const { keys, isCertain } = this.timeline.at(revision);
    this.isCertain &&= isCertain;
    return keys;
  }

  protected override hasLease(): boolean {
    return true;
  }
}
