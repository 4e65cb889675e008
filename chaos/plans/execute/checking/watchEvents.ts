/** Compares what a watch has delivered with the events of the model. */
import { findingKinds } from '../../../../models';
import { describeKv, quoted } from '../../../../models/etcd/etcdDescribe';
import type { NaiveModel, OracleEvent } from '../../../../models/oracle/naiveModel';
import { traitsOfMissingPrevious } from '../../../../models/rules/missingPrevious';
import { counted } from '../../../../src/base/helpers/words';
import { covers, type EtcdKeyValue } from '../../../../src/history';
import { reasonIn, type Namespace } from '../../../../src/etcd/client';
import { correctEvents, type Correct } from '../../../stage/script/correct';
import { Undecided } from '../../../stage';
import type { Symptom } from '../../format/symptoms';
import type { Failure } from '../failure';
import type { Model } from './model';
import { comparedFieldsOf } from './responses';
import type { RecordedWatch } from './recordedWatch';
import { describePlanned, withoutPadding } from '../../format/describe';

/** A message lists only the last events, since a difference is at the end. */
const LISTED_MAX = 3;

/** Returns what is wrong with a watch in every state of the model. A timeout may still pass. */
export function failureOfWatch(watch: RecordedWatch, model: Model): Failure | undefined {
  // The API does not define the events of a watch from a negative revision.
  if (watch.request.value.revision! < 0) return undefined;
  if (model.adoptedAt > 0 && watch.start <= model.adoptedAt) return undefined;
  const failures = model.states.map((state) => new Comparison(state.kv, watch, model).failure());
  if (failures.includes(undefined)) return undefined;
  return failures.find((failure) => failure!.isTimeout) ?? failures[0];
}

/** Returns what a script must observe of a watch. */
export function correctEventsOf(
  watch: RecordedWatch,
  model: Model,
  namespace: Namespace,
): Correct | undefined {
  return new Comparison(model.states[0]!.kv, watch, model).correct(namespace);
}

/**
 * Checks what needs no model. A stream must stay open only if nothing has disturbed it.
 * @throws Undecided if its member was unavailable all the same.
 */
export function failureOfStream(watch: RecordedWatch, isCalm: boolean): Failure | undefined {
  const { request, stream, start, id, notifications, cancellation } = watch;
  const failed = (
    symptom: Symptom,
    actual: string,
    expected: string,
    kind = findingKinds.stalled,
  ) => ({ kind, symptom, actual: `${describePlanned(request)}: ${actual}`, expected });
  if (request.value.mayEnd) return undefined;
  const error = stream.end?.error ?? cancellation?.reason;
  const isUnavailable =
    stream.end?.code === 'unavailable' || reasonIn(error ?? '').reason === 'noLeader';
  if (isCalm && isUnavailable) throw new Undecided(`a watch ended: ${error}`);
  if (isCalm && stream.end)
    return failed('stream-ended', `its stream ended (${error})`, 'it stays open');
  const excess = stream.audit.failureOf(id);
  if (excess !== undefined) {
    const { actual, expected, kind, traits = [] } = excess;
    return { ...failed(`watch:${kind!.kind}`, actual, expected, kind), traits };
  }
  const early =
    isCalm && request.value.revision && notifications.find(({ revision }) => revision < start - 1);
  if (early) {
    const actual = `progress up to revision ${early.revision}`;
    return failed('early-progress', actual, `at least ${start - 1}`, findingKinds.wrongStart);
  }
  const awaited = watch.isUnwatched
    ? !stream.audit.isCanceled(id) && 'cancellation'
    : watch.isIncomplete && 'last fragment';
  if (!awaited || stream.hasEnded) return undefined;
  const symptom = watch.isUnwatched ? 'no-cancellation' : 'no-last-fragment';
  return { ...failed(symptom, 'no further response', `the ${awaited}`), isTimeout: true };
}

class Comparison {
  private readonly due: readonly OracleEvent[];
  private readonly got: readonly OracleEvent[];
  private readonly compactedMax: number;

  constructor(
    private readonly kv: NaiveModel,
    private readonly watch: RecordedWatch,
    private readonly model: Model,
  ) {
    const { key, value } = watch.request;
    const { end = '', filters = [] } = value;
    this.compactedMax = Math.max(kv.compacted, model.compactedMax(performance.now(), kv));
    this.due = kv.events
      .slice(Math.max(0, watch.start))
      .flat()
      .filter(
        (event) => covers({ key, end }, event.kv.key) && !filters.includes(`no${event.type}`),
      );
    // A write without a response, or an expiry, may come after the model's last state.
    this.got = watch.events.filter((event) => event.kv.mod <= kv.revision || model.isSettled);
  }

  failure(): Failure | undefined {
    const { splitRevision } = this.watch;
    const split = splitRevision && `revision ${splitRevision} in several responses`;
    return (
      this.wrongEvent() ??
      this.wrongPrevious() ??
      this.wrongProgress() ??
      (split ? this.failed('split', split, 'one response') : this.earlyEnd())
    );
  }

  /** Returns what a script must observe, unless the client has ended the watch. */
  correct({ toStore }: Namespace): Correct | undefined {
    const { request, start, isUnwatched } = this.watch;
    if (isUnwatched) return undefined;
    const events = this.due.map(({ type, kv }) => {
      const before = this.kv.states[kv.mod - 1]?.find(({ key }) => key === kv.key);
      return { type, kv, prevKv: request.value.prevKv ? before : undefined };
    });
    return correctEvents(events, start, toStore);
  }

  private wrongEvent(): Failure | undefined {
    const { got, due } = this;
    // With gaps, the model does not know at which revision a lease was revoked.
    const idOf = (event: OracleEvent): string =>
      this.model.hasGaps && event.type === 'delete' ? `delete ${event.kv.key}` : this.list([event]);
    const at = got.findIndex((event, i) => due[i] === undefined || idOf(event) !== idOf(due[i]));
    if (at < 0) return undefined;
    const isRepeat = got.slice(0, at).some((event) => this.list([event]) === this.list([got[at]!]));
    const kind =
      got[at]!.kv.mod < this.watch.start ? 'wrongStart' : isRepeat ? 'duplicates' : 'missed';
    return this.failed(kind, this.list(got.slice(0, at + 1)), this.list(due.slice(0, at + 1)));
  }

  private wrongPrevious(): Failure | undefined {
    const { kv, got, watch } = this;
    for (const [i, event] of got.entries()) {
      const { mod } = this.due[i]!.kv;
      // The API does not say which value precedes the second change of a key in one revision.
      const isRepeated = kv.events[mod]!.filter((one) => one.kv.key === event.kv.key).length > 1;
      const before = watch.request.value.prevKv ? this.due[i]!.prevKv : undefined;
      const mayBeGone = mod <= this.compactedMax;
      if (isRepeated || (event.prevKv === undefined && mayBeGone)) continue;
      // Kubernetes does not read the previous value of a creation.
      if (before === undefined && this.model.options.isKubernetes) continue;
      const [actual = 'missing', expected = 'missing'] = [event.prevKv, before].map(
        (pair) => pair && withoutPadding(this.describe(pair)),
      );
      if (actual === expected) continue;
      const text = `the value before ${this.list([event])} is ${actual}`;
      const changes = got.filter((_, j) => this.due[j]!.prevKv !== undefined);
      const hasPrevious = changes.map(({ prevKv }) => prevKv !== undefined);
      const traits = event.prevKv === undefined ? traitsOfMissingPrevious(hasPrevious) : [];
      return { ...this.failed('previous', text, expected), traits };
    }
    return undefined;
  }

  private wrongProgress(): Failure | undefined {
    for (const { revision, count } of this.watch.notifications) {
      const last = this.got[count - 1];
      const next = this.got[count] ?? this.due[count];
      const notice = `progress up to revision ${revision}`;
      if (next && next.kv.mod <= revision)
        return this.failed('progress', notice, `first ${this.list([next])}`);
      if (last && last.kv.mod > revision)
        return this.failed('regress', notice, `at least ${last.kv.mod}`);
    }
    return undefined;
  }

  private earlyEnd(): Failure | undefined {
    const { got, due } = this;
    const { cancellation, start, stream, isUnwatched } = this.watch;
    if (cancellation !== undefined) {
      const { compacted, reason } = cancellation;
      if (compacted > start && compacted <= this.compactedMax) return undefined;
      // Without a known retention, any compaction may have ended the watch.
      if (compacted !== 0 && this.compactedMax === Infinity) return undefined;
      if (this.watch.request.value.mayEnd) return undefined;
      const cause = compacted === 0 ? reason : `compacted up to revision ${compacted}`;
      const failure = this.failed('stalled', `cancelled (${cause})`, 'it stays open');
      return { ...failure, symptom: 'watch-cancelled', needsRepeat: true };
    }
    if (stream.hasEnded || isUnwatched === true || got.length >= due.length) return undefined;
    return {
      ...this.failed('stalled', this.list(got), this.list(due)),
      needsRepeat: true,
      isTimeout: true,
    };
  }

  private describe(kv: EtcdKeyValue): string {
    return describeKv(comparedFieldsOf(kv, this.model.options), true);
  }

  private list(events: readonly OracleEvent[]): string {
    const texts = events
      .slice(-LISTED_MAX)
      .map(({ type, kv }) =>
        type === 'put'
          ? `put ${this.describe(kv)}`
          : `delete ${quoted(kv.key)} (changed ${kv.mod})`,
      );
    if (events.length > LISTED_MAX) texts.unshift(counted(events.length - LISTED_MAX, 'event'));
    return withoutPadding(texts.join(', ')) || 'no event';
  }

  private failed(kind: keyof typeof findingKinds, actual: string, expected: string): Failure {
    const symptom = `watch:${kind}` as const;
    const text = `${describePlanned(this.watch.request)}: ${actual}`;
    const doubt = this.model.adoptedAt > 0 && { needsRepeat: true };
    return { kind: findingKinds[kind], symptom, actual: text, expected, ...doubt };
  }
}
