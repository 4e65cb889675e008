/**
 * Finds the places of counterexamples on the timeline of a run's page.
 *
 * Invariant: a place exists only if the timeline can show it, so a link to a place is never dead.
 */
import type { RootCause } from '../../verdict/diagnose';
import type { NamedHistory, PropertyResult } from '../../result/runReport';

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

/** Returns the history that a check's counterexample refers to, if the run has it. */
export function historyOf(
  { counterexample }: PropertyResult,
  histories: readonly NamedHistory[],
): NamedHistory | undefined {
  return timelineHistories(histories).find(({ name }) => name === counterexample?.history);
}

/** Returns one entry per contradiction, or else one for the whole counterexample. */
export function placesOf(
  check: PropertyResult,
  histories: readonly NamedHistory[],
): readonly (TimelinePlace | undefined)[] {
  const named = historyOf(check, histories);
  if (named === undefined) return [];
  const { id, counterexample, finding } = check;
  const { name, history } = named;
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

/** Returns the histories that have something to draw. One whose file is unreadable has nothing. */
export function timelineHistories(histories: readonly NamedHistory[]): readonly NamedHistory[] {
  return histories.filter(({ counts }) => counts === undefined);
}

/** Returns all checks of a finding, starting with the one that shows it best. */
export function checksOf({
  witness,
  finding,
  properties,
  symptoms,
}: RootCause): readonly [PropertyResult, ...PropertyResult[]] {
  // In a run of an older version, only the diagnosis has the finding.
  return [{ ...witness, finding }, ...properties.slice(1), ...symptoms];
}
