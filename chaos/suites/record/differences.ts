/** Finds where two recordings of a part differ, and says which differences fail a run. */
import { doubledIn } from '../../../reports/verdict/known/bounds';
import { withoutCaller } from '../../stage/checks/crash';
import {
  keyOf,
  crashLocationOf,
  VARIES,
  Recording,
  type Fact,
  type Incident,
  type StoredPart,
} from './facts';
import { abridged, DETAIL } from '../sampleCalls/observe';
import { ALL_COUNTERS, nameOfCounter } from './parts/counters';
import { lacksPlace } from './parts/fileCalls';
import { DEPRECATED, UNLISTED } from './parts/flags';
import { OWN_DATA, rankOf, ranks } from './parts/rows';
import { UPGRADE } from './parts/upgrade';
import { fieldAt } from './schemaText';
import type { Seen } from '../sampleCalls/seen';

export interface Difference {
  /** The fact of the target. */
  readonly fact: Fact;
  readonly before: Seen;
  readonly field: string;
  /** Names a field of a message, and the way in which it has changed. */
  readonly cause: string;
  /** `old` is a failure that both builds have shown. */
  readonly direction: 'worse' | 'better' | 'old' | 'neutral';
  readonly incident?: Incident | undefined;
  /** Whether a recording agrees with the target's; undefined if it lacks the fact. */
  isShownIn(part: StoredPart): boolean | undefined;
}

type Found = Pick<Difference, 'field' | 'cause' | 'direction'> & {
  /** Default: the field has the same value. */
  readonly isShownBy?: (seen: Seen) => boolean;
};

/** The cause of the flags that are new in the help. */
export const LISTED = 'flag listed';
const outcomeFields = ['outcome', 'code', 'error'];
/** The fields that hold the store's data, say how much of it a call met, or give its effect. */
const dataFields = [
  /\b(?:kvs?|prevKvs?|events|keys|leases|users|roles|perm|after)\b/,
  /\b(?:count|more|deleted|succeeded|responses|members|alarms)$/,
];

/** A measured amount counts as changed from this factor on, and a rerun must show most of it. */
const allocationFactors = { first: 2, rerun: 1.6 };

/** Go's protobuf library prints one space or two, by a checksum of the binary. */
export function isSame(one: string | undefined, other: string | undefined): boolean {
  if (one === other || one === undefined || other === undefined) return one === other;
  const spaced = (text: string): string => text.replaceAll(/ +/g, ' ');
  return abridged(one) === abridged(other) || spaced(one) === spaced(other);
}

export function fieldsThatDiffer(before: Seen, now: Seen): readonly string[] {
  if (before['outcome'] === VARIES || before['result'] === VARIES) return [];
  return Object.keys({ ...before, ...now }).filter(
    (field) => !isSame(before[field], now[field]) && before[field] !== VARIES,
  );
}

export function differencesOf(old: StoredPart, now: Recording): readonly Difference[] {
  const hasCounter = (field: string) => (part: StoredPart) =>
    nameOfCounter(field) in (part.facts.get(`${ALL_COUNTERS}|`)?.seen ?? {});
  // A counter that only one build has is a change of the metrics.
  const isComparable = ({ kind }: Fact, field: string): boolean =>
    kind === 'counter'
      ? [old, now].every(hasCounter(field))
      : !(old.lacksDetails && DETAIL.test(field));
  const ofFacts = [...now.facts].flatMap(([key, fact]) => {
    // A failed row that the baseline has not tested counts as old only if its reruns fail too.
    const needsControl = old instanceof Recording && rankOf(fact.seen) === ranks.wrong;
    const before = old.facts.get(key)?.seen ?? (needsControl ? { result: 'notTested' } : undefined);
    if (before === undefined) return [];
    const incident = now.incidents.find(
      (one) =>
        fact.seen['outcome'] === 'crash' && one.subject === fact.subject && !hasIncident(old, one),
    );
    // A crash that comes or goes is a difference of its own.
    if (fact.kind !== 'row' && (incident || before['outcome'] === 'crash')) return [];
    const all = fact.kind === 'row' ? inRow(before, fact) : inFact(before, fact);
    return all
      .filter(({ field }) => isComparable(fact, field))
      .map((found): Difference => {
        const { field, isShownBy = (seen) => isSame(seen[field], fact.seen[field]) } = found;
        const isShownIn = ({ facts }: StoredPart): boolean | undefined =>
          facts.get(key) && isShownBy(facts.get(key)!.seen);
        return { ...found, fact, before, incident, isShownIn };
      });
  });
  return [...inIncidents(old, now), ...ofFacts];
}

/** A stored record may know a panic by the signature that an earlier release gave it. */
function locationsOf(incident: Incident): readonly string[] {
  const { formerSignatures = [] } = incident.finding.crash ?? {};
  return [crashLocationOf(incident), ...formerSignatures.map(withoutCaller)];
}

/** A leak that has more than doubled counts as another one. */
function hasIncident({ signatures, sizes = {} }: StoredPart, incident: Incident): boolean {
  return locationsOf(incident).some(
    (location) =>
      signatures.includes(location) &&
      doubledIn(incident.finding.size, sizes[location]) === undefined,
  );
}

function inIncidents(
  old: StoredPart & Partial<Pick<Recording, 'incidents'>>,
  now: Recording,
): readonly Difference[] {
  const incidents = Map.groupBy([...now.incidents, ...(old.incidents ?? [])], crashLocationOf);
  const present = now.incidents.flatMap(locationsOf);
  const gone = old.signatures.filter((signature) => !present.includes(signature));
  return [...new Set([...now.signatures, ...gone])].flatMap((signature): readonly Difference[] => {
    const incident = incidents.get(signature)?.[0];
    const has = (part: StoredPart): boolean =>
      incident ? hasIncident(part, incident) : part.signatures.includes(signature);
    const isShownIn = (part: StoredPart): boolean | undefined =>
      has(part) || (part.failure === undefined && part.facts.size > 0)
        ? has(part) === has(now)
        : undefined;
    const [before = {}, seen = {}] = [old, now].map(
      ({ facts }) => incident?.request && facts.get(keyOf(incident.request))?.seen,
    );
    const fact = { kind: 'crash', subject: incident?.subject ?? '', seen } as const;
    const direction = !has(now) ? 'better' : has(old) ? 'old' : 'worse';
    // Older records have a member that does not serve only as the failure of their part.
    const isUnnamed = !has(old) && now.failure !== undefined && now.failure === old.failure;
    return isShownIn(now) && (!isUnnamed || incident?.finding.crash)
      ? [{ fact, before, field: '', cause: signature, direction, incident, isShownIn }]
      : [];
  });
}

function inRow(before: Seen, { seen: now, subject }: Fact): readonly Found[] {
  const is = rankOf(now)!;
  const isUntested = before['result'] === 'notTested';
  const was = isUntested ? is : rankOf(before);
  if (was === undefined) return [];
  const fields = isUntested ? [] : fieldsThatDiffer(before, now);
  const calls = fields.filter((field) => !['result', 'how', 'outcome'].includes(field));
  const ofRow = { field: 'result', cause: `row ${subject}` };
  if (is < was) return [{ ...ofRow, direction: 'better' }];
  // The responses must differ too, because another version of this program may reword a note.
  if (was === ranks.wrong && fields.includes('how') && calls.length > 0)
    return [{ ...ofRow, field: 'how', direction: 'worse' }];
  if (is > was || is === ranks.wrong)
    return [
      { ...ofRow, direction: is > was ? 'worse' : 'old', isShownBy: (seen) => rankOf(seen)! >= is },
    ];
  return calls
    .filter((field) => OWN_DATA.test(field) && field in before && field in now)
    .map((field) => ({ field, cause: `rows ${field}`, direction: 'neutral' }));
}

function inFact(before: Seen, fact: Fact): readonly Found[] {
  const fields = fieldsThatDiffer(before, fact.seen);
  const ofOutcome = outcomeFields.find((field) => fields.includes(field));
  if (ofOutcome !== undefined) return [inOutcome(before, fact, ofOutcome)];
  return fields.flatMap((field): Found | [] => {
    const found = inField(before, fact, field, fields);
    if (found === undefined) return [];
    const { cause, isWorse, isShownBy } = found;
    return {
      field,
      cause,
      direction: isWorse ? 'worse' : 'neutral',
      ...(isShownBy && { isShownBy }),
    };
  });
}

/** Returns nothing if the field differs in a way that means nothing. */
function inField(
  before: Seen,
  fact: Fact,
  field: string,
  fields: readonly string[],
): (Pick<Found, 'cause' | 'isShownBy'> & { readonly isWorse?: boolean }) | undefined {
  const { kind, subject, form, seen: now } = fact;
  const [was, is] = [before[field], now[field]];
  const way = wayOf(was, is);
  switch (kind) {
    case 'upgrade':
      if (was !== undefined) return undefined;
      return { cause: subject, isWorse: true, isShownBy: (seen) => field in seen };
    case 'flag':
      if (form === DEPRECATED) return is === undefined ? undefined : { cause: DEPRECATED };
      if (is === undefined) return { cause: 'flag removed', isWorse: true };
      if (is === UNLISTED) return was === undefined ? undefined : { cause: 'flag unlisted' };
      return { cause: was === undefined || was === UNLISTED ? LISTED : `flag ${field}` };
    case 'metric':
      return { cause: `metric ${way === 'changed' ? field : way}` };
    case 'counter':
      return { cause: `counter ${nameOfCounter(field)} ${way}` };
    case 'files':
      return {
        cause: `files ${way} ${field}`,
        isWorse: field.startsWith('sync ') && lacksPlace(was, is),
      };
    case 'allocation': {
      const hasMoved = (factor: number) => (seen: Seen) =>
        (Number(seen[field]) / Number(was)) ** (way === 'higher' ? 1 : -1) >= factor;
      if (!hasMoved(allocationFactors.first)(now)) return undefined;
      return { cause: `allocation ${field} ${way}`, isShownBy: hasMoved(allocationFactors.rerun) };
    }
    case 'call':
    case 'certificate':
    case 'crash':
    case 'row': {
      // The items of a list that is longer or shorter differ for that reason.
      const own = outermost(field, fields);
      // A range has the same fields alone, in a stream and in a transaction.
      const { parent, name = own } = fieldAt(subject, own) ?? {};
      const message = own.startsWith('http.') ? '' : (parent?.name ?? subject.split('?', 1)[0]);
      const isWorse = field === 'http.namesBeyondSchema' || isOfData({ fact, field });
      const detail = DETAIL.exec(own)?.[0] ?? '';
      const cause = `${message} ${detail}${name} ${wayOf(before[own], now[own])}`;
      return { cause, isWorse };
    }
  }
}

function outermost(field: string, fields: readonly string[]): string {
  return fields.find((one) => field.startsWith(`${one}.`)) ?? field;
}

/** Protobuf omits a zero and an empty list, so an amount that is missing counts as zero. */
export function wayOf(
  was: string | undefined,
  is: string | undefined,
): 'higher' | 'lower' | 'added' | 'removed' | 'changed' {
  const [from, to] = [was, is].map((text = '0') => Number(text.replace(/ items?$/, '')));
  if (to! > from! || to! < from!) return to! > from! ? 'higher' : 'lower';
  return is === undefined ? 'removed' : was === undefined ? 'added' : 'changed';
}

export function isOfData({ fact, field }: Pick<Difference, 'fact' | 'field'>): boolean {
  return fact.kind === 'call' && dataFields.some((pattern) => pattern.test(field));
}

function inOutcome(before: Seen, { kind, subject, seen: now, form }: Fact, field: string): Found {
  const [was, is] = [before['outcome'], now['outcome']];
  const isWorse =
    was !== is && (was === 'served' || is === 'crash' || (was === 'denied' && is === 'served'));
  // A store need not allow the way back.
  const direction = isWorse && (kind !== 'upgrade' || subject === UPGRADE) ? 'worse' : 'neutral';
  const errorOf = ({ outcome, error = outcome }: Seen): string => String(error);
  if (kind === 'certificate') return { field, direction, cause: `${is} ${form}` };
  if ((was === 'denied') !== (is === 'denied'))
    return { field, direction, cause: `${subject} ${is === 'denied' ? 'denied' : 'allowed'}` };
  return {
    field,
    direction,
    cause: is === 'served' ? `was ${errorOf(before)}` : `is ${errorOf(now)}`,
  };
}

export function isOfOutcome({ field }: Difference): boolean {
  return outcomeFields.includes(field);
}

/** Keeps the differences of a plan up to a write that leaves the builds with different data. */
export function untilDivergence<One extends Difference>(
  all: readonly One[],
  isReal: (one: One) => boolean,
): readonly One[] {
  const diverging = all.find((one) => {
    const { fact, before, field } = one;
    const isOfEffect =
      !DETAIL.test(field) && (!field.includes('header.') || field.endsWith('.revision'));
    const isServed = [before, fact.seen].some(({ outcome }) => outcome === 'served');
    return fact.step?.mayWrite && isServed && isOfEffect && isReal(one);
  });
  const end = all.findLastIndex(
    ({ fact }) => diverging === undefined || keyOf(fact) === keyOf(diverging.fact),
  );
  return all.slice(0, end + 1);
}
