/**
 * Watches whose clients read nothing until all is over, so that most of what waits for them has to
 * be dropped and read again; and one of them leaves without reading at all. They ask for progress
 * instead, whose answer may be among what is dropped.
 */
import fc from 'fast-check';
import { insistSame } from '../../models/oracle/insist';
import { lists, memory } from './watchActions';
import type { Action } from './watchActions';
import { WatchBench } from './watchBench';
import { propertyCheck } from '../checks/check';

const CLAIM = {
  check: 'slowReaders',
  sentence: 'A client that reads late misses nothing, and one that left costs nothing.',
};
const RUNS = 10;

export const checkSlowReaders = propertyCheck(CLAIM, fc.tuple(lists, memory), run, RUNS);

function run([list, totalBytesMax]: readonly [readonly Action[], number]): void {
  const bench = new WatchBench(totalBytesMax);
  for (const action of list) {
    bench.act(action.do === 'take' ? { do: 'progress', stream: action.stream } : action);
  }
  bench.clients[0]!.leave();
  bench.settle();
  bench.rest();
  const { waitingBytes, sendingBytes, behindCount } = bench.hub;
  insistSame(
    'what is left',
    { waitingBytes, sendingBytes, behindCount },
    {
      waitingBytes: 0,
      sendingBytes: 0,
      behindCount: 0,
    },
  );
}
