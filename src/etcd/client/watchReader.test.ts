/** Tests which responses of a stream etcd's Go client delivers to the watch with the id 1. */
import { Event, WatchResponse } from '../../api';
import { WatchReader } from './watchReader';

const events = [Event.create()];

it.each<[string, Partial<WatchResponse>[], number[]]>([
  ['progress for one watch and for all', [{}, { watchId: -1n }], [0, 0]],
  ['fragments as one response', [{ events, fragment: true }, { events }], [2]],
  ['no progress with an unknown id', [{ watchId: 999n }], []],
  ['no event for all watches', [{ watchId: -1n, events }], []],
  ['no unfinished fragment', [{ events, fragment: true }], []],
])('the reader delivers %s', (_, messages, eventCounts) => {
  const reader = new WatchReader();
  const read = (fields: Partial<WatchResponse>) =>
    reader.read(WatchResponse.create({ watchId: 1n, ...fields }));
  read({ created: true });
  expect(messages.flatMap((message) => read(message)?.events.length ?? [])).toEqual(eventCounts);
  expect(reader.flaw !== undefined).toBe(eventCounts.length === 0);
});

it('the reader delivers no event before or in the confirmation of its watch', () => {
  const reader = new WatchReader();
  expect(reader.read(WatchResponse.create({ events }))).toBeUndefined();
  expect(reader.read(WatchResponse.create({ events, created: true }))!.events).toEqual([]);
});
