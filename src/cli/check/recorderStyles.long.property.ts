/** In any recorder's style, the verdict on a history is right or withheld, but never wrong. */

import fc from 'fast-check';
import { checkLinearizable, register } from '../../../models';
import {
  longHistory,
  longWorkloads,
  type LongWorkload,
} from '../../../properties/checker/longHistories';
import type { Operation } from '../../history';
import { check, suggestedFields } from './testing/checkLines';
import { recorded, recorderStyles } from './testing/recorderStyles';

const RUNS = 150;

function correctRun(seed: number): readonly Operation[] {
  const { subject, request } = longWorkloads.register;
  const workload = {
    subject,
    request: (draw, key, number) => request(draw, key, number + 1),
  } satisfies LongWorkload;
  return longHistory(workload, { seed, operations: 30, keys: 3, unansweredPercent: 10 });
}

/** Makes a read miss the key or return an overwritten value; undefined if no read can. */
function faultyRun(
  operations: readonly Operation[],
  isLost: boolean,
): readonly Operation[] | undefined {
  for (const read of operations.filter(({ f, outcome }) => f === 'read' && outcome === 'ok')) {
    const old = operations.find(({ f, key }) => f === 'write' && key === read.key)?.input ?? null;
    const faulty = operations.map((one) =>
      one === read ? { ...read, output: isLost ? null : old } : one,
    );
    if (checkLinearizable(faulty, register()).verdict === 'fail') return faulty;
  }
  return undefined;
}

test.each(['ok', 'fail'])('a run that deserves %s gets that verdict or none', async (expected) => {
  let withheld = 0;
  await fc.assert(
    fc.asyncProperty(recorderStyles, fc.nat(), fc.boolean(), async (style, seed, isLost) => {
      const operations = expected === 'ok' ? correctRun(seed) : faultyRun(correctRun(seed), isLost);
      fc.pre(operations !== undefined);
      const lines = recorded(operations, style);
      const first = await check(lines);
      const fields = suggestedFields(first);
      const { verdict, out } = fields === undefined ? first : await check(lines, { fields });
      if (verdict === 'error') withheld++;
      else expect({ verdict, out }).toEqual({ verdict: expected, out });
    }),
    { numRuns: RUNS },
  );
  expect(withheld).toBeLessThan(RUNS / 4);
});
