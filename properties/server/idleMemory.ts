/** A member releases memory once after each burst of writes, and never during a burst. */
import fc from 'fast-check';
import { IdleTrim } from '../../src/reference/server/maintenance/idleTrim';
import { TestRuntime } from '../../src/reference/server/testing/testRuntime';
import { assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';
import { MIB } from '../../src/base/helpers/sizes';

const claim = {
  check: 'idleMemory',
  sentence: 'Memory is released exactly once after each burst of writes.',
};
const RUNS = 20;
const QUIET_MS = 5_000;

const inputs = fc.array(
  fc.record({ writesMib: fc.constantFrom(0, 1, 5, 50), quietFor: fc.integer({ min: 2, max: 6 }) }),
  { minLength: 1, maxLength: 6 },
);

export const checkIdleMemory = propertyCheck(claim, inputs, run, RUNS);

function run(loads: ValueOf<typeof inputs>): void {
  const runtime = new TestRuntime();
  let bytes = 0;
  let trims = 0;
  const idle = new IdleTrim({
    runtime,
    quietMs: QUIET_MS,
    bytesWritten: () => bytes,
    trim: () => void trims++,
  });
  let untrimmedMib = 0;
  let expected = 0;
  for (const { writesMib, quietFor } of loads) {
    bytes += writesMib * MIB;
    untrimmedMib += writesMib;
    runtime.advance(QUIET_MS);
    if (writesMib > 0) assertSame('the number of memory releases under load', trims, expected);
    // Small bursts of writes add up, and memory is released once they reach 4 MiB.
    if (untrimmedMib >= 4) [expected, untrimmedMib] = [expected + 1, 0];
    runtime.advance(quietFor * QUIET_MS);
    assertSame('the number of memory releases when idle', trims, expected);
  }
  idle.stop();
}
