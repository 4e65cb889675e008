/** The ways in which the responses and events of a row can differ from the model and the rules. */
import { findingKinds, type FindingKind } from '../../../models';
import type { OracleEvent } from '../../../models/oracle/naiveModel';
import { findMalformed } from '../../../models/rules/responseShape';
import { checkWatches } from '../../../models/rules/watch';
import { shortened } from '../../../src/base/helpers/words';
import type { OperationRequest } from '../../../src/etcd/client';
import type { EtcdKeyValue, History, TxnOutput, WatchLog } from '../../../src/history';
import { DELETIONS, testedTraitsOf, REPLAY } from '../../cluster/targets/flaws';
import type { Correct } from '../../stage/script/correct';
import { differingFields } from './assertions';
import { withoutStems } from './values';

export interface Mismatch {
  /** The wrong field, or the violated rule. */
  readonly field: string;
  /** The traits of its request, of which the first is the call. */
  readonly traits: readonly string[];
  /** Those on which its defect may depend. */
  readonly topic: readonly string[];
  /** Whether it is in what the row has asked for, so that no other row can explain it. */
  readonly isOwn: boolean;
  readonly how: string;
  /** The kind of defect, if the workloads have a name for it. */
  readonly kind?: FindingKind;
  /** Set if a plan can show it. */
  readonly evidence?: Evidence;
}

export interface Evidence {
  /** How many of the audit's steps lead up to the mismatch. */
  readonly stepCount: number;
  /** When the offending request was sent, on the clock of `performance`. */
  readonly sentMs: number;
  readonly actual: string;
  readonly expected: string;
  readonly correct: Correct;
  /** For a request that is valid: the code with which the store has rejected it. */
  readonly error?: string;
  /** For a transaction: whether its comparisons hold. */
  readonly hadToSucceed?: boolean;
}

/** What one watch has received. */
export interface SeenWatch extends WatchLog {
  readonly events: OracleEvent[];
  readonly responses: WatchLog['responses'][number][];
  /** The revision after the last write of the row before the watch. */
  readonly next: number;
  readonly sentMs: number;
}

const VALUE_LENGTH_MAX = 20;
/** These do not depend on the options of a request, and many rows meet them. */
const COMMON =
  /^(?:version|create|mod|(?:keys-only-)?lease|revision|count|more|deleted|responses|watch-.+)$/;
/** The options that ask for a field. Without them, it is a common one too. */
const askedBy: Readonly<Record<string, RegExp>> = {
  count: /with (?:limit|countOnly)/,
  more: /with limit/,
  prevKv: /(?:put|delete) with prevKv/,
  succeeded: /^compare/,
};

export function isCommon({ field, traits }: Pick<Mismatch, 'field' | 'traits'>): boolean {
  const option = askedBy[field];
  return option ? !traits.some((one) => option.test(one)) : COMMON.test(field);
}

export function topicOf({ field, topic }: Mismatch): string {
  return [field, ...topic].join();
}

/** Whether the defect behind one mismatch would cause the other too. */
export function explains(one: Mismatch, other: Mismatch): boolean {
  // A request that finds the wrong keys may show that in any field.
  const isAlike = one.field === other.field || one.field === 'kvs';
  return isAlike && one.topic.every((trait) => other.traits.includes(trait));
}

export function mismatchOf(
  request: OperationRequest,
  field: string,
  { isAsked = false, detail = '', traits = callsOf(request) } = {},
): Mismatch {
  const { f, key, value } = request;
  const options = Object.keys(Object(value) as object).filter(
    (name) => !['key', 'value', 'compare', 'success', 'failure'].includes(name),
  );
  const form = options.length > 0 ? `${f} (${options.join(', ')})` : f;
  const isGeneral = f === 'range' && !(field in askedBy);
  // Some stores treat past events in another way than live ones.
  const calls = traits.filter((one) => !isGeneral && (!one.includes(' ') || one === REPLAY));
  const isShared = isCommon({ field, traits });
  return {
    field,
    traits,
    topic: isShared || field in askedBy ? calls : traits,
    isOwn: isAsked && !isShared,
    how: `a ${form}${key ? ` of ${JSON.stringify(key)}` : ''} is wrong in "${field}"${detail}`,
  };
}

/** A stream or a transaction has the defects of the requests in it. */
function callsOf(request: OperationRequest): readonly string[] {
  const { success = [], failure = [] } = Object(request.value) as Record<
    string,
    OperationRequest[]
  >;
  const inner =
    request.f === 'rangeStream' ? [{ ...request, f: 'range' }] : [...success, ...failure];
  const span = 'end' in Object(request.value) || inner.length > 0 ? [] : ['of one key'];
  return [...new Set([...testedTraitsOf(request), ...span, ...inner.flatMap(callsOf)])];
}

/** Kubernetes reads the responses of a transaction only after a conflict. */
export function mismatchesOfHistory(history: History, isKubernetes: boolean): readonly Mismatch[] {
  return findMalformed(history).malformed.flatMap((one) => {
    const { f, input: value, output } = one.operation;
    if (f !== 'txn' || (isKubernetes && (output as TxnOutput).succeeded)) return [];
    const detail = `: got ${one.actual}; expected ${one.expected}`;
    return mismatchOf({ f, value }, 'responses', { detail });
  });
}

interface WatchStyle {
  readonly isKubernetes: boolean;
  readonly prefix: string;
}

/** Events that have not arrived yet are no mismatch, unless a later one has overtaken them. */
export function mismatchesOfWatch(
  watch: SeenWatch,
  expected: readonly OracleEvent[],
  { isKubernetes, prefix }: WatchStyle,
): readonly Mismatch[] {
  const request = { f: 'watch', key: watch.request.key.replace(prefix, ''), value: watch.request };
  const nameOf = (event: OracleEvent | undefined): string =>
    event
      ? `${event.type} ${JSON.stringify(event.kv.key.replace(prefix, ''))}${valueOf(event)}`
      : 'no event';
  const isPast = ({ kv }: OracleEvent): boolean => kv.mod < watch.next || kv.mod <= watch.created!;
  const remaining = [...expected];
  const wrong = (field: string, detail: string, at?: OracleEvent, isLost = false): Mismatch => {
    const isDeletion = at?.type === 'delete' && (isLost || field === 'mod');
    const isReplay = at ? isPast(at) : expected.some(isPast);
    const traits = testedTraitsOf(request).filter(
      (one) => (one !== REPLAY || isReplay) && (one !== DELETIONS || isDeletion),
    );
    return mismatchOf(request, field, { isAsked: true, detail, traits });
  };
  const found = new Map<string, Mismatch>();
  for (const event of watch.events) {
    // The API does not order the events of one revision.
    const index = remaining.findIndex(
      (one) => one.kv.mod === remaining[0]!.kv.mod && isSameChange(event, one),
    );
    if (index < 0) {
      const detail = `: got ${nameOf(event)}; expected ${nameOf(remaining[0])}`;
      const isLost = remaining.some((one) => isSameChange(event, one));
      return [{ ...wrong('events', detail, remaining[0], isLost), kind: findingKinds.missed }];
    }
    const wanted = remaining.splice(index, 1)[0]!;
    for (const field of wrongFieldsOf(event, wanted, watch, isKubernetes))
      if (!found.has(field)) found.set(field, wrong(field, '', wanted));
  }
  // The rules pass over revision 0, since other tools may not record headers.
  for (const { rev, isProgress, events } of watch.responses) {
    const rule = isProgress ? 'watch-progress' : 'watch-not-future';
    if (rev === 0 && (isProgress || events.length > 0))
      found.set(rule, wrong(rule, ': a response has revision 0'));
  }
  // They also find an event by its revision.
  for (const { rule, check, violation } of found.has('mod')
    ? []
    : checkWatches([watch], undefined)) {
    const kind = violation?.kind ?? check;
    if (violation) found.set(rule, { ...wrong(rule, `: ${kind.failureTitle}`), kind });
  }
  // Kubernetes reads the header only of a response without events.
  return [...found.values()].filter(({ field }) => !isKubernetes || field !== 'watch-not-future');
}

function valueOf({ type, kv }: OracleEvent): string {
  return type === 'put' ? ` = ${shortened(withoutStems(kv.value), VALUE_LENGTH_MAX)}` : '';
}

/** An event may have a wrong revision or a wrong value. With both, it is another event. */
function isSameChange({ type, kv }: OracleEvent, other: OracleEvent): boolean {
  const isAlike = type === 'delete' || kv.mod === other.kv.mod || kv.value === other.kv.value;
  return type === other.type && kv.key === other.kv.key && isAlike;
}

function wrongFieldsOf(
  event: OracleEvent,
  wanted: OracleEvent,
  { request }: SeenWatch,
  isKubernetes: boolean,
): readonly string[] {
  const [one, other] = [event, wanted].map(({ type, kv, prevKv }) => ({
    // The API says nothing about the other fields of a deleted key.
    kv: type === 'delete' ? { mod: kv.mod } : isKubernetes ? asKubernetesReads(kv) : kv,
    prevKv: request.prevKv && wanted.prevKv && (isKubernetes ? prevKv?.value : prevKv),
  }));
  const ofPrevious = differingFields(one!.prevKv, other!.prevKv).map((field) =>
    COMMON.test(field) && field !== 'mod' ? field : 'prevKv',
  );
  return [...differingFields(one!.kv, other!.kv), ...ofPrevious];
}

function asKubernetesReads({ value, mod, create }: EtcdKeyValue): object {
  return { value, mod, create: create === mod };
}
