/** Writes the commands of members and companions for a script, without the user's values. */
import { basename } from 'node:path';

import { withoutSecrets } from '../../../src/base/runtime/secrets';
import { quotedAfter } from '../../cluster/targets/clusterFile/shellQuoting';
import {
  isStoreVariable,
  withoutNamedVariables,
  type Environment,
} from '../../cluster/targets/processes/programEnvironment';
import type {
  FileTemplate,
  Program,
  RecordedCompanion,
  RecordedTls,
  Template,
} from '../../cluster/transcript';
import { identifier, isReserved, type Variables } from './variables';

const BINARY = '"$BINARY"';
/** The program with which a shell command begins. */
const FIRST_WORD =
  /(?<=^\s*(?:exec )?)(?!(?:exec|cd|set|export|if|for|while|case) )[\w./-]{2,}(?= )/;

/** Returns the store's binary, which the user of a script may replace. */
export function binaryOf({ command, argv }: Program): string {
  return (argv[0] === '-c' && FIRST_WORD.exec(withoutNamedVariables(argv[1]!))?.[0]) || command;
}

/** Returns the directory, the variables and the command, which the script's helpers take. */
export function programWords(program: Program, variables: Variables, isStore = false): string {
  const { command, argv, environment, workingDirectory = '.', template } = program;
  const settings = Object.entries(environment).map(([name, value]) => {
    const written = program.variableTemplates?.find((one) => one.name === name);
    if (written)
      return `${variables.word(`${name}=`)}"$(fill ${templateWords(name, written, variables)})"`;
    const setting = `${name}=${value}`;
    if (withoutSecrets(setting) === setting) return variables.word(setting);
    return `${variables.word(`${name}=`)}"${variables.input(name, value)}"`;
  });
  const texts = argv.map(withoutNamedVariables);
  const isShell = argv[0] === '-c';
  const isInShell = isStore && binaryOf(program) !== command;
  if (isInShell) texts[1] = texts[1]!.replace(FIRST_WORD, '"$0"');
  let assignments = '';
  for (const [, name = ''] of isShell ? texts[1]!.matchAll(/\$\{?(\w+)/g) : []) {
    const value = process.env[name];
    if (value === undefined || name in environment || isReserved(name)) continue;
    const input = variables.input(name, value);
    if (!isStoreVariable(name)) continue;
    // The shell must expand this variable, but the store must not inherit it.
    settings.push(`GIVEN_${name}="${input}"`);
    assignments += `${name}=$GIVEN_${name}; `;
  }
  const start = [variables.word(workingDirectory), ...settings];
  if (template !== undefined) {
    const words = templateWords(commandVariable(template.name), quoted(template), variables);
    const filled = `"$(fill ${words}${isStore ? ' | with_binary' : ''})"`;
    const text = (assignments && variables.word(assignments)) + filled;
    return [...start, '/bin/sh -c', text].join(' ');
  }
  if (isShell) texts[1] = assignments + texts[1]!;
  const [first, ...rest] = variables.words([command, ...texts]);
  const flags = rest.map((word) => (/^'?--/.test(word) ? `\\\n    ${word}` : word));
  const words = isInShell ? [first, ...flags, BINARY] : [isStore ? BINARY : first, ...flags];
  return [...start, ...words].join(' ');
}

export function commandVariable(name: string): string {
  return identifier(name).toUpperCase();
}

export function fileVariable(name: string): string {
  return `FILE_${commandVariable(basename(name))}`;
}

/** The folder of a cluster file may have any name, so the shell must get it as one word. */
function quoted(template: Template): Template {
  const { text, values } = template;
  const here = quotedAfter(text.split('{here}')[0]!, String(values['here']));
  return { ...template, values: { ...values, here } };
}

/** Any part of the text may be secret, so the script reads it from a variable. */
function templateWords(variable: string, { text, values }: Template, variables: Variables): string {
  const used = Object.entries(values).filter(([key]) => text.includes(`{${key}}`));
  const pairs = used.map(([key, value]) => `${key} ${variables.word(String(value))}`);
  return [`"${variables.input(variable, text)}"`, ...pairs].join(' ');
}

export function configureLine(file: FileTemplate, variables: Variables): string {
  const words = templateWords(fileVariable(file.name), file, variables);
  return `configure ${variables.word(file.path)} ${words}`;
}

/** The variables that hold a client's certificate and its key, as PEM. */
export function certificateVariables({ certChain, privateKey }: RecordedTls = {}): Environment {
  if (certChain === undefined || privateKey === undefined) return {};
  return { CLIENT_CERT: String(certChain), CLIENT_KEY: String(privateKey) };
}

/** A script holds no TLS key. It generates its own, or reads the user's from variables. */
export function tlsLines(tls: RecordedTls, variables: Variables): string[] {
  const inputs = Object.entries(certificateVariables(tls)).map(
    ([name, text]) => `"${variables.input(name, text)}"`,
  );
  const paths = Object.entries({ ...tls.paths });
  for (const [name, path] of paths) variables.define(path, `$DIR/.${name}`);
  return [...(paths.length > 0 ? ['make_certificates'] : []), ['use_tls', ...inputs].join(' ')];
}

export function companionLines(companion: RecordedCompanion, variables: Variables): string[] {
  const { name, program, prepare, ready } = companion;
  const word = variables.word(name);
  return [
    ...(prepare ? [`run ${programWords(prepare, variables)} || give_up 'prepare has failed'`] : []),
    `start ${word} ${programWords(program, variables)}`,
    ready
      ? `retry run ${programWords(ready, variables)}`
      : `retry is_listening "$${identifier(name)}_client"`,
  ];
}
