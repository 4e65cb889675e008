/** Converts watch stream responses to the history format. */
import { fromInt64, type WatchHandlers } from '../../../../src/etcd/client';
import type { WatchEvent, WatchResponse } from '../../../../src/history';
import { keyIn, historyRevision, type StoreScope } from '../../../cluster/targets/storeScope';

export type StreamResponse = Parameters<WatchHandlers['onResponse']>[0];

type StreamEvent = StreamResponse['events'][number];

/** Converts a value for recording. Default: the value is unchanged. */
export type ValueText = (value: string) => string;

const unchanged: ValueText = (value) => value;
/** The value of DELETE in the generated event type enum. */
const DELETION = 1;

/** Converts one watch response. `time` is in nanoseconds on the clock of the run. */
export function responseOf(
  response: StreamResponse,
  scope: StoreScope,
  time: number,
  textOf = unchanged,
): WatchResponse {
  const { header, events, canceled, created, compactRevision, fragment, cancelReason } = response;
  const isProgress = events.length === 0 && !canceled && !created && !fragment;
  return {
    rev: historyRevision(scope, header?.revision ?? 0n),
    time,
    events: events.flatMap((event) => eventOf(event, scope, textOf)),
    ...(isProgress ? { isProgress } : {}),
    ...(fragment ? { isFragment: true } : {}),
    ...(canceled ? { isCanceled: true, error: cancelReason } : {}),
    ...(compactRevision > 0n ? { compacted: historyRevision(scope, compactRevision) } : {}),
  };
}

function eventOf(
  { type, kv, prevKv }: StreamEvent,
  scope: StoreScope,
  textOf: ValueText,
): readonly WatchEvent[] {
  if (kv === undefined) return [];
  const storedKey = kv.key.toString('utf8');
  const key = keyIn(scope, storedKey) ?? storedKey;
  const rev = historyRevision(scope, kv.modRevision);
  const prev = prevKv && {
    prev: {
      value: textOf(prevKv.value.toString('utf8')),
      mod: historyRevision(scope, prevKv.modRevision),
      version: fromInt64(prevKv.version),
    },
  };
  if (Number(type) === DELETION) return [{ type: 'delete', key, rev, ...prev }];
  const create = historyRevision(scope, kv.createRevision);
  const version = fromInt64(kv.version);
  const value = textOf(kv.value.toString('utf8'));
  const isCreate = create === rev;
  return [{ type: 'put', key, value, rev, version, create, isCreate, ...prev }];
}
