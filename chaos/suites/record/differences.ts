/** Finds where two recordings of a part differ, and says which differences fail a run. */
import { groupBy } from '../../../src/base/helpers/lists';
import {
  keyOf,
  crashLocationOf,
  VARIES,
  type Fact,
  type Incident,
  Recording,
  type Seen,
  type StoredPart,
} from './facts';
import { lacksPlace } from './parts/fileCalls';
import { OWN_DATA, rankOf, ranks } from './parts/rows';
import { UPGRADE } from './parts/upgrade';

export interface Difference {
  /** The fact of the target. */
  readonly fact: Fact;
  readonly before: Seen;
  readonly field: string;
  /** Differences with one cause are one change. */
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

const outcomeFields = ['outcome', 'code', 'error'];
/** The fields that hold the store's data, say how much of it a call met, or give its effect. */
const dataFields = [
  /\b(?:kvs?|prevKvs?|events|keys|leases|users|roles|perm|after)\b/,
  /\b(?:count|more|deleted|succeeded|responses|members|alarms)$/,
];

export function fieldsThatDiffer(before: Seen, now: Seen): readonly string[] {
  if (before['outcome'] === VARIES || before['result'] === VARIES) return [];
  return Object.keys({ ...before, ...now }).filter(
    (field) => before[field] !== now[field] && before[field] !== VARIES,
  );
}

export function differencesOf(old: StoredPart, now: Recording): readonly Difference[] {
  const ofFacts = [...now.facts].flatMap(([key, fact]) => {
    // A failed row that the baseline has not tested counts as old only if its reruns fail too.
    const needsControl = old instanceof Recording && rankOf(fact.seen) === ranks.wrong;
    const before = old.facts.get(key)?.seen ?? (needsControl ? { result: 'notTested' } : undefined);
    if (before === undefined) return [];
    const incident = now.incidents.find(
      (one) =>
        fact.seen['outcome'] === 'crash' &&
        one.subject === fact.subject &&
        !old.signatures.includes(crashLocationOf(one)),
    );
    // A crash that comes or goes is a difference of its own.
    if (fact.kind !== 'row' && (incident || before['outcome'] === 'crash')) return [];
    return (fact.kind === 'row' ? inRow(before, fact) : inFact(before, fact)).map(
      (found): Difference => {
        const { field, isShownBy = (seen) => seen[field] === fact.seen[field] } = found;
        const isShownIn = ({ facts }: StoredPart): boolean | undefined =>
          facts.get(key) && isShownBy(facts.get(key)!.seen);
        return { ...found, fact, before, incident, isShownIn };
      },
    );
  });
  return [...inIncidents(old, now), ...ofFacts];
}

function inIncidents(
  old: StoredPart & Partial<Pick<Recording, 'incidents'>>,
  now: Recording,
): readonly Difference[] {
  const incidents = groupBy([...now.incidents, ...(old.incidents ?? [])], crashLocationOf);
  return [...new Set([...now.signatures, ...old.signatures])].flatMap(
    (signature): readonly Difference[] => {
      const has = ({ signatures }: StoredPart): boolean => signatures.includes(signature);
      const isShownIn = (part: StoredPart): boolean | undefined =>
        has(part) || (part.failure === undefined && part.facts.size > 0)
          ? has(part) === has(now)
          : undefined;
      const incident = incidents.get(signature)?.[0];
      const fact = { kind: 'crash', subject: incident?.subject ?? '', seen: {} } as const;
      const direction = !has(now) ? 'better' : has(old) ? 'old' : 'worse';
      // Older records have a member that does not serve only as the failure of their part.
      const isUnnamed = !has(old) && now.failure !== undefined && now.failure === old.failure;
      return isShownIn(now) && (!isUnnamed || incident?.finding.crash)
        ? [{ fact, before: {}, field: '', cause: signature, direction, incident, isShownIn }]
        : [];
    },
  );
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
  const { kind, subject, seen: now } = fact;
  const fields = fieldsThatDiffer(before, now);
  const ofOutcome = outcomeFields.find((field) => fields.includes(field));
  if (ofOutcome !== undefined) return [inOutcome(before, fact, ofOutcome)];
  const verbOf = (field: string): string =>
    !(field in now) ? 'removed' : field in before ? 'changed' : 'added';
  if (kind === 'upgrade')
    return fields
      .filter((field) => !(field in before))
      .map((field) => ({
        field,
        cause: subject,
        direction: 'worse',
        isShownBy: (seen) => field in seen,
      }));
  const causeOf = (field: string): string => {
    // A range has the same fields alone, in a stream and in a transaction.
    if (kind === 'call')
      return field.startsWith('after.') ? `${subject} effect` : /(?:header\.)?\w+$/.exec(field)![0];
    const isNamed = kind === 'files' || verbOf(field) === 'changed';
    return `${kind} ${verbOf(field)} ${isNamed ? field : ''}`;
  };
  const isWorse = (field: string): boolean => {
    if (kind === 'files') return field.startsWith('sync ') && lacksPlace(before[field], now[field]);
    return kind === 'flag' ? !(field in now) : isOfData({ fact, field });
  };
  // A key and a member both have a `version`, and a neutral change must not hide under another.
  return fields.map((field) =>
    isWorse(field)
      ? { field, cause: `${causeOf(field)}, harmful`, direction: 'worse' }
      : { field, cause: causeOf(field), direction: 'neutral' },
  );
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
    const isOfEffect = !field.includes('header.') || field.endsWith('.revision');
    const isServed = [before, fact.seen].some(({ outcome }) => outcome === 'served');
    return fact.step?.mayWrite && isServed && isOfEffect && isReal(one);
  });
  const end = all.findLastIndex(
    ({ fact }) => diverging === undefined || keyOf(fact) === keyOf(diverging.fact),
  );
  return all.slice(0, end + 1);
}
