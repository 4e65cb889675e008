/**
 * The internal watches that locks and elections use must deliver each change once and leave no
 * listener on the call. A client that observes an election for long creates thousands of them.
 */
import { getEventListeners } from 'node:events';
import fc from 'fast-check';
import { InternalWatch } from '../../src/reference/server/services/innerWatch';
import { SoloBackend } from '../../src/reference/server/services/testing/soloBackend';
import { assertSame } from '../checks/assertions';
import { propertyCheck } from '../checks/check';
import { settlePromises } from '../checks/settle';

const claim = {
  check: 'innerWatches',
  sentence: 'An internal watch delivers each change once and leaks nothing when it is closed.',
};
const RUNS = 10;

const inputs = fc.array(fc.nat(4), { minLength: 1, maxLength: 5 });

export const checkInnerWatches = propertyCheck(claim, inputs, run, RUNS);

/** `changeCounts` has the number of changes that each watch receives. */
function run(changeCounts: readonly number[]): void {
  const backend = new SoloBackend();
  const { signal } = new AbortController();
  const flags = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
  let writeCount = 0;
  for (const changes of changeCounts) {
    const watch = new InternalWatch(backend.watches, [{ key: 'k', rangeEnd: '' }], signal);
    const writesBefore = writeCount;
    const received: number[] = [];
    const follow = async (): Promise<void> => {
      while (received.length < changes) {
        for (const { kv } of (await watch.next()).events) received.push(kv.value[0]!);
      }
    };
    void follow();
    for (let i = 0; i < changes; i++) {
      const request = { ...flags, key: 'k', value: Uint8Array.of(++writeCount) };
      void backend.propose({ kind: 'put', request });
      settlePromises();
    }
    const expected = Array.from({ length: changes }, (_, i) => writesBefore + i + 1);
    assertSame('the list of received changes', received, expected);
    watch.close();
  }
  assertSame(
    'the number of remaining listeners and streams',
    [getEventListeners(signal, 'abort').length, backend.watches.streamCount],
    [0, 0],
  );
}
