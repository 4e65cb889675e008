/** Field mappings set with `--fields` or in the file's first line. They override inference. */

import { HistoryError } from '../../errors';
import type { FieldRole } from '../../normalize/fieldNames';

/** Which field holds the key, input, output, etc.; null if the records have no such field. */
export type SpecifiedFields = Readonly<Partial<Record<FieldRole, string | null>>>;

/** Stands in advice for a field that only the user can name. */
export const PLACEHOLDER = 'FIELD';

/** The words that `--fields` accepts for each kind of field. Messages show the first. */
const roleNames: Readonly<Record<FieldRole, readonly string[]>> = {
  input: ['value', 'input', 'argument', 'arg'],
  output: ['answer', 'output', 'result'],
  key: ['key'],
  f: ['operation', 'op', 'f'],
  process: ['client', 'process'],
  call: ['start', 'call'],
  return: ['end', 'return'],
  duration: ['duration'],
  time: ['time'],
  type: ['event', 'type'],
  outcome: ['outcome', 'status'],
  error: ['error'],
  found: ['found'],
  from: ['from'],
  to: ['to'],
  swapped: ['swapped'],
  id: ['id'],
  member: ['member'],
  rev: ['rev', 'revision'],
  mod: ['mod'],
};

/** Parses the value of `--fields`. @throws HistoryError if it is invalid. */
export function parseFieldsOption(text: string): SpecifiedFields {
  const specified: Partial<Record<FieldRole, string | null>> = {};
  for (const part of text
    .replace(/^'(.*)'$/, '$1')
    .split(',')
    .map((item) => item.trim())) {
    if (part === '') continue;
    const [word, ...rest] = part
      // The colon of an EDN keyword is not part of the field's name.
      .split(/=\s*:?|:/)
      .map((item) => item.trim().replace(/^"(.*)"$/, '$1'));
    const role = roleNamed(word!);
    if (role === undefined || rest.length !== 1) {
      const names = Object.values(roleNames)
        .map(([name]) => name)
        .join(', ');
      const reason = `expects pairs such as value=FIELD,answer=FIELD, got ${JSON.stringify(part)}`;
      throw new HistoryError('misuse', `--fields ${reason}; valid names: ${names}`);
    }
    specified[role] = rest[0] === '' ? null : rest[0]!;
  }
  return specified;
}

function roleNamed(word: string): FieldRole | undefined {
  const match = Object.entries(roleNames).find(([, names]) => names.includes(word.toLowerCase()));
  return match?.[0] as FieldRole | undefined;
}

/** Matches a plain `fields` line, with or without a comment marker. */
const PLAIN_LINE = /^[\s#;/]*(?:--)?fields[\s:=]+([^{}[\]]*)$/i;
const JSON_LINE = /^\s*\[?\s*\{\s*"fields"\s*:\s*(?:"([^"]*)"|\{([^{}]*)\})\s*\}\s*,?\s*$/;
const EDN_LINE = /^\s*\[?\s*\{\s*:fields\s+"([^"]*)"\s*\}\s*$/;

/** Extracts the `--fields` value from a file's first line; undefined for any other line. */
export function fieldsOptionIn(line: string): string | undefined {
  const match = PLAIN_LINE.exec(line) ?? JSON_LINE.exec(line) ?? EDN_LINE.exec(line);
  return match === null ? undefined : (match[1] ?? match[2]!);
}

/** Formats a value for `--fields`. */
export function formatSpecifiedFields(specified: SpecifiedFields): string {
  const roles = new Set(['call', 'return', 'key', ...Object.keys(roleNames)] as FieldRole[]);
  const given = [...roles].filter((role) => Object.hasOwn(specified, role));
  return given.map((role) => `${roleNames[role][0]}=${specified[role] ?? ''}`).join(',');
}
