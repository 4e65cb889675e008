/** The element ids of a run's page. Other pages and users link to them, so they are stable. */
import type { PropertyResult } from '../../result/runReport';

/** Returns the id of the element with the details of a check. */
export function anchorOf({ id, counterexample }: PropertyResult): string {
  return `${counterexample === undefined ? 'property' : 'counterexample'}-${id}`;
}

export function linkTo(anchor: string): string {
  return `#${encodeURIComponent(anchor)}`;
}
