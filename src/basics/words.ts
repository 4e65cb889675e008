/** Counts, lists and long texts in the sentences that people read. */

/** The form of a noun that follows this count. */
export function plural(count: number, one: string, many = `${one}s`): string {
  return count === 1 ? one : many;
}

/** `1 key`, `2 keys`. */
export function counted(count: number, one: string, many?: string): string {
  return `${count} ${plural(count, one, many)}`;
}

/** `a`, `a and b`, `a, b and c`; of more than `most` the rest is counted: `a, b and 7 more`. */
export function listed(words: readonly string[], most = Infinity): string {
  if (words.length > most)
    return `${words.slice(0, most).join(', ')} and ${words.length - most} more`;
  return words.length < 2
    ? (words[0] ?? '')
    : `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`;
}

export function shortened(text: string, lengthMax: number): string {
  return text.length <= lengthMax ? text : `${text.slice(0, lengthMax)}...`;
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
