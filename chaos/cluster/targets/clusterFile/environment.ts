/**
 * Expands the placeholders in the `environment` of a cluster file.
 *
 * A value may be a password or a log format with braces of its own, so unlike in a command, an
 * unknown name stays as it is.
 */
import { noteSecret } from '../../../../src/base/runtime/secrets';
import type { Program } from '../../transcript';
import type { Environment } from '../processes/programEnvironment';
import { expandTemplate, PLACEHOLDER, type Variables } from './template';

/** Such a name can only be meant as a placeholder, so it is an error if it is unknown. */
const ADDRESS_NAME = /^(?:m\d+|ports|advertisedPorts)\./;
/** What surrounds the possible secrets of a value. Reports need these parts of an address. */
const PUBLIC_PART =
  /[^\w{]*(?:\{[A-Za-z][\w.-]*\}|\w+:\/\/|127\.0\.0\.1|localhost|0\.0\.0\.0)[^\w{]*/;

/** @throws TemplateError if a value names a member or a port that does not exist. */
export function expandEnvironment(
  written: Environment,
  values: Variables,
): Pick<Program, 'environment' | 'variableTemplates'> {
  const expand = (match: string, _dollar: string, name: string): string =>
    Object.hasOwn(values, name) || ADDRESS_NAME.test(name) ? expandTemplate(match, values) : match;
  const entries = Object.entries(written);
  const environment = Object.fromEntries(
    entries.map(([name, text]) => [name, text.replaceAll(PLACEHOLDER, expand)]),
  );
  const expanded = entries.filter(([name, text]) => environment[name] !== text);
  // Masking works by value, and the store sees another one than the file has.
  for (const [name, text] of expanded)
    for (const value of text.split(PUBLIC_PART)) noteSecret({ name, value });
  return {
    environment,
    variableTemplates: expanded.map(([name, text]) => ({ name, text, values })),
  };
}
