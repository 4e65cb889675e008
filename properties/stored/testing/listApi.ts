/**
 * Prints the public API of the built package: exports with their members, commands and flags. Each
 * version's `api.json` is this script's output:
 *
 *   npm run build && node -r esbuild-register properties/stored/testing/listApi.ts > api.json
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import ts from 'typescript';
import type { Api, ApiCommand, ApiExport } from './api';

const ROOT = join(__dirname, '../../..');

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly bin: Readonly<Record<string, string>>;
  readonly exports: Readonly<Record<string, string | { readonly types: string }>>;
}

/** Returns the exports of each declaration file. */
function exportsOf(files: readonly string[]): readonly (readonly ApiExport[])[] {
  const program = ts.createProgram(files, {
    module: ts.ModuleKind.Node16,
    moduleResolution: ts.ModuleResolutionKind.Node16,
    target: ts.ScriptTarget.ES2022,
    strict: true,
    types: ['node'],
  });
  const checker = program.getTypeChecker();
  return files.map((file) => {
    const module = checker.getSymbolAtLocation(program.getSourceFile(file)!)!;
    const names = checker.getExportsOfModule(module).map((symbol) => describe(checker, symbol));
    return names.sort((a, b) => (a.name < b.name ? -1 : 1));
  });
}

function describe(checker: ts.TypeChecker, symbol: ts.Symbol): ApiExport {
  const { name } = symbol;
  const target = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
  const declared = checker.getDeclaredTypeOfSymbol(target);
  if (target.flags & ts.SymbolFlags.Class) {
    return { name, kind: 'class', members: membersOf(checker, declared) };
  }
  if (target.flags & ts.SymbolFlags.Value) {
    const type = checker.getTypeOfSymbol(target);
    const isFunction = type.getCallSignatures().length > 0;
    if (isFunction) return { name, kind: 'function', signature: textOf(checker, type) };
    return { name, kind: 'const', members: membersOf(checker, type) };
  }
  if (target.flags & ts.SymbolFlags.Interface) {
    return { name, kind: 'interface', members: membersOf(checker, declared) };
  }
  return { name, kind: 'type', signature: textOf(checker, declared) };
}

function membersOf(checker: ts.TypeChecker, type: ts.Type): Readonly<Record<string, string>> {
  const publicProperties = checker.getPropertiesOfType(type).filter((property) => {
    const [declaration] = property.declarations ?? [];
    const modifiers = declaration === undefined ? 0 : ts.getCombinedModifierFlags(declaration);
    return !property.name.startsWith('__') && !(modifiers & ts.ModifierFlags.Private);
  });
  return Object.fromEntries(
    publicProperties.map((property) => {
      const optional = property.flags & ts.SymbolFlags.Optional ? '?' : '';
      return [property.name + optional, textOf(checker, checker.getTypeOfSymbol(property))];
    }),
  );
}

function textOf(checker: ts.TypeChecker, type: ts.Type): string {
  const flags = ts.TypeFormatFlags.NoTruncation | ts.TypeFormatFlags.InTypeAlias;
  return checker.typeToString(type, undefined, flags).replace(/import\("[^"]*"\)\./g, '');
}

/** Describes a command, including hidden options, which must still be accepted. */
function commandOf(command: Command): ApiCommand {
  const options = new Set([...command.options, ...command.createHelp().visibleOptions(command)]);
  return {
    arguments: command.registeredArguments.map((argument) => argument.name()),
    options: [...options].map((option) => ({
      flags: option.flags,
      long: option.long ?? option.flags,
      ...(option.argChoices && { choices: option.argChoices.join(', ') }),
    })),
    ...listsOf(command),
  };
}

/** Returns the model and scenario names that the full help lists below the options. */
function listsOf(command: Command): Pick<ApiCommand, 'models' | 'scenarios'> {
  let help = '';
  command.setOptionValue('helpAll', true);
  command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
  const names = (title: string): readonly string[] | undefined => {
    const block = new RegExp(`^${title}:\\n((?: .*\\n)+)`, 'm').exec(help)?.[1];
    return block === undefined
      ? undefined
      : [...block.matchAll(/^ {2}(\S+)/gm)].map(([, name]) => name!);
  };
  const [models, scenarios] = [names('Models'), names('Long tests')];
  return { ...(models && { models }), ...(scenarios && { scenarios }) };
}

function listApi(): Api {
  const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as Manifest;
  // oxlint-disable-next-line typescript/no-require-imports -- what was built, as people get it
  const { buildProgram } = require(join(ROOT, 'dist/src/cli/program.js')) as {
    readonly buildProgram: (words: readonly string[]) => Command;
  };
  // The program adds flags to each command, but loads only the one that is named.
  const commands = buildProgram([]).commands.map(
    (stub, i) => buildProgram([stub.name()]).commands[i]!,
  );
  const entries = Object.entries(manifest.exports).flatMap(([entry, target]) =>
    typeof target === 'string' ? [] : [{ entry, types: join(ROOT, target.types) }],
  );
  const exported = exportsOf(entries.map(({ types }) => types));
  return {
    package: manifest.name,
    version: manifest.version,
    subpaths: Object.keys(manifest.exports),
    bin: Object.keys(manifest.bin),
    exports: Object.fromEntries(entries.map(({ entry }, i) => [entry, exported[i]!])),
    cli: {
      commands: Object.fromEntries(commands.map((one) => [one.name(), commandOf(one)])),
    },
  };
}

process.stdout.write(`${JSON.stringify(listApi(), undefined, 2)}\n`);
