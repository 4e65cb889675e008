/** Tests which sightings are joined into one leak. */
import { violation } from '../../stage';
import { situationResults } from '../harness/situationResults';
import { findingOfLeak } from './findings';
import { leaksOf } from './leaks';
import type { Amounts, Quantity } from './meters';
import type { Sighting } from './sightings';
import { leakSituations } from './tests';

function sighting(id: string, amounts: Amounts, ...sites: [Quantity, string][]): Sighting {
  return {
    trip: { id, what: id, count: 1, repeat: () => Promise.resolve() },
    roles: ['follower'],
    amounts,
    allocations: sites.map(([quantity, name]) => ({
      quantity,
      name,
      frames: name,
      isOwn: true,
      amount: amounts[quantity]!,
    })),
    rounds: [],
  };
}

const idsOf = (...all: Sighting[]) =>
  leaksOf(all).map(({ sightings }) => sightings.map(({ trip }) => trip.id));

const watcher: [Quantity, string] = ['bytes', 'mvcc.watchableStore.watch'];
const loop: [Quantity, string] = ['goroutines', 'v3rpc.serverWatchStream.recvLoop'];
const withGoroutine = { bytes: 90_000, goroutines: 1 };

describe.each(['compacted-watch', 'unlisted'])('beside a leak of bytes in %s', (id) => {
  const small = sighting(id, { bytes: 470 }, watcher);

  test('more bytes from the same site are the same leak', () => {
    expect(idsOf(small, sighting('other', { bytes: 600 }, watcher))).toEqual([[id, 'other']]);
  });

  test('goroutines are a leak of their own, although they keep bytes from that site', () => {
    const stuck = sighting('stuck', withGoroutine, loop, watcher);
    expect(idsOf(small, stuck)).toEqual([[id], ['stuck']]);
  });

  test('a further sighting of either leak does not join the two', () => {
    const stuck = (own: string) => sighting(own, withGoroutine, loop, watcher);
    expect(idsOf(small, stuck('stuck'), stuck('stuck again'), small)).toEqual([
      [id, id],
      ['stuck', 'stuck again'],
    ]);
  });
});

test('a sighting that was too short to show the goroutines of a leak belongs to it', () => {
  const stuck = sighting('stuck', withGoroutine, loop, watcher);
  expect(idsOf(stuck, sighting('rare', { bytes: 90 }, watcher))).toEqual([['stuck', 'rare']]);
});

test('open files get their own result, even with the signature of a milder leak', () => {
  const sizes = [{ bytes: 470 }, { bytes: 470, files: 1 }];
  const sightings = sizes.map((size, i) => sighting(`call${i}`, size, watcher));
  const run = {
    judgement: violation('growth', 'no growth'),
    failures: leaksOf(sightings).map(findingOfLeak),
    crashes: [],
    failedToStart: false,
    isInterrupted: false,
    seconds: 1,
  };
  const results = situationResults(leakSituations[0]!, [run]);
  expect(results.map(({ finding }) => finding!.size)).toEqual(sizes);
});
