/** What all layers do with lists, and the oldest Node that is promised lacks. */

/** Appends to the list of a key. */
export function addTo<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: Item): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}

/** Keys and the items of each keep their order. */
export function groupBy<Key, Item>(
  all: Iterable<Item>,
  keyOf: (one: Item) => Key,
): Map<Key, Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const one of all) addTo(groups, keyOf(one), one);
  return groups;
}

export function sum(values: Iterable<number>): number {
  let total = 0;
  for (const value of values) total += value;
  return total;
}
