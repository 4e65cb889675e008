/** Whatever its fields are called, neither a file nor the advice for it gives a wrong verdict. */

import fc from 'fast-check';
import { check, suggestedFields } from './testing/checkLines';
import { rendered, runOf, unknownLayouts, type Defect } from './testing/unknownLayouts';

const RUNS = 20;

test.each<[Defect, string, number]>([
  ['none', 'ok', 0.7],
  ['stale read', 'fail', 0.5],
  ['lost write', 'fail', 0.4],
  // If no read returns a value, the data cannot show which field would hold it.
  ['loses everything', 'fail', 0],
])('a run with the defect "%s" gets the verdict %s or none', async (defect, expected, shareMin) => {
  let decided = 0;
  const property = fc.asyncProperty(unknownLayouts, fc.nat(), async (layout, seed) => {
    const lines = rendered(runOf(seed, defect, layout), layout);
    const first = await check(lines);
    const fields = suggestedFields(first);
    const { verdict, out } = fields === undefined ? first : await check(lines, { fields });
    if (verdict === 'error') return;
    decided++;
    expect({ verdict, out }).toEqual({ verdict: expected, out });
  });
  await fc.assert(property, { numRuns: RUNS });
  expect(decided).toBeGreaterThanOrEqual(shareMin * RUNS);
});
