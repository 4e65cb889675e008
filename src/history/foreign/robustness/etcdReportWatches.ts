/** Converts the watches of etcd's robustness suite: each request and its responses. */

import type { ReportEvent, ReportWatch, ReportWatchResponse } from './etcdReportShapes';
import { reportValueText, type RecordedFields } from './etcdReportValues';
import {
  prefixEnd,
  type PreviousValue,
  type WatchEvent,
  type WatchLog,
  type WatchResponse,
} from '../../watches';

/** Saves memory by sharing one object for an event that many watches delivered. */
export class EventPool {
  private readonly byRevision = new Map<number, WatchEvent[]>();
  /** The converted form of each report event, reused when the event repeats. */
  private readonly converted = new Map<ReportEvent, WatchEvent>();

  getOrCreate(event: ReportEvent, make: () => WatchEvent): WatchEvent {
    let converted = this.converted.get(event);
    if (converted === undefined) this.converted.set(event, (converted = make()));
    return converted;
  }

  share(event: WatchEvent): WatchEvent {
    const candidates = this.byRevision.get(event.rev);
    if (candidates === undefined) {
      this.byRevision.set(event.rev, [event]);
      return event;
    }
    for (const candidate of candidates) if (isSame(candidate, event)) return candidate;
    candidates.push(event);
    return event;
  }
}

function isSame(a: WatchEvent, b: WatchEvent): boolean {
  if (a.key !== b.key || a.type !== b.type || a.value !== b.value) return false;
  if (a.isCreate !== b.isCreate || a.prev === b.prev) return a.isCreate === b.isCreate;
  if (a.prev === undefined || b.prev === undefined) return false;
  // Events without a version are mutated later to add it, so they must not share an object.
  if (a.prev.version === undefined || a.prev.version !== b.prev.version) return false;
  return a.prev.mod === b.prev.mod && a.prev.value === b.prev.value;
}

/** State shared by all watches of a run. */
export interface WatchConversionContext {
  readonly recorded: RecordedFields;
  readonly pool: EventPool;
}

export function watchOf(
  watch: ReportWatch,
  name: string,
  context: WatchConversionContext,
): WatchLog {
  const { Key, Revision = 0, WithPrefix, WithProgressNotify, WithPrevKV } = watch.Request;
  const isAll = Key === '' && WithPrefix === true;
  const request = {
    key: isAll ? '\0' : Key,
    ...(WithPrefix === true ? { end: isAll ? '\0' : prefixEnd(Key) } : {}),
    ...(Revision > 0 ? { revision: Revision } : {}),
    ...(WithProgressNotify === true ? { progressNotify: true } : {}),
    ...(WithPrevKV === true ? { prevKv: true } : {}),
  };
  const responses = (watch.Responses ?? []).map((response) => responseOf(response, context));
  return { name, request, responses };
}

function responseOf(response: ReportWatchResponse, context: WatchConversionContext): WatchResponse {
  const { Events, IsProgressNotify, Revision: rev = 0, Time, Error: error = '' } = response;
  const events: WatchEvent[] = [];
  for (const event of Events ?? []) {
    events.push(context.pool.getOrCreate(event, () => eventOf(event, context)));
  }
  // Fast path for the most common kind of response.
  if (IsProgressNotify !== true && error === '' && typeof Time === 'number') {
    return { rev, events, time: Time };
  }
  return {
    rev,
    events,
    ...(IsProgressNotify === true ? { isProgress: true } : {}),
    ...(typeof Time === 'number' ? { time: Time } : {}),
    // An error ends the watch.
    ...(error === '' ? {} : { isCanceled: true, error }),
  };
}

function eventOf(event: ReportEvent, { recorded, pool }: WatchConversionContext): WatchEvent {
  const { Type, Key: key, Revision: rev } = event;
  const prev = previousOf(event.PrevValue, recorded);
  if (Type === 'put-operation' || Type === 'put') {
    const value = reportValueText(event.Value);
    if (event.IsCreate !== undefined) recorded.creations.markPresent();
    const isCreate = event.IsCreate ?? false;
    if (!recorded.creations.isRecorded) {
      const pending: WatchEvent = { type: 'put', key, rev, value, ...(prev && { prev }) };
      recorded.creations.markAbsent(pending);
      return pending;
    }
    if (prev !== undefined) return pool.share({ type: 'put', key, rev, value, isCreate, prev });
    return pool.share({ type: 'put', key, rev, value, isCreate });
  }
  if (Type !== 'delete-operation' && Type !== 'delete') {
    throw new Error(`"Type" is not an event type: ${JSON.stringify(Type)}`);
  }
  return pool.share(
    prev === undefined ? { type: 'delete', key, rev } : { type: 'delete', key, rev, prev },
  );
}

/** Converts an event's previous value. Older reports write an empty one where there was none. */
function previousOf(
  prev: ReportEvent['PrevValue'],
  recorded: RecordedFields,
): PreviousValue | undefined {
  if (prev === null || prev === undefined || (prev.ModRevision ?? 0) === 0) return undefined;
  const { Value, ModRevision: mod, Version } = prev;
  return recorded.withVersion({ value: reportValueText(Value), mod: mod! }, Version);
}
