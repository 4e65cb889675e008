/** Combines the histories in one file into a single history with sections. */

import type { History, TornLine } from './types';

export function joinSections(sections: readonly History[], torn: TornLine | undefined): History {
  const last = torn && { torn };
  if (sections.length === 1) return { ...sections[0]!, ...last };
  const operations = sections.flatMap((one) => one.operations);
  return { meta: {}, operations, faults: sections.flatMap((one) => one.faults), sections, ...last };
}
