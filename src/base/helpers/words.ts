/** Formats counts, lists and long strings for messages. */

/** Returns the singular or plural form of a noun, to match the count. */
export function plural(count: number, singular: string, pluralForm = `${singular}s`): string {
  return count === 1 ? singular : pluralForm;
}

/** Formats a count with its noun: `1 key`, `2 keys`. */
export function counted(count: number, singular: string, pluralForm?: string): string {
  return `${count} ${plural(count, singular, pluralForm)}`;
}

/** Joins words as `a, b and c`. Words beyond `limit` are only counted: `a, b and 7 more`. */
export function listed(words: readonly string[], limit = Infinity): string {
  if (words.length > limit)
    return `${words.slice(0, limit).join(', ')} and ${words.length - limit} more`;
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

export function truncate(text: string, lengthMax: number): string {
  return text.length <= lengthMax ? text : `${text.slice(0, lengthMax).trimEnd()}…`;
}
