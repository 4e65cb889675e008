/** Counts the leading items that match, by binary search. All matching items must come first. */
export function countWhile<T>(items: ArrayLike<T>, matches: (item: T) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (matches(items[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}
