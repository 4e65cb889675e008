/** Random choices, using the random source of a chaos run or of the simulator. */

/** Returns a random integer in [0, n). */
export type Draw = (n: number) => number;

export function pick<T>(draw: Draw, items: readonly T[]): T {
  return items[draw(items.length)]!;
}

/** Picks an item with a probability proportional to its weight. */
export function weighted<T>(draw: Draw, items: readonly (readonly [weight: number, T])[]): T {
  let remaining = draw(items.reduce((sum, [weight]) => sum + weight, 0));
  for (const [weight, item] of items) {
    remaining -= weight;
    if (remaining < 0) return item;
  }
  return items.at(-1)![1];
}
