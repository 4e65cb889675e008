/** The controls that the timeline of a run and the page of a checked history share. */
import { type Markup, html, type Content, tag, tags } from './markup';

export const zoomButtons: Markup = html` <button
    data-zoom="in"
    title="Zoom in (+)"
    aria-label="Zoom in"
  >
    +
  </button>
  <button data-zoom="out" title="Zoom out (-)" aria-label="Zoom out">−</button>
  <button data-zoom="reset" title="Show all (0)">Show all</button>`;

export function swatch(colour: string, label: string): Content {
  return [tag('span.swatch', '', { style: `background:${colour}` }), label];
}

const meanings = Object.entries({
  read: 'read',
  write: 'write',
  fail: 'failed, without effect',
  info: 'unknown: it may or may not have happened',
  bad: 'part of a counterexample',
}).map(([kind, meaning]) => swatch(`var(--op-${kind})`, meaning));

export const barLegend: Markup = tag('div.legend', tags('span', meanings));
