/** Gathers the confirmed differences into changes, and gives each the name that accepts it. */
import { crc32 } from 'node:zlib';

import { withSteps } from '../../../reports';
import type { Trial } from '../../../reports/result/changes';
import { addTo, groupBy } from '../../../src/base/helpers/lists';
import { counted } from '../../../src/base/helpers/words';
import type { Compared } from '../../plans/triage/compareBuilds';
import { trialOf } from '../../plans/triage/sides';
import { callers } from './calls/settings';
import { fieldsThatDiffer, isOfOutcome, type Difference } from './differences';
import { keyOf, crashLocationOf, type Seen } from './facts';
import { describeDifference, predicateOf, titleOf } from './notes';

export interface Decided extends Difference {
  /** Absent if an earlier part has confirmed the same change. */
  readonly compared?: Compared | undefined;
}

export interface Change {
  readonly signature: string;
  readonly title: string;
  /** Some of its facts, or the trace of a crash. */
  readonly lines: readonly string[];
  /** Its confirmed differences, the simplest first. */
  readonly differences: readonly [Decided, ...Decided[]];
  /** A checksum of each fact that has changed in this direction, with its new value. */
  readonly facts: readonly string[];
  /** Absent if it is neither a failure nor a fix. */
  readonly trial?: Trial | undefined;
  /** For a row: the failing change that probably explains it. */
  readonly partOf?: Change | undefined;
}

const LINES_MAX = 12;
/** If this many calls change with one login, way or state, then that is what has changed. */
const SWEEPING_CALLS_MIN = 10;

export function changesOf(decided: readonly Decided[]): readonly Change[] {
  const isStillThere = ({ direction, cause }: Decided): boolean =>
    direction === 'better' &&
    decided.some((one) => one.cause === cause && one.direction !== 'better');
  const groups = byCause(withLeasesJoined(decided).filter((one) => !isStillThere(one))).map(
    simplestFirst,
  );
  const confirmed = groupBy(
    decided.filter(({ compared }) => compared),
    circumstanceOf,
  );
  const merged = groupBy(groups, (group) => {
    const circumstance = circumstanceOf(group[0]!);
    const calls = new Set(confirmed.get(circumstance)!.map(({ fact }) => fact.subject));
    if (circumstance !== '' && calls.size >= SWEEPING_CALLS_MIN) return circumstance;
    return sharedLineOf(confirmedIn(group)) ?? group;
  });
  const changes = [...merged.values()].map((same) => changeOf(same.flat()));
  return changes.map((change) => ({ ...change, partOf: explanationOf(change, changes) }));
}

/** Returns the conditions of a changed outcome, other than its caller. */
function circumstanceOf(one: Decided): string {
  const { conditions = [] } = one.fact;
  const allCallers = Object.values<string>(callers);
  return isOfOutcome(one) ? conditions.filter((text) => !allCallers.includes(text)).join() : '';
}

/** If only one build grants leases, the calls of the other find keys without them. */
function withLeasesJoined(decided: readonly Decided[]): readonly Decided[] {
  const grant = decided.find((one) => keyOf(one.fact) === 'LeaseGrant|' && one.field === 'outcome');
  return decided.map((one) =>
    grant && one.fact.kind === 'call' && /leases?\b|^after\./.test(one.field)
      ? { ...one, cause: grant.cause }
      : one,
  );
}

/** Calls share a line if their permissions, or their effects in one setting, have changed alike. */
function sharedLineOf(group: Change['differences']): string | undefined {
  const [{ fact, before, field }] = group;
  const { kind, conditions = [], seen } = fact;
  const [was, is] = [before['outcome'], seen['outcome']];
  if (field.startsWith('after.') && conditions.length > 0) return [field, ...conditions].join();
  if (kind !== 'call' || (was === 'denied') === (is === 'denied')) return undefined;
  return [was, is].includes('served') ? predicateOf(group) : [is, ...conditions].join();
}

/** The fields that differ in one response have one cause, except for the ids in its header. */
function byCause(decided: readonly Decided[]): readonly (readonly Decided[])[] {
  const groups = new Map<string, Decided[]>();
  const leaders = new Map<string, string>();
  const isJoined = ({ fact, cause }: Decided): boolean =>
    fact.kind === 'call' && !/^header\.(?!revision)/.test(cause);
  for (const same of groupBy(decided, (one) => (isJoined(one) ? one.fact : one)).values()) {
    const leader = same.map(({ cause }) => leaders.get(cause)).find(Boolean) ?? same[0]!.cause;
    for (const one of same) {
      if (!leaders.has(one.cause)) leaders.set(one.cause, leader);
      addTo(groups, leader, one);
    }
  }
  return [...groups.values()].filter((group) => group.some(({ compared }) => compared));
}

function simplestFirst(group: readonly Decided[]): readonly Decided[] {
  const ranksOf = ({
    compared,
    direction,
    fact,
    field,
  }: Decided): readonly (number | boolean)[] => [
    compared === undefined,
    direction !== 'worse' || compared?.outcome === 'both',
    compared?.outcome !== 'only',
    fact.step !== undefined,
    fact.conditions?.length ?? 0,
    fact.form ? fact.form.split(/[. ]/).length : 0,
    field.includes('header.'),
    field.split('.').length,
  ];
  return group.toSorted(
    (a, b) =>
      ranksOf(a)
        .map((rank, i) => Number(rank) - Number(ranksOf(b)[i]))
        .find(Boolean) ?? 0,
  );
}

/** A title claims only what was confirmed, and leads with what fails the run. */
function confirmedIn(group: readonly Decided[]): Change['differences'] {
  const [first, ...others] = group;
  const isAlike = ({ compared, direction }: Decided): boolean =>
    compared !== undefined &&
    compared.outcome === first!.compared!.outcome &&
    direction === first!.direction;
  return [first!, ...others.filter(isAlike)];
}

function changeOf(group: readonly Decided[]): Change {
  const differences = confirmedIn(simplestFirst(group));
  const [{ compared, direction, incident, fact }] = differences;
  const named = { signature: signatureOf(differences), title: titleOf(differences) };
  const texts = [...new Set(group.map(describeDifference))];
  const rest =
    texts.length > LINES_MAX ? [`and ${counted(texts.length - LINES_MAX, 'more difference')}`] : [];
  const change = {
    ...named,
    differences,
    facts: [...new Set(group.filter((one) => one.direction === direction).map(checksumOfFact))],
    lines:
      (incident && withSteps(incident.lines).lines) ??
      (fact.kind === 'crash' ? [] : [...texts.slice(0, LINES_MAX), ...rest]),
  };
  if (direction === 'neutral') return change;
  if (direction !== 'better') return { ...change, trial: trialOf(named, 'target', compared!) };
  const [own, other] = [compared!.other, compared!.own].map(({ runs, failures }) => ({
    runs,
    failures: runs - failures,
  }));
  return {
    ...change,
    trial: trialOf(named, 'baseline', { outcome: 'only', own: own!, other: other! }),
  };
}

function explanationOf(
  { differences: [own] }: Change,
  changes: readonly Change[],
): Change | undefined {
  const { fact, before, incident, direction } = own;
  const isLoss =
    direction === 'worse' || (direction === 'better' && fact.seen['result'] === 'unsupported');
  if (fact.kind !== 'row' || !isLoss) return undefined;
  const calls = fieldsThatDiffer(before, fact.seen);
  const explains = (one: Decided): boolean => {
    const { kind, subject, seen } = one.fact;
    if (kind === 'crash') return incident !== undefined && one.cause === crashLocationOf(incident);
    if (kind === 'row') return subject === fact.row!.basis;
    const { error } = seen;
    return calls.includes(subject) && error !== undefined && fact.row!.errors.includes(error);
  };
  return changes.find(
    ({ trial, differences }) => trial?.outcome === 'regression' && differences.some(explains),
  );
}

/** A change of several things gets their checksum, since older entries list no facts. */
function signatureOf(differences: Change['differences']): string {
  const [first] = differences;
  const { kind } = first.fact;
  const isList = kind === 'metric' || kind === 'flag';
  const things = [
    ...new Set(differences.map(({ fact, field }) => (isList ? field : fact.subject))),
  ].sort();
  const isCounted =
    things.length > 1 &&
    kind !== 'crash' &&
    (kind !== 'call' || (first.direction === 'worse' && isOfOutcome(first)));
  return nameOf(first) + (isCounted ? `+${checksumOf(things.join())}` : '');
}

/** An entry may list hundreds of these, so they are short. */
function checksumOfFact({ fact, field }: Difference): string {
  return crc32([keyOf(fact), field, fact.seen[field]].join())
    .toString(36)
    .slice(-5);
}

export function checksumOf(text: string): string {
  return crc32(text).toString(16).padStart(8, '0');
}

function nameOf(difference: Difference): string {
  const { fact, before, field, cause, direction, incident } = difference;
  const { kind, subject, form = '', seen: now } = fact;
  if (kind === 'crash') return incident?.finding.signature ?? cause;
  if (kind === 'row') return direction === 'neutral' ? `rows:${field}` : subject;
  if (kind !== 'call' || !/^\w+$/.test(subject))
    return [kind, ...(kind === 'metric' || kind === 'flag' ? [] : [subject]), form || field]
      .map((text) => text.match(/\w+/g)!.join('-'))
      .join(':');
  // The names below are older than records, and known.yaml files have them.
  if (field === 'error') return `error:${wordsOf(before)}:${wordsOf(now)}`;
  if (field.startsWith('after.')) return `${subject}.${field}`;
  if (!isOfOutcome(difference))
    return [subject, ...field.split('.')]
      .slice(-2)
      .join('.')
      .replace(/^response(?=[A-Z])/, '');
  if ([before, now].some(({ code }) => code === 'unimplemented')) return `${subject}:unimplemented`;
  const names = [before, now].map((seen) =>
    seen['code'] ? `${seen['code']}-${wordsOf(seen)}` : seen['outcome']!.replace(' ', '-'),
  );
  return [names.includes('served') ? subject : 'error', ...names].join(':');
}

/** Returns the first words of an error, without the values that it quotes. */
function wordsOf({ error = '' }: Seen): string {
  const words = error.replaceAll(/"[^"]*"|\b(?:N|REDACTED)\b/g, '').match(/\b[a-z]+\b/gi) ?? [];
  return words.slice(0, 8).join('-');
}
