/** Renders the counterexample of a check, with links to its places on the timeline. */
import { pastable } from '../invocation';
import { legacySteps } from '../legacy/steps';
import type { NamedHistory, PropertyResult } from '../runReport';
import { anchorOf, linkTo } from './anchors';
import { contradictionProof, contradictionSteps, contradictionTitle } from './contradictionCard';
import { contradictionRows, stepRows } from './counterexampleRows';
import { copyable } from './findingDetails';
import { collapsible, html, type Markup } from './markup';
import { stepList } from './stepList';
import { historyOf, placesOf, type TimelinePlace } from './timelinePlaces';

/** Whether the counterexample's actual and expected values say all that the observation says. */
export function repeatsObservation(check: PropertyResult): boolean {
  // In older runs, the observation may have evidence that the counterexample lacks.
  return check.counterexample?.steps?.some(({ role }) => role === 'comparison') ?? false;
}

function links(place: TimelinePlace | undefined, pageHref?: string): Markup | undefined {
  if (place === undefined && pageHref === undefined) return undefined;
  return html`<div class="bar">
    ${place && html`<a class="button" href="${linkTo(place.anchor)}">Show on the timeline</a>`}
    ${pageHref && html`<a class="button" href="${pageHref}">Linearization points</a>`}
  </div>`;
}

/** Renders one block per key. The first has no heading, because the check's reason is about it. */
function contradictionBlocks(
  check: PropertyResult,
  histories: readonly NamedHistory[],
  shownText: string,
): readonly Markup[] {
  const history = historyOf(check, histories)?.history;
  const places = placesOf(check, histories);
  const { contradictions = [], page } = check.counterexample!;
  return contradictions.map((contradiction, i) => {
    const pageHref = page && `${page}#key=${encodeURIComponent(contradiction.key ?? '')}`;
    return html`${i === 0 ? undefined : html`<h4>${contradictionTitle(contradiction)}</h4>`}
    ${contradictionSteps(contradiction, contradictionRows(contradiction, history))}
    ${links(places[i], pageHref)} ${contradictionProof(contradiction, shownText)}`;
  });
}

/** Renders a counterexample. `shownText` is the sentence above it, which is not repeated. */
export function counterexampleBody(
  check: PropertyResult,
  histories: readonly NamedHistory[],
  shownText = '',
): Markup | undefined {
  const { counterexample, finding } = check;
  if (counterexample === undefined) return undefined;
  const history = historyOf(check, histories)?.history;
  const { page, replay, steps = legacySteps(counterexample, finding, history) } = counterexample;
  const [first, ...others] = contradictionBlocks(check, histories, shownText);
  const parts = [
    first ?? stepList(stepRows(steps, finding, history)),
    first ? undefined : links(placesOf(check, histories)[0], page),
    others.length === 0 ? undefined : collapsible(`Other keys (${others.length})`, html`${others}`),
    replay === undefined
      ? undefined
      : collapsible('Check this history again', copyable(pastable(replay), 'the replay command')),
  ].filter((part) => part !== undefined);
  return parts.length === 0 ? undefined : html`${parts}`;
}

/** Renders a check as a collapsed entry, with its reason and its counterexample. */
export function checkEntry(check: PropertyResult, histories: readonly NamedHistory[]): Markup {
  const { title, counterexample, reason = counterexample?.title } = check;
  const shownReason = repeatsObservation(check) ? undefined : reason;
  return html`<details class="check" id="${anchorOf(check)}">
    <summary>${title}</summary>
    ${shownReason && html`<p>${shownReason}</p>`}
    ${counterexampleBody(check, histories, shownReason)}
  </details>`;
}
