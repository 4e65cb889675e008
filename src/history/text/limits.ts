/**
 * Size limits for histories, far above what real tools write. Input is rejected as soon as it
 * exceeds a limit, so that a file that is not a history cannot cost minutes or gigabytes.
 */

/** Maximum characters per event (usually one line); enough for a read of 5 million elements. */
export const EVENT_CHARACTERS_MAX = 64 * 1024 * 1024;
/** Maximum values per event, since 64 million characters of short values take gigabytes. */
export const EVENT_VALUES_MAX = 8_000_000;
/** Maximum digits per integer, since parsing one takes more than linear time. */
export const INTEGER_DIGITS_MAX = 100_000;
/** Maximum nesting depth of lists and maps. */
export const NESTING_MAX = 500;

export function tooLong(subject: string): Error {
  const limit = `${EVENT_CHARACTERS_MAX / 1024 / 1024} million characters`;
  const advice = 'write one operation per line';
  return new Error(`${subject} is longer than ${limit}, the limit for one event: ${advice}`);
}

export function tooManyValues(): Error {
  return new Error(
    `holds more than ${EVENT_VALUES_MAX / 1e6} million values, the limit for one event`,
  );
}

export function tooManyDigits(): Error {
  const limit = INTEGER_DIGITS_MAX.toLocaleString('en-US');
  return new Error(`has a number of more than ${limit} digits: write it as a string`);
}

/** Checks JSON text against the limits before parsing. @throws Error that names the limit. */
export function requireWithinLimits(text: string): void {
  if (text.length <= 2 * NESTING_MAX) return;
  let depth = 0;
  let values = 1;
  let digits = 0;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    digits = code >= 48 && code <= 57 ? digits + 1 : 0;
    if (digits > INTEGER_DIGITS_MAX) throw tooManyDigits();
    if (code === 34) i = endOfString(text, i);
    else if (code === 93 || code === 125) depth--;
    else if (code === 44 || code === 91 || code === 123) {
      if (++values > EVENT_VALUES_MAX) throw tooManyValues();
      if (code !== 44 && ++depth > NESTING_MAX)
        throw new Error(`is nested deeper than ${NESTING_MAX}`);
    }
  }
}

export function endOfString(text: string, start: number): number {
  for (let i = start + 1; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code === 92) i++;
    else if (code === 34) return i;
  }
  return text.length;
}
