/**
 * Gathers the confirmed differences into changes, with what hurts most first.
 *
 * Invariant: the facts of a change have one field of one message that changed in the same way.
 */
import type { Finding } from '../../../models';
import { withSteps } from '../../../reports';
import type { Trial } from '../../../reports/result/changes';
import { counted } from '../../../src/base/helpers/words';
import type { Compared } from '../../plans/triage/compareBuilds';
import { trialOf, type Side } from '../../plans/triage/sides';
import { callIn } from './calls/call';
import { callers } from './calls/settings';
import { fieldsThatDiffer, isOfOutcome, LISTED, type Difference } from './differences';
import { describeDifference, exampleOf } from './examples';
import { crashLocationOf, factKinds, keyOf } from './facts';
import { checksumOf, checksumsOfFacts, signatureOf } from './names';
import { mannerOf, titleOf } from './titles';

export interface Decided extends Difference {
  /** Absent if an earlier part has confirmed the same change. */
  readonly compared?: Compared | undefined;
}

export interface Change {
  readonly signature: string;
  /** The name of the wider change under which earlier releases listed it, if there is one. */
  readonly formerSignature?: string | undefined;
  readonly title: string;
  /** Its simplest request, with the old and the new response. Empty if that must stay private. */
  readonly example: readonly string[];
  /** Some of its facts, or the trace of a crash. */
  readonly lines: readonly string[];
  /** Its confirmed differences, the simplest first. */
  readonly differences: readonly [Decided, ...Decided[]];
  /** A checksum of each fact that has changed in this direction, with its new value. */
  readonly facts: readonly string[];
  /** Whether only requests that no correct client sends have changed. */
  readonly isMalformed: boolean;
  /** Absent if it is neither a failure nor a fix. */
  readonly trial?: Trial | undefined;
  /** For a row: the failing change that probably explains it. */
  readonly partOf?: Change | undefined;
}

/** Says whether a report may name the request behind a failure of one build. */
export type MayDisclose = (finding: Finding, side: Side) => boolean;

type Same = readonly Decided[];

const LINES_MAX = 12;
/** If this many calls lose one outcome with a login, way or state, then that has changed. */
const SWEEPING_CALLS_MIN = 10;

export function changesOf(decided: Same, mayDisclose: MayDisclose): readonly Change[] {
  const isStillThere = ({ direction, cause }: Decided): boolean =>
    direction === 'better' &&
    decided.some((one) => one.cause === cause && one.direction !== 'better');
  const open = decided.filter((one) => !isStillThere(one));
  const groups = [...Map.groupBy(open, ({ cause }) => cause).values()]
    .filter((group) => group.some(({ compared }) => compared))
    .map(simplestFirst);
  const changes = withFieldsJoined(withCallsJoined(groups, decided))
    .map((group) => changeOf(simplestFirst(group), mayDisclose))
    .sort((a, b) => compareRanks(harmOf(a), harmOf(b)));
  const named = changes.map((change) => withOwnName(change, changes));
  return named.map((change) => ({ ...change, partOf: explanationOf(change, named) }));
}

export function isOfVersion({ fact, field }: Difference): boolean {
  return fact.subject === 'Status' && field === 'version';
}

/** Calls share an entry if their statuses or their effects have changed alike in one setting. */
function withCallsJoined(groups: readonly Same[], decided: Same): readonly Same[] {
  const confirmed = Map.groupBy(
    decided.filter(({ compared }) => compared),
    circumstanceOf,
  );
  const joined = Map.groupBy(groups, (group) => {
    const { fact, before, field } = group[0]!;
    const { kind, conditions = [], seen } = fact;
    const circumstance = circumstanceOf(group[0]!);
    const calls = new Set(confirmed.get(circumstance)!.map((one) => one.fact.subject));
    if (circumstance !== '' && calls.size >= SWEEPING_CALLS_MIN) return circumstance;
    if (field.startsWith('after.') && conditions.length > 0) return [field, ...conditions].join();
    const [was, is] = [before['outcome'], seen['outcome']];
    if (kind !== 'call' || (was === 'denied') === (is === 'denied')) return group;
    return [was, is].includes('served') ? mannerOf(confirmedIn(group)) : [is, ...conditions].join();
  });
  return [...joined.values()].map((same) => simplestFirst(same.flat()));
}

/** Returns the former outcome of a call, and its conditions other than the caller. */
function circumstanceOf(one: Decided): string {
  const allCallers = Object.values<string>(callers);
  const conditions = one.fact.conditions?.filter((text) => !allCallers.includes(text)) ?? [];
  const isSweeping = isOfOutcome(one) && conditions.length > 0;
  return isSweeping ? [one.before['outcome'], ...conditions].join() : '';
}

/** A field that changes only together with another, and has the same example, needs no entry. */
function withFieldsJoined(groups: readonly Same[]): readonly Same[] {
  const factsOf = new Map(groups.map((group) => [group, new Set(group.map(({ fact }) => fact))]));
  const largestFirst = groups.toSorted((a, b) => factsOf.get(b)!.size - factsOf.get(a)!.size);
  const mayJoin = ([first]: Same): boolean =>
    ['call', 'counter', 'allocation'].includes(first!.fact.kind) && !isOfVersion(first!);
  const hostOf = (group: Same): Same =>
    largestFirst.find(
      (host) =>
        mayJoin(host) &&
        host[0]!.fact === group[0]!.fact &&
        (host[0]!.direction === 'worse' || group[0]!.direction !== 'worse') &&
        group.every(({ fact }) => factsOf.get(host)!.has(fact)),
    )!;
  const joined = Map.groupBy(groups, (group) => (mayJoin(group) ? hostOf(group) : group));
  return [...joined.values()].map((same) => same.flat());
}

/** Only a boundary is malformed because the baseline rejects it. */
function isMalformed({ fact, before }: Difference): boolean {
  const kind = fact.kind === 'call' && callIn(fact)?.kind;
  return (
    kind === 'malformed' ||
    (kind === 'boundary' &&
      before['code'] === 'invalidArgument' &&
      before['outcome'] === 'rejected')
  );
}

type Ranks = readonly (number | boolean)[];

function compareRanks(a: Ranks, b: Ranks): number {
  return a.map((rank, i) => Number(rank) - Number(b[i])).find(Boolean) ?? 0;
}

function harmOf({ differences: [{ direction, fact, cause }], ...change }: Change): Ranks {
  const kind = factKinds.indexOf(cause === LISTED ? 'metric' : fact.kind);
  return [direction !== 'worse', change.isMalformed, kind, fact.step !== undefined];
}

function simplestFirst(group: Same): Same {
  const ranksOf = (one: Decided): Ranks => {
    const { compared, direction, fact, field } = one;
    return [
      compared === undefined,
      direction !== 'worse' || compared?.outcome === 'both',
      compared?.outcome !== 'only',
      isMalformed(one),
      fact.step !== undefined,
      fact.conditions?.length ?? 0,
      fact.form ? fact.form.split(/[. ]/).length : 0,
      field.includes('header.'),
      field.split('.').length,
    ];
  };
  const ranked = group.map((one) => ({ one, ranks: ranksOf(one) }));
  return ranked.sort((a, b) => compareRanks(a.ranks, b.ranks)).map(({ one }) => one);
}

/** A title claims only what was confirmed, and leads with what fails the run. */
function confirmedIn(group: Same): Change['differences'] {
  const [first, ...others] = group;
  const isAlike = ({ compared, direction }: Decided): boolean =>
    compared !== undefined &&
    compared.outcome === first!.compared!.outcome &&
    direction === first!.direction;
  return [first!, ...others.filter(isAlike)];
}

function changeOf(group: Same, mayDisclose: MayDisclose): Change {
  const differences = confirmedIn(group);
  const [{ compared, direction, incident, fact }] = differences;
  const side = direction === 'better' ? 'baseline' : 'target';
  const isPrivate = incident !== undefined && !mayDisclose(incident.finding, side);
  const named = { signature: signatureOf(differences), title: titleOf(differences, isPrivate) };
  const texts = [...new Set(group.map(describeDifference))];
  const rest =
    texts.length > LINES_MAX ? [`and ${counted(texts.length - LINES_MAX, 'more difference')}`] : [];
  const change = {
    ...named,
    differences,
    example: isPrivate ? [] : exampleOf(differences, group),
    facts: checksumsOfFacts(group.filter((one) => one.direction === direction)),
    isMalformed: group.every((one) => one.direction !== direction || isMalformed(one)),
    lines:
      (incident && withSteps(incident.lines).lines) ??
      (fact.kind === 'crash' ? [] : [...texts.slice(0, LINES_MAX), ...rest]),
  };
  if (direction === 'neutral') return change;
  if (direction !== 'better') return { ...change, trial: trialOf(named, side, compared!) };
  const [own, other] = [compared!.other, compared!.own].map(({ runs, failures }) => ({
    runs,
    failures: runs - failures,
  }));
  return { ...change, trial: trialOf(named, side, { outcome: 'only', own: own!, other: other! }) };
}

/** Earlier releases joined the fields of one response, and all fields with the same last name. */
function withOwnName(change: Change, changes: readonly Change[]): Change {
  const { signature, differences } = change;
  const [own] = differences;
  const joinKeysOf = (all: Same): readonly string[] =>
    all.flatMap((one) =>
      one.fact.kind === 'call' && !isOfOutcome(one)
        ? [keyOf(one.fact), one.field.split('.').at(-1)!]
        : [],
    );
  const joinKeys = new Set(joinKeysOf(differences));
  const wider = changes.find(
    (other) =>
      other.signature === signature ||
      (other.differences[0].direction === own.direction &&
        joinKeysOf(other.differences).some((key) => joinKeys.has(key))),
  )!;
  if (wider === change) return change;
  const isTaken = changes.find((other) => other.signature === signature) !== change;
  const suffix = isTaken ? `:${checksumOf(own.cause)}` : '';
  return { ...change, signature: signature + suffix, formerSignature: wider.signature };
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
    const { error } = seen;
    return calls.includes(subject) && error !== undefined && fact.row!.errors.includes(error);
  };
  return changes.find(
    ({ trial, differences }) => trial?.outcome === 'regression' && differences.some(explains),
  );
}
