/** Compares all watches with the naive model, and checks that closed watches leak nothing. */
import fc from 'fast-check';
import { assertSame } from '../checks/assertions';
import { watchActionLists, bufferLimits, STREAM_COUNT, type WatchAction } from './watchActions';
import { WatchHarness } from './watchHarness';
import { propertyCheck } from '../checks/check';

const claim = {
  check: 'watches',
  sentence: 'A watch receives exactly the requested events, and accurate progress notifications.',
};
const RUNS = 6;
const flags = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
const put = { kind: 'put', request: { ...flags, key: 'k', value: new Uint8Array(1) } } as const;
const watch = {
  key: 'k',
  rangeEnd: '',
  startRevision: 0,
  progressNotify: false,
  watchId: 0n,
  noPut: false,
  noDelete: false,
  prevKv: false,
  fragment: false,
};
const zeros = new Array<number>(STREAM_COUNT).fill(0);

export const checkWatchModel = propertyCheck(
  claim,
  fc.tuple(watchActionLists, bufferLimits),
  run,
  RUNS,
);

function run([list, totalBytesMax]: readonly [readonly WatchAction[], number]): void {
  const harness = new WatchHarness(totalBytesMax);
  for (const action of list) harness.act(action);
  harness.settle();
  const { hub, clients } = harness;
  const streamBytes = clients.map(({ stream }) => stream.waitingBytes);
  assertSame('the backlog', [hub.behindCount, hub.waitingBytes, ...streamBytes], [0, 0, ...zeros]);
  for (const { stream } of clients) stream.close();
  assertSame('the number of remaining watches', hub.watcherCount, 0);
  requestProgressWhileLagging();
  const [, overwrite] = [harness.put('last'), harness.put('last')];
  assertSame('an unrequested previous value', overwrite.events[0]!.prevKv, undefined);
}

/** A progress request must get its response even if a lagging watch is canceled by compaction. */
function requestProgressWhileLagging(): void {
  const harness = new WatchHarness();
  for (let i = 0; i < 10; i++) harness.act({ do: 'apply', command: put });
  const stream = harness.hub.open(() => undefined);
  stream.create(watch);
  stream.create({ ...watch, startRevision: 3 });
  stream.requestProgress();
  harness.act({
    do: 'apply',
    command: { kind: 'compact', request: { revision: 8, physical: false } },
  });
  let responseCount = 0;
  for (let i = 0; i < 10; i++) {
    for (let response = stream.take(); response !== undefined; response = stream.take()) {
      if (response.watchId === -1n) responseCount++;
    }
    harness.hub.pump();
  }
  assertSame('the number of progress responses', responseCount, 1);
}
