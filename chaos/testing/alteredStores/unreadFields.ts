/**
 * A store that leaves out each field of a response that a Kubernetes API server does not read,
 * going by `pkg/storage/etcd3` of k8s.io/apiserver 0.36 to 0.38, and by etcd's client.
 */
import {
  Event_EventType,
  KeyValue,
  RangeResponse,
  ResponseHeader,
  type LeaseGrantResponse,
  type RangeRequest,
  type TxnRequest,
  type TxnResponse,
  type WatchResponse,
} from '../../../src/api';
import { COMPACTION_KEY } from '../../../src/etcd/kubernetes';
import type { Alteration } from './front';

function headerOf({ header }: { header: ResponseHeader | undefined }, isRead: boolean) {
  return ResponseHeader.create({ revision: isRead ? header!.revision : 0n });
}

function objectOf({ key, value, modRevision, version }: KeyValue): KeyValue {
  return KeyValue.create({
    key,
    value,
    modRevision,
    ...(String(key) === COMPACTION_KEY && { version }),
  });
}

function rangeOf(response: RangeResponse, request: RangeRequest): Partial<RangeResponse> {
  return {
    header: headerOf(response, !request.countOnly),
    kvs: response.kvs.map(objectOf),
    more: false,
    count: request.rangeEnd.length > 0 ? response.count : 0n,
  };
}

function txnOf(response: TxnResponse, { compare, failure }: TxnRequest): Partial<TxnResponse> {
  const { succeeded, responses } = response;
  const isClaim = String(compare[0]?.key) === COMPACTION_KEY;
  const isCreation = compare[0]?.targetUnion?.value === 0n;
  const isRead = succeeded || isClaim || (failure.length === 0 && !isCreation);
  const reads = (succeeded ? [] : responses).map(({ response: read }) => {
    const value = RangeResponse.create({ kvs: (read!.value as RangeResponse).kvs.map(objectOf) });
    return { response: { $case: 'responseRange' as const, value } };
  });
  return { header: headerOf(response, isRead), responses: reads };
}

function watchOf(response: WatchResponse): Partial<WatchResponse> {
  const events = response.events.map(({ type, kv, prevKv }) => {
    const { key, value, modRevision, createRevision } = kv!;
    const isNew = type === Event_EventType.PUT && createRevision === modRevision;
    return {
      type,
      kv: KeyValue.create({ key, value, modRevision, ...(isNew && { createRevision }) }),
      prevKv: prevKv && KeyValue.create({ value: prevKv.value }),
    };
  });
  return { header: headerOf(response, events.length === 0 && !response.created), events };
}

const changes: Readonly<Record<string, (response: never, request: never) => object>> = {
  range: rangeOf,
  txn: txnOf,
  watch: watchOf,
  compact: (response: RangeResponse) => ({ header: headerOf(response, false) }),
  leaseGrant: (response: LeaseGrantResponse) => ({ header: headerOf(response, false), TTL: 0n }),
};

export const withoutUnreadFields: Alteration = (rpc) => {
  let sent: unknown;
  return {
    onRequest: (request) => void (sent = request),
    onResponse: (response) =>
      void Object.assign(response, changes[rpc]?.(response as never, sent as never)),
  };
};
