/** Lookup structures that the models and rules share. */
import { countWhile } from '../src/base/helpers/countWhile';

interface Table<Key, Value> {
  get(key: Key): Value | undefined;
  set(key: Key, value: Value): unknown;
}

/** Returns the value of a key in a map, and computes and stores it first if it is absent. */
export function getOrInsert<Key, Value>(
  map: Table<Key, Value>,
  key: Key,
  make: () => NoInfer<Value>,
): Value {
  let value = map.get(key);
  if (value === undefined) map.set(key, (value = make()));
  return value;
}

/** Returns a lookup of the highest item before a time. Of equally high items, the earliest wins. */
export function highestBefore<Item>(
  items: readonly Item[],
  timeOf: (item: Item) => number,
  heightOf: (item: Item) => number,
): (time: number) => Item | undefined {
  const peaks: Item[] = [];
  for (const item of items.toSorted((a, b) => timeOf(a) - timeOf(b)))
    if (peaks.length === 0 || heightOf(item) > heightOf(peaks.at(-1)!)) peaks.push(item);
  return (time) => peaks[countWhile(peaks, (peak) => timeOf(peak) < time) - 1];
}
