/** Derives faulty stores from the protobuf schema, each with one defect in one call. */
import type { WatchResponse } from '../../../src/api';
import { isDefault } from '../../../src/etcd/client/wire';
import { rpcDefinitions, type RpcName } from '../../plans/execute/checking/responseFields';
import type { Alteration } from './front';
import { allFieldsOf, calls, isMessage, rewrite, type Field, type Message } from './schema';

/** `shortens` keeps only the first element of a list, and `freezes` repeats the first value. */
type Change = 'ignores' | 'shortens' | 'drops' | 'freezes';

export interface GeneratedStore {
  /** `KV.Txn ignores RangeRequest.limit`, or `KV.Put does nothing`. */
  readonly id: string;
  /** What a call must have for the defect to matter, in the words of `recording`. */
  readonly place: string;
  /** Returns a new store. */
  readonly create: () => Alteration;
}

/** Stores serve the past of a watch with other code than its live events. */
const REPLAY = 'Watch.Replay';
/** A store builds all its headers in one place, so their fields are altered only in a few calls. */
const HEADER_FIELDS = /^KV\.Range \w+\.header\.|^(?:KV|Watch)\..*\.header\.revision$/;

type Visitor = (call: string, value: unknown, field: Field) => unknown;

/** Passes each field of each call to `visit`, and those of replayed events a second time. */
export function visiting(visit: Visitor): Alteration {
  return (rpc) => {
    const { name, request, response } = calls.get(rpc)!;
    let start = 0n;
    let created = 0n;
    const pass = (message: Message, type: string, call: string): void =>
      rewrite(message, type, (value, field) => {
        if (field.name === 'start_revision') start = value as bigint;
        return visit(call, value, field);
      });
    return {
      onRequest: (message) => {
        pass(message, request, name);
        if (start > 0n) pass(message, request, REPLAY);
      },
      onResponse: (message) => {
        const { header, events, created: isCreation } = message as Partial<WatchResponse>;
        if (isCreation) created = header!.revision;
        const isReplayed = events?.some(({ kv }) => kv!.modRevision <= created);
        pass(message, response, name);
        if (isReplayed) pass(message, response, REPLAY);
      },
    };
  };
}

/** Changes nothing, and notes the places that the calls reach. */
export function recording(places: Set<string>): Alteration {
  return visiting((call, value, { path }) => {
    places.add(call);
    if (!isDefault(value)) places.add(`${call} ${path}`);
    return value;
  });
}

function withChange(call: string, change: Change, { path }: Field): GeneratedStore {
  const create = (): Alteration => {
    let first: unknown;
    const changed = (value: unknown): unknown => {
      if (change === 'shortens') return (value as unknown[]).slice(0, 1);
      if (change === 'freezes') return isDefault(value) ? (first ?? value) : (first ??= value);
      return isDefault(value) ? value : undefined;
    };
    return visiting((name, value, field) =>
      name === call && field.path === path ? changed(value) : value,
    );
  };
  return { id: `${call} ${change} ${path}`, place: `${call} ${path}`, create };
}

/** The response has the latest header, and repeats what it can of the request and of the grant. */
function doingNothing(skipped: RpcName, name: string): GeneratedStore {
  const create = (): Alteration => {
    let header: unknown = { clusterId: 1n, memberId: 1n, raftTerm: 1n, revision: 1n };
    const grants = new Map<unknown, Message>();
    const respond = (request: Message): Message => {
      const blank = rpcDefinitions[skipped].responseDeserialize(Buffer.alloc(0));
      const { ID, TTL = 0n } = { ...grants.get(request['ID']), ...request };
      return { ...blank, header, ID, TTL, succeeded: true, created: true };
    };
    return (rpc) => ({
      ...(rpc === skipped && { onRequest: respond }),
      onResponse: (response) => {
        header = response['header'] ?? header;
        if (rpc === 'leaseGrant') grants.set(response['ID'], response);
      },
    });
  };
  return { id: `${name} does nothing`, place: name, create };
}

function storesOf(
  call: string,
  requests: readonly Field[],
  responses: readonly Field[],
): readonly GeneratedStore[] {
  const own = responses.filter(
    ({ path }) => !path.includes('.header.') || HEADER_FIELDS.test(`${call} ${path}`),
  );
  const fieldsByChange: Readonly<Record<Change, readonly Field[]>> = {
    ignores: requests,
    shortens: [...requests, ...own].filter(({ isList }) => isList),
    drops: own,
    freezes: own.filter((field) => field.isList || !isMessage(field)),
  };
  return Object.entries(fieldsByChange).flatMap(([change, fields]) =>
    fields.map((field) => withChange(call, change as Change, field)),
  );
}

const replayedOptions = allFieldsOf('WatchCreateRequest').filter(({ name }) =>
  /^(?:range_end|filters|prev_kv)$/.test(name),
);
const eventFields = allFieldsOf('WatchResponse').filter(({ path }) =>
  /^Event\.|\.events$/.test(path),
);

/** The table has no rows for the separate services for locks and elections. */
const ownCalls = [...calls].filter(([, { name }]) => !/^(?:Lock|Election)\./.test(name));

export const generatedStores: readonly GeneratedStore[] = [
  ...ownCalls.flatMap(([rpc, { name, request, response }]) => [
    doingNothing(rpc, name),
    ...storesOf(name, allFieldsOf(request), allFieldsOf(response)),
  ]),
  ...storesOf(REPLAY, replayedOptions, eventFields),
];
