/**
 * Prepares the checks whose details a run's page shows: each with its finding, its history and its
 * places on the timeline.
 *
 * Invariant: a place exists only if the timeline can show it, so a link to a place is never dead.
 */
import type { Finding } from '../../models/check';
import type { History } from '../../src/history';
import type { RootCause } from '../diagnosis/diagnose';
import { legacySteps } from '../legacy/steps';
import type { CounterexampleStep, NamedHistory, PropertyResult } from '../runReport';

/** A part of one history's timeline. `page/page.js` zooms to it. */
export interface TimelinePlace {
  readonly anchor: string;
  readonly history: string;
  /** The operations of the counterexample. */
  readonly ids: readonly number[];
  readonly offendingId?: number | undefined;
  /** The offending step if it is not an operation, such as the response of a watch. */
  readonly event?: { readonly seconds: number; readonly text: string } | undefined;
}

export interface ShownCheck {
  readonly property: PropertyResult;
  readonly finding: Finding | undefined;
  /** The history that the counterexample refers to, if the run has it. */
  readonly history: History | undefined;
  readonly steps: readonly CounterexampleStep[];
  /** One entry per contradiction, or else one for the whole counterexample. */
  readonly places: readonly (TimelinePlace | undefined)[];
}

export interface ShownFinding {
  /** The position in the list, starting at 1. The terminal prints the same number. */
  readonly number: number;
  readonly cause: RootCause;
  readonly main: ShownCheck;
  readonly others: readonly ShownCheck[];
  readonly symptoms: readonly ShownCheck[];
}

function placesOf(
  { id, counterexample }: PropertyResult,
  finding: Finding | undefined,
  { name, history }: NamedHistory,
): ShownCheck['places'] {
  const { contradictions = [], operationIds = [] } = counterexample ?? {};
  const step = finding?.step;
  const event =
    step?.operationId === undefined && step?.seconds !== undefined
      ? { seconds: step.seconds, text: step.text }
      : undefined;
  const candidates: readonly Omit<TimelinePlace, 'anchor' | 'history'>[] =
    contradictions.length === 0
      ? [{ ids: operationIds, offendingId: step?.operationId, event }]
      : contradictions.map(({ operations }) => ({
          ids: operations.map((operation) => operation.id),
          offendingId: operations.find(({ role }) => role === 'culprit')?.id,
        }));
  return candidates.map((place, i) => {
    const wanted = new Set([...place.ids, place.offendingId]);
    const isOnTimeline =
      place.event !== undefined || history.operations.some(({ id }) => wanted.has(id));
    const anchor = `timeline${i === 0 ? '' : i + 1}-${id}`;
    return isOnTimeline ? { ...place, anchor, history: name } : undefined;
  });
}

export function shownCheck(
  property: PropertyResult,
  histories: readonly NamedHistory[],
  finding = property.finding,
): ShownCheck {
  const named = timelineHistories(histories).find(
    ({ name }) => name === property.counterexample?.history,
  );
  const places = named === undefined ? [] : placesOf(property, finding, named);
  const { counterexample = { title: '', lines: [] } } = property;
  const steps = counterexample.steps ?? legacySteps(counterexample, finding, named?.history);
  return { property, finding, history: named?.history, steps, places };
}

/** Returns the histories that have something to draw. One whose file is unreadable has nothing. */
export function timelineHistories(histories: readonly NamedHistory[]): readonly NamedHistory[] {
  return histories.filter(({ counts }) => counts === undefined);
}

export function shownFindings(
  causes: readonly RootCause[],
  histories: readonly NamedHistory[],
): readonly ShownFinding[] {
  return causes.map((cause, i) => ({
    number: i + 1,
    cause,
    // In a run of an older version, only the diagnosis has the finding.
    main: shownCheck(cause.witness, histories, cause.finding),
    others: cause.properties.slice(1).map((property) => shownCheck(property, histories)),
    symptoms: cause.symptoms.map((property) => shownCheck(property, histories)),
  }));
}

export function checksOf({ main, others, symptoms }: ShownFinding): readonly ShownCheck[] {
  return [main, ...others, ...symptoms];
}
