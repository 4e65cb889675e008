/** The ways in which a response, or the events of a watch, can differ from those of the model. */
import type { OracleEvent } from '../../../models/oracle/naiveModel';
import {
  leavesOf,
  type EtcdKeyValue,
  type EtcdRequest,
  type WatchRequest,
} from '../../../src/history';
import { differingFields } from './assertions';

export interface Mismatch {
  /** The wrong field, and the traits of the request that it may depend on. */
  readonly topic: readonly string[];
  /** All that the topic of a mismatch with the same cause may name. */
  readonly traits: readonly string[];
  readonly how: string;
}

/** What one watch has received. */
export interface SeenWatch {
  readonly request: WatchRequest;
  readonly events: OracleEvent[];
  /** Each progress notification, with the number of events before it. */
  readonly progress: { readonly revision: number; readonly count: number }[];
}

/** A store that lacks one of these fields lacks it in every kind of response. */
const GENERAL_FIELD = /^(?:version|create|mod|lease|keys-only-lease|revision)$/;
/** These fields depend on the call, but hardly on its options. */
const FIELD_OF_CALL = /^(?:count|more|prevKv)$/;
const CALL = /^(?:range|rangeStream|put|delete|txn|watch)$/;
/** The fields of a request that are always set. */
const operands = ['key', 'value', 'compare', 'success', 'failure'];

interface Sent {
  readonly f: string;
  readonly key?: string;
  readonly value: object;
}

/** Whether the defect behind one mismatch would cause the other too. */
export function explains(one: Mismatch, other: Mismatch): boolean {
  return one.topic.every((trait) => other.traits.includes(trait));
}

function optionsOf({ value }: Sent): readonly string[] {
  return Object.keys(value).filter((name) => !operands.includes(name));
}

/** A stream or a transaction has the traits of the requests in it. */
function traitsOf(request: Sent): readonly string[] {
  const { f, value } = request;
  if (f === 'rangeStream') return [...traitsOf({ f: 'range', value }), f];
  if (f === 'txn') return [...leavesOf(request as EtcdRequest).flatMap(traitsOf), f];
  if ('filters' in value) return [f, 'filters'];
  const options = optionsOf(request).map((name) => name.replace(/^(?:min|max)/, ''));
  return [f, ...options, ...('end' in value ? [] : ['one key'])];
}

export function mismatchOf(request: Sent, field: string, detail = ''): Mismatch {
  const { f, key } = request;
  const options = optionsOf(request);
  const form = options.length > 0 ? `${f} (${options.join(', ')})` : f;
  const traits = traitsOf(request).filter((one) => !FIELD_OF_CALL.test(field) || CALL.test(one));
  return {
    topic: [`wrong ${field}`, ...(GENERAL_FIELD.test(field) ? [] : traits)],
    // A request that finds the wrong keys may show that in any field.
    traits: [`wrong ${field}`, 'wrong kvs', ...traitsOf(request)],
    how: `a ${form}${key ? ` of ${JSON.stringify(key)}` : ''} is wrong in "${field}"${detail}`,
  };
}

/** Events that have not arrived yet are no mismatch, unless something later has overtaken them. */
export function mismatchesOfWatch(
  { request, events, progress }: SeenWatch,
  expected: readonly OracleEvent[],
  { isKubernetes, prefix }: { readonly isKubernetes: boolean; readonly prefix: string },
): readonly Mismatch[] {
  const watch = { f: 'watch', key: request.key.replace(prefix, ''), value: request };
  const nameOf = (event: OracleEvent | undefined): string =>
    event ? `${event.type} ${JSON.stringify(event.kv.key.replace(prefix, ''))}` : 'no event';
  const remaining = [...expected];
  const fields = new Set<string>();
  for (const event of events) {
    // The API does not order the events of one revision.
    const index = remaining.findIndex(
      (one) => one.kv.mod === remaining[0]!.kv.mod && nameOf(one) === nameOf(event),
    );
    if (index < 0) {
      const detail = `: got ${nameOf(event)}; expected ${nameOf(remaining[0])}`;
      return [mismatchOf(watch, 'events', detail)];
    }
    const wanted = remaining.splice(index, 1)[0]!;
    const hasPrevious = request.prevKv === true && wanted.prevKv !== undefined;
    const [one, other] = [event, wanted].map(({ type, kv, prevKv }) => ({
      // The API says nothing about the other fields of a deleted key.
      kv: type === 'delete' ? { mod: kv.mod } : isKubernetes ? asKubernetesReads(kv) : kv,
      prevKv: hasPrevious && (isKubernetes ? prevKv?.value : prevKv),
    }));
    for (const field of differingFields(one, other)) fields.add(field);
  }
  const mismatches = [...fields].map((field) => mismatchOf(watch, field));
  if (progress.some(({ revision, count }) => (expected[count]?.kv.mod ?? Infinity) <= revision))
    mismatches.push(mismatchOf(watch, 'progress', ': a notification overtook an event'));
  return mismatches;
}

function asKubernetesReads({ value, mod, create }: EtcdKeyValue): object {
  return { value, mod, create: create === mod };
}
