/** Describes the correct behaviour, which a script must observe to report a defect as absent. */
import type { OracleEvent } from '../../../models/oracle/naiveModel';
import { toBuffer, type Namespace } from '../../../src/etcd/client';
import {
  mapFields,
  type EtcdKeyValue,
  type EtcdOutput,
  type DeleteOutput,
  type PutOutput,
  type RangeOutput,
} from '../../../src/history';
import type { Message } from '../../cluster/transcript';

export type Correct =
  /** The offending request is rejected, with one of these texts in the error. */
  | { readonly type: 'rejection'; readonly texts: readonly string[] }
  /** It is served. This proves nothing if the store served it with the defect too. */
  | { readonly type: 'served' }
  | { readonly type: 'response'; readonly message: Message }
  /** The response has these keys and values, whatever their revisions are. */
  | { readonly type: 'values'; readonly message: Message }
  /** The offending watch stays open, and gets exactly these events from the revision `start` on. */
  | { readonly type: 'events'; readonly start: number; readonly message: Message }
  /** The reads from the defect on give the same response at every member. */
  | { readonly type: 'agreement' }
  /** These reads give the responses that they gave before the defect. */
  | { readonly type: 'unchanged' };

type ToStore = Namespace['toStore'];

export const denial = {
  type: 'rejection',
  texts: ['permission denied', 'user name is empty'],
} as const satisfies Correct;

/** Converts a model's output for a request about keys. Without a revision, any is correct. */
export function correctOutput(output: EtcdOutput, toStore: ToStore, revision?: number): Correct {
  const mapped = mapFields({ output, header: { revision } }, toStore);
  return { type: 'response', message: { header: mapped.header, ...messageOf(mapped.output) } };
}

/** A script takes all positive remaining times as equal. */
export function correctLease(
  { exists, keys = [] }: { readonly exists?: boolean; readonly keys?: readonly string[] },
  grantedTTL: number | undefined,
  toStore: ToStore,
): Correct {
  const stored = keys.map((key) => toBuffer(toStore.key?.(key) ?? key));
  return { type: 'response', message: exists ? { TTL: 1, grantedTTL, keys: stored } : { TTL: -1 } };
}

export function correctEvents(due: readonly OracleEvent[], from: number, map: ToStore): Correct {
  const events = due.map((event) => {
    const { type, kv, prevKv } = mapFields(event, map);
    return { type: Number(type === 'delete'), kv: pairOf(kv), prevKv: prevKv && pairOf(prevKv) };
  });
  return { type: 'events', start: map.revision?.(from) ?? from, message: { events } };
}

/** A script compares fields in their order, so this has the order of the protobuf messages. */
function messageOf(output: EtcdOutput): Message {
  if ('results' in output)
    return { succeeded: output.succeeded, responses: output.results.map(messageOf) };
  const { kvs, more, count, prevKv, deleted, prevKvs } = output as Partial<
    RangeOutput & PutOutput & DeleteOutput
  >;
  const previous = { prevKv: prevKv && pairOf(prevKv), prevKvs: prevKvs?.map(pairOf) };
  return { kvs: kvs?.map(pairOf), more, count, deleted, ...previous };
}

function pairOf({ key, create, mod, version, value, lease }: EtcdKeyValue): Message {
  const revisions = { createRevision: create, modRevision: mod, version };
  return { key: toBuffer(key), ...revisions, value: toBuffer(value), lease };
}
