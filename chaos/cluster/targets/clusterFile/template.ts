/**
 * Expands placeholders such as `{port}` in a template. `${HOME}` is left for the shell. An unknown
 * name is an error, since a typo would otherwise be passed to the store.
 */

import { join } from 'node:path';

import { shellWord } from '../../../../src/base/helpers/shell';
import { packageDirectory } from '../../../../src/base/runtime/packageDirectory';
import type { Template } from '../../transcript';
import type { CommandText } from './fieldReader';
import { quotedAfter } from './shellQuoting';

export type Variables = Readonly<Record<string, string | number>>;

export class TemplateError extends Error {}

/** Bundled cluster files, which can be named without a path: `cluster:kine-sqlite`. */
export const STORES_FOLDER = join(packageDirectory(), 'chaos', 'stores');

export const PLACEHOLDER = /(\$?)\{([A-Za-z][\w.-]*)\}/g;

/** Expands the placeholders in `text`. @throws TemplateError if one of them is unknown. */
export function expandTemplate(text: string, variables: Variables): string {
  return text.replaceAll(PLACEHOLDER, (match: string, dollar: string, name: string) => {
    if (dollar !== '') return match;
    const value = variables[name];
    if (value !== undefined) return String(value);
    const validNames = Object.keys(variables).map((key) => `{${key}}`);
    throw new TemplateError(`unknown placeholder "${match}"; valid ones: ${validNames.join(', ')}`);
  });
}

const SHELL_VARIABLE = /(\$\w+|\$\{\w+\})/;

/** Expands the placeholders in a shell script, each as literal text. @throws TemplateError */
export function expandScript(script: string, variables: Variables): string {
  return script.replaceAll(
    PLACEHOLDER,
    (match: string, dollar: string, name: string, at: number) => {
      if (dollar !== '') return match;
      const value = expandTemplate(match, variables);
      // The peer list is the file's own text, so its shell variables are meant to be expanded.
      const parts = name === 'cluster' ? value.split(SHELL_VARIABLE) : [value];
      const isLiteral = (part: string, i: number): boolean => part !== '' && i % 2 === 0;
      const before = script.slice(0, at);
      return parts
        .map((part, i) => (isLiteral(part, i) ? quotedAfter(before, part) : part))
        .join('');
    },
  );
}

/** Returns a command as a shell script, with its placeholders. */
export function scriptTextOf(command: CommandText): string {
  if (typeof command === 'string') return command;
  return ['exec', ...command]
    .map((word) => (word === '{flags}' ? word : shellWord(word)))
    .join(' ');
}

/** Returns what a bug report has in place of a command, unless that is from a bundled file. */
export function templateOf(
  name: string,
  command: CommandText,
  values: Variables,
): Template | undefined {
  return values['here'] === STORES_FOLDER
    ? undefined
    : { name, text: scriptTextOf(command), values };
}
