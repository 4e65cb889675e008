/** Describes what went wrong in a drill, without quoting the data. */
import { readFileSync } from 'node:fs';

import { lastLine, panicOf } from '../../../cluster/targets/logs/exitReason';

/** A step has failed. The message holds no key or value, so that reports can show it. */
export class StepFailure extends Error {
  override readonly name = 'StepFailure';
}

/** A large binary contains most shorter strings by chance. */
const QUOTE_LENGTH_MIN = 12;

/**
 * Says why a program has failed. Its log can quote keys and values in any encoding, so this returns
 * only the beginning of the message, as far as the program's binary contains those same words.
 */
export function publicReason(log: string, command: string): string {
  const binary = readFileSync(command);
  const isScript = binary.toString('latin1', 0, 2) === '#!';
  const isOwn = (text: string): boolean =>
    !isScript && text.length >= QUOTE_LENGTH_MIN && binary.includes(text);
  const { reason = lastLine(log), function: place = '' } = panicOf(log);
  const message = reason.replace(/^(?:panic|fatal error|Error): /, '');
  const beginnings = [...message.matchAll(/\b(?=\W|$)/g)].map((end) => message.slice(0, end.index));
  const quote = beginnings.findLast(isOwn);
  const text =
    quote === undefined
      ? 'its message is withheld, since it may quote the data'
      : `${quote}${quote === message ? '' : ' [...]'}`;
  return isOwn(place) ? `${text}, in ${place}` : text;
}
