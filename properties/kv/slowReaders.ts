/**
 * Watch clients read nothing until the end, so the server drops most buffered events and re-reads
 * them from history. Progress responses may be dropped too. One client disconnects without reading.
 */
import fc from 'fast-check';
import { assertSame } from '../checks/assertions';
import { watchActionLists, bufferLimits, type WatchAction } from './watchActions';
import { WatchHarness } from './watchHarness';
import { propertyCheck } from '../checks/check';

const claim = {
  check: 'slowReaders',
  sentence: 'A slow watch client misses no event, and a disconnected client holds no memory.',
};
const RUNS = 10;

export const checkSlowReaders = propertyCheck(
  claim,
  fc.tuple(watchActionLists, bufferLimits),
  run,
  RUNS,
);

function run([list, totalBytesMax]: readonly [readonly WatchAction[], number]): void {
  const harness = new WatchHarness(totalBytesMax);
  for (const action of list) {
    harness.act(action.do === 'take' ? { do: 'progress', stream: action.stream } : action);
  }
  harness.clients[0]!.disconnect();
  harness.settle();
  harness.idleAndCheckProgress();
  const { waitingBytes, sendingBytes, behindCount } = harness.hub;
  assertSame(
    'the remaining watch backlog',
    { waitingBytes, sendingBytes, behindCount },
    {
      waitingBytes: 0,
      sendingBytes: 0,
      behindCount: 0,
    },
  );
}
