/** Compares what a watch has delivered with the events of the model. */
import { findingKinds } from '../../../../models';
import { describeKv } from '../../../../models/etcd/etcdDescribe';
import type { NaiveModel, OracleEvent } from '../../../../models/oracle/naiveModel';
import { covers } from '../../../../src/history';
import { describeEvent } from '../../requests/watchedEvents';
import { describePlanned, withoutPadding } from '../plan/traits';
import type { Failure } from './failure';
import type { Model } from './model';
import { objectOf } from './responses';
import type { Watch } from './watches';

/** Returns what is wrong with a watch in every state of the model. A timeout may still pass. */
export function failureOfWatch(watch: Watch, model: Model): Failure | undefined {
  const failures = model.states.map((state) => new Comparison(state.kv, watch, model).failure());
  if (failures.includes(undefined)) return undefined;
  return failures.find((failure) => failure!.isTimeout) ?? failures[0];
}

class Comparison {
  private readonly due: readonly OracleEvent[];
  private readonly got: readonly OracleEvent[];

  constructor(
    private readonly kv: NaiveModel,
    private readonly watch: Watch,
    private readonly model: Model,
  ) {
    const { key, value } = watch.request;
    const { end = '', filters = [] } = value;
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
    return this.wrongEvent() ?? this.wrongPrevious() ?? this.wrongProgress() ?? this.earlyEnd();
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
    for (const [i, event] of watch.request.value.prevKv ? got.entries() : []) {
      const { mod, key, create } = this.due[i]!.kv;
      const before = kv.states[mod - 1]!.find((other) => other.key === key);
      const mayBeGone = mod <= kv.compacted || this.model.options.limits.compactsItself;
      if (before === undefined || create === mod || (event.prevKv === undefined && mayBeGone))
        continue;
      const [actual = 'missing', expected] = [event.prevKv, before].map(
        (pair) => pair && withoutPadding(describeKv(objectOf(pair), true)),
      );
      if (actual !== expected)
        return this.failed(
          'previous',
          `the value before ${this.list([event])} is ${actual}`,
          expected!,
        );
    }
    return undefined;
  }

  private wrongProgress(): Failure | undefined {
    for (const { revision, count } of this.watch.marks) {
      const [last, next] = [this.got[count - 1], this.got[count] ?? this.due[count]];
      const notice = `progress up to revision ${revision}`;
      if (next && next.kv.mod <= revision)
        return this.failed('progress', notice, `first ${this.list([next])}`);
      if (last && last.kv.mod > revision)
        return this.failed('regress', notice, `at least ${last.kv.mod}`);
    }
    return undefined;
  }

  private earlyEnd(): Failure | undefined {
    const { kv, got, due } = this;
    const { cancellation, start, stream, isUnwatched } = this.watch;
    if (cancellation !== undefined) {
      const mayBeCompacted = kv.compacted > start || this.model.options.limits.compactsItself;
      if (cancellation.isCompacted && mayBeCompacted) return undefined;
      const failure = this.failed('stalled', `cancelled (${cancellation.reason})`, 'it stays open');
      return { ...failure, symptom: 'watch cancelled', needsRepeat: true };
    }
    if (stream.hasEnded || isUnwatched === true || got.length >= due.length) return undefined;
    return {
      ...this.failed('stalled', this.list(got), this.list(due)),
      needsRepeat: true,
      isTimeout: true,
    };
  }

  private list(events: readonly OracleEvent[]): string {
    const { isKubernetes } = this.model.options;
    const texts = events.map(({ type, kv }) =>
      describeEvent({ type, kv: isKubernetes ? objectOf(kv) : kv }),
    );
    return withoutPadding(texts.join(', ')) || 'no event';
  }

  private failed(kind: keyof typeof findingKinds, actual: string, expected: string): Failure {
    const symptom = `watch ${kind}`;
    const text = `${describePlanned(this.watch.request)}: ${actual}`;
    return { kind: findingKinds[kind], symptom, actual: text, expected, needsRepeat: false };
  }
}
