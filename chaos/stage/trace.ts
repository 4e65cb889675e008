/**
 * Builds the trace of a test from its history: requests, responses and faults in order. A long
 * trace is shortened by folding requests that differ only in their numbers, the most frequent
 * first. Nothing is folded across a fault, since the order around a fault matters.
 *
 * Invariant: faults, the offending step and the requests that it depends on are always shown.
 */
import { describeOutcome, describeRequest } from '../../models/etcd/etcdDescribe';
import type { TraceLine } from '../../reports';
import { addTo } from '../../src/base/helpers/lists';
import { counted, shortened } from '../../src/base/helpers/words';
import type { RequestOutcome } from '../../src/etcd/client';
import {
  covers,
  executedBy,
  type FaultRecord,
  type History,
  type Operation,
} from '../../src/history';

export interface TraceStep {
  /** Start time, in nanoseconds since the test's cluster started. */
  readonly time: number;
  /** Completion time; set only for requests. */
  readonly end?: number;
  readonly text: string;
  readonly isFault?: boolean;
  /** Set for an action on the cluster: the method that was called, and its member. */
  readonly action?: { readonly method: string; readonly subject: string } | undefined;
  readonly isMarked?: boolean;
  /** Whether the offending step depends on this request. */
  readonly isNeeded?: boolean;
}

/**
 * Identifies a request by its outcome, or by a predicate (last match). Only the test script knows
 * which step was wrong, so it marks that step; nothing is guessed from the trace.
 */
export type StepMark = RequestOutcome<unknown> | ((request: Operation) => boolean);

/** Identifies the last watch created with this id or, if no id is given, the last watch. */
export function watchMark(watchId?: number): StepMark {
  return ({ f, input }) =>
    f === 'watch' &&
    (watchId === undefined || (input as { watchId?: string }).watchId === String(watchId));
}

export interface TraceOptions {
  /** Steps before this time are left out. */
  readonly from: number;
  /** Whether each line names the member that received the request. */
  readonly namesMembers: boolean;
  /** The offending step. It is always shown, with a mark. */
  readonly marked?: Operation | undefined;
  /** What else the violation needs: these requests, or all notes of the test. Default nothing. */
  readonly proof?: readonly Operation[] | 'notes' | undefined;
}

const LINES_MAX = 40;
/** This many steps around the offending one are shown, however many faults there were. */
const NEARBY_MIN = 10;
const OUTCOME_LENGTH_MAX = 200;
/** A group of more similar steps than this is collapsed even if the trace is short enough. */
const SIMILAR_MAX = 12;

export function traceOf(
  { operations, faults }: Pick<History, 'operations' | 'faults'>,
  actions: readonly TraceStep[],
  { from, namesMembers, marked, proof = [] }: TraceOptions,
): readonly TraceLine[] {
  const isInProof = ({ id }: Operation): boolean =>
    proof !== 'notes' && proof.some((one) => one.id === id);
  const needed = new Set([...dependenciesOf(marked, operations), ...operations.filter(isInProof)]);
  const notes = actions.map((action) => ({ ...action, isNeeded: proof === 'notes' }));
  const requests = operations
    .filter((step) => step === marked || needed.has(step) || step.call >= from)
    .map((step) => ({
      ...requestStep(step, namesMembers),
      isMarked: step === marked,
      isNeeded: needed.has(step),
    }));
  const otherSteps = [...faults.flatMap(faultSteps), ...notes].filter(({ time }) => time >= from);
  const steps = foldSimilarSteps([...requests, ...otherSteps].sort((a, b) => a.time - b.time));
  // What is furthest from the offending step, or else from the end, is left out first.
  const centre = steps.findIndex(({ isMarked }, i) => isMarked || i === steps.length - 1);
  const spare = steps
    .flatMap(({ isFault, isMarked, isNeeded }, i) => (isFault || isMarked || isNeeded ? [] : i))
    .sort((a, b) => Math.abs(b - centre) - Math.abs(a - centre))
    .slice(0, -NEARBY_MIN);
  const omitted = new Set(spare.slice(0, Math.max(0, steps.length - LINES_MAX)));
  let gap = 0;
  return steps.flatMap((step, i) => {
    gap = omitted.has(i) ? gap + 1 : 0;
    if (gap > 0 && omitted.has(i + 1)) return [];
    return gap > 1 ? `(${gap} other steps)` : lineOf(step, i, steps);
  });
}

/** Describes a request without its outcome: `m2: get "a"`. */
export function describeSent({ f, key, input, member }: Operation, namesMembers: boolean): string {
  const { omitted, ...value } = (input ?? {}) as { omitted?: number };
  const rest = omitted ? ` and ${counted(omitted, 'more item')}` : '';
  return (namesMembers && member ? `${member}: ` : '') + describeRequest({ f, key, value }) + rest;
}

function requestStep(operation: Operation, namesMembers: boolean): TraceStep {
  const { call: time, return: end } = operation;
  const outcome = describeOutcome(operation);
  const outcomeText = shortened(outcome, OUTCOME_LENGTH_MAX);
  const text = `${describeSent(operation, namesMembers)} -> ${outcomeText}`;
  return { time, text, ...(end !== Infinity && { end }) };
}

function faultSteps({ fault, phase, targets, time, detail }: FaultRecord): readonly TraceStep[] {
  const members = targets.join(', ');
  const label = fault.endsWith(members) ? fault : `${fault} (${members})`;
  if (phase === 'inject') return [{ time, text: label, isFault: true }];
  if (phase === 'heal') return [{ time, text: `heal: ${label}`, isFault: true }];
  if (phase !== 'failed') return [];
  return [{ time, text: `${label} failed: ${String(detail)}`, isFault: true }];
}

/** Masks numbers so that similar steps match. Zero and huge numbers stay distinct (edge TTLs). */
function maskNumbers(text: string): string {
  return text.replace(/(?<![\w"-])0(?!\w)/g, 'zero').replace(/\d{1,7}/g, '#');
}

function foldSimilarSteps(steps: readonly TraceStep[]): readonly TraceStep[] {
  const groups = new Map<string, number[]>();
  let faultCount = 0;
  for (const [i, { text, isFault, isMarked, isNeeded }] of steps.entries()) {
    if (isFault) faultCount += 1;
    if (isMarked || isNeeded) continue;
    const kind = `${faultCount} ${maskNumbers(text)}`;
    addTo(groups, kind, i);
  }
  const lines: (TraceStep | undefined)[] = [...steps];
  let count = lines.length;
  for (const group of [...groups.values()].sort((a, b) => b.length - a.length)) {
    if (count <= LINES_MAX && group.length <= SIMILAR_MAX) break;
    // Keep the first and the last step of the group.
    const innerIndexes = group.slice(1, -1);
    if (innerIndexes.length === 0) break;
    for (const i of innerIndexes) lines[i] = undefined;
    const first = steps[group[0]!]!;
    const hiddenCount = counted(innerIndexes.length, 'similar step');
    lines[group[0]!] = { ...first, text: `${first.text} (${hiddenCount} not shown)` };
    count -= innerIndexes.length;
  }
  return lines.filter((line) => line !== undefined);
}

/** Formats a step at its start time. A request that overlaps later steps says so, with its end. */
function lineOf(step: TraceStep, i: number, steps: readonly TraceStep[]): TraceLine {
  const { time, text, end = 0, isMarked } = step;
  const isOverlapping = (steps[i + 1]?.time ?? Infinity) < end;
  const seconds = (ns: number): string => `${(ns / 1e9).toFixed(3)} s`;
  const overlap = isOverlapping ? ` (overlaps the steps until ${seconds(end)})` : '';
  const line = `${seconds(time)}  ${text}${overlap}`;
  return isMarked ? { text: line, role: 'offending' } : line;
}

const READS =
  /^(?:range|watch|leaseTimeToLive|leaseLeases)|(?:List|Get|Status|HashKV|Authenticate)$/;
/** A read of a large range depends on too many writes to list, so only the newest are kept. */
const KEYS_MAX = 8;

/** Returns the values of all fields with this name, at any depth. */
function valuesOf(name: string, data: unknown): readonly unknown[] {
  if (typeof data !== 'object' || data === null) return [];
  return Object.entries(data).flatMap(([key, value]: [string, unknown]) =>
    key === name ? [value] : valuesOf(name, value),
  );
}

function deletesRangeWith(operation: Operation, key: string): boolean {
  return executedBy(operation).some(
    (part) => part.f === 'delete' && covers({ key: part.key, end: part.value.end }, key),
  );
}

/**
 * Returns the last write of each key that a request covers, the writes whose revisions it names or
 * returned, the last request of each kind for its leases, and every administrative change.
 */
function dependenciesOf(
  offending: Operation | undefined,
  operations: readonly Operation[],
): ReadonlySet<Operation> {
  if (offending === undefined) return new Set();
  const { f, key, input } = offending;
  const { end = '' } = Object(input) as { readonly end?: string };
  const keys = valuesOf('key', offending);
  const leases = valuesOf('lease', offending).map(String);
  const revisions = [...valuesOf('mod', offending), ...valuesOf('revision', input)];
  const isCovered = (one: unknown): boolean =>
    keys.includes(one) || (key !== undefined && covers({ key, end }, String(one)));
  const latest = new Map<string, Operation>();
  const writes = new Map<unknown, Operation>();
  for (const one of operations.toReversed()) {
    const isInTime = f === 'watch' || one.call < offending.return;
    if (one === offending || one.outcome !== 'ok' || READS.test(one.f) || !isInTime) continue;
    for (const written of valuesOf('key', one).filter(isCovered))
      if (!writes.has(written) && writes.size < KEYS_MAX) writes.set(written, one);
    const subjects = [
      ...valuesOf('lease', one)
        .map(String)
        .filter((id) => id !== '0' && leases.includes(id)),
      ...revisions.filter((revision) => revision === one.rev).map(String),
      ...keys.map(String).filter((own) => deletesRangeWith(one, own)),
      ...(one.f === 'compact' || one.f === 'defragment' ? [''] : []),
      ...(/^(?:Auth|Cluster|Maintenance)\./.test(one.f) ? [JSON.stringify(one.input)] : []),
    ];
    for (const name of subjects.map((subject) => `${one.f} ${subject}`))
      if (!latest.has(name)) latest.set(name, one);
  }
  return new Set([...latest.values(), ...writes.values()]);
}
