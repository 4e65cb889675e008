/** Dates are formatted in UTC and English regardless of locale, so that reports are comparable. */
const months = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ');
const weekdays = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ');

/** Formats a date as `20 Dec`. */
export function formatDay(time: string): string {
  const date = new Date(time);
  return `${date.getUTCDate()} ${months[date.getUTCMonth()]}`;
}

/** Formats a time as `Sunday, 20 Dec 2026, 02:17 UTC`. */
export function formatWeekday(time: string): string {
  const date = new Date(time);
  const clock = date.toISOString().slice(11, 16);
  return `${weekdays[date.getUTCDay()]}, ${formatDay(time)} ${date.getUTCFullYear()}, ${clock} UTC`;
}

/** Formats a time as `2026-12-20 02:17:00`. */
export function formatTime(time: string): string {
  return time.replace('T', ' ').replace(/(\.\d+)?Z$/, '');
}
