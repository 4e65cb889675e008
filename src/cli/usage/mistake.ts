/**
 * Usage errors that come with the corrected command line.
 *
 * A correction is only printed, never run, so it may guess where the parser must not.
 */
import { shellWord } from '../../base/helpers/shell';
import { UsageError } from '../../base/runtime/command/usageError';
import { splitFlag, withoutSecret } from '../secretOptions';

/** Turns the words after `crucible`, as typed, into the words that were probably meant. */
export type Correction = (words: readonly string[]) => readonly string[];

export class Mistake extends UsageError {
  readonly corrections: readonly Correction[];

  constructor(message: string, ...corrections: readonly Correction[]) {
    super(message);
    this.corrections = corrections;
  }
}

/** Replaces a value where it was typed last: as a word, after `--flag=`, or in a list. */
export function replacing(typed: string, meant: string): Correction {
  const replaceIn = (word: string): string => {
    const [flag, value] = splitFlag(word);
    const text = value ?? word;
    const items = text === typed ? [text] : text.split(',');
    const replaced = items.map((item) => (item === typed ? meant : item)).join(',');
    return value === undefined ? replaced : `${flag}=${replaced}`;
  };
  return (words) => {
    const at = words.findLastIndex((word) => replaceIn(word) !== word);
    return at < 0 ? words : words.with(at, replaceIn(words[at]!));
  };
}

export function adding(...added: readonly string[]): Correction {
  return (words) => [...words, ...added];
}

/** Removes a flag with its value, in both spellings. */
export function withoutFlag(flag: string): Correction {
  return (words) => words.filter((word, i) => splitFlag(word)[0] !== flag && words[i - 1] !== flag);
}

/** Removes an operand, but not the same word where it is the value of a flag that names a store. */
export function withoutOperand(operand: string): Correction {
  return (words) =>
    words.filter((word, i) => word !== operand || /^--(?:target|endpoints)$/.test(words[i - 1]!));
}

/** Returns each corrected command line, ready to be pasted into a shell. */
export function correctedCommands({ corrections }: Mistake, typed: readonly string[]): string[] {
  const commandLine = (words: readonly string[]): string =>
    ['crucible', ...words]
      .map((word, i, all) => {
        const [flag, value] = splitFlag(word);
        if (value !== undefined) return `${flag}=${withoutSecret(flag, value)}`;
        return withoutSecret(all[i - 1] ?? '', word);
      })
      .map(shellWord)
      .join(' ');
  const lines = corrections.map((correct) => commandLine(correct(typed)));
  return [...new Set(lines)].filter((line) => line !== commandLine(typed));
}
