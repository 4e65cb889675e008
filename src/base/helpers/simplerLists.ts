/** The shorter and simpler forms of a list. */

/** Returns the list without a half, a quarter and so on, and then with one item simplified. */
export function simplerLists<T>(
  list: readonly T[],
  simpler: (item: T) => readonly T[],
): readonly (readonly T[])[] {
  const shorter: (readonly T[])[] = [];
  for (let size = Math.ceil(list.length / 2); size >= 1; size >>= 1)
    for (let start = 0; start < list.length; start += size)
      shorter.push(list.toSpliced(start, size));
  return [
    ...shorter,
    ...list.flatMap((item, index) => simpler(item).map((other) => list.with(index, other))),
  ];
}
