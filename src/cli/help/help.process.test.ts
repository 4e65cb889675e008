/** The help of every command is grouped, fits 80 columns, and matches the reference page. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command } from 'commander';
import { expectGeneratedPage } from '../../testing/generatedPage';
import { commands } from '../commands/registry';
import { buildProgram } from '../program';
import { parsed } from '../testing/parseWords';
import { leafCommands, referencePage } from '../testing/referencePage';
import { describeOption } from './layout';
import { groupOptions } from './optionGroups';

const ROOT = join(__dirname, '../../..');

function helpOf(command: Command, isFull = true): string {
  let help = '';
  command.setOptionValue('helpAll', isFull);
  command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
  return help;
}

const headingsOf = (help: string): readonly string[] => help.match(/^\w[\w -]+(?=:$)/gm)!;

const everyCommand = commands.flatMap(({ name }) => leafCommands(name));
const withParents = [
  ...new Set([buildProgram([]), ...everyCommand.flatMap((one) => [one, one.parent!])]),
];
const helps = withParents.map((command) => helpOf(command));
const briefHelps = withParents.map((command) => helpOf(command, false));
const flagsIn = (help: string): readonly string[] => help.match(/(?<=^ {2}(?:-\w, )?)--[\w-]+/gm)!;

describe('the help', () => {
  it('fits 80 columns', () => {
    const lines = [...helps, ...briefHelps].flatMap((help) => help.split('\n'));
    expect(lines.filter(({ length }) => length > 80)).toEqual([]);
  });

  it('has at most 50 lines and a dozen flags, besides the two that ask for help', () => {
    const isLong = (help: string): boolean =>
      help.trimEnd().split('\n').length > 50 || flagsIn(help).length > 14;
    expect(briefHelps.filter(isLong)).toEqual([]);
  });

  it('lists the other flags with --help-all, but no synonyms', () => {
    const flagsWith = (flag: string): readonly string[] => {
      const argv = ['dist/src/cli/main.js', 'verify', flag];
      return flagsIn(execFileSync(process.execPath, argv, { cwd: ROOT, encoding: 'utf8' }));
    };
    const [brief, full] = [flagsWith('--help'), flagsWith('--help-all')];
    expect(brief).toEqual(expect.arrayContaining(['--only', '--baseline', '--help-all']));
    expect(full).toEqual(expect.arrayContaining([...brief, '--cases', '--webhook']));
    expect(full.filter((flag) => /^--(?:step|workload|situation)$/.test(flag))).toEqual([]);
  });

  it('says where to start, and lists the commands for developers last', () => {
    const help = helpOf(buildProgram([]));
    expect(help).toContain('Start with "crucible verify --quick"');
    const headings = headingsOf(help);
    expect([headings[1], headings.at(-2)]).toEqual(['Test a store', 'Develop raft-crucible']);
  });

  it('groups the flags of every command that has more than 12', () => {
    const large = everyCommand.filter(({ options }) => options.length > 12);
    expect(large.flatMap((one) => (/^Options:/m.test(helpOf(one)) ? [one.name()] : []))).toEqual(
      [],
    );
    for (const name of ['verify', 'chaos']) {
      expect(helpOf(leafCommands(name)[0]!)).toMatch(/\n\nCommon options:\n {2}--target /);
    }
  });

  it('rejects a flag that belongs to no group', () => {
    expect(() => groupOptions(new Command().option('--new'), {})).toThrow('--new has no group');
  });

  it('shows sizes with a unit', () => {
    expect(helps.join('')).toContain('(default: 8GiB)');
    expect(helps.join('')).not.toMatch(/default: \d{6}/);
  });

  it('has no default that depends on the machine', () => {
    const options = everyCommand.flatMap((one) => one.options.map(describeOption)).join('\n');
    expect(options).not.toContain(ROOT);
    expect(options).not.toMatch(/threads.*\(default: \d+\)$/m);
  });

  it('has only examples that parse', async () => {
    const text = helps.join('').replaceAll(/\\\n +/g, '');
    const lines = new Set(text.match(/(?<=^ {2}crucible ).*/gm));
    expect(lines.size).toBeGreaterThan(30);
    // The example's known.yaml does not exist here, and the parser opens it.
    for (const line of lines) await parsed(line.replace(' --known known.yaml', ''));
  });

  it('loads no command at the top level, so that it stays fast', () => {
    const script =
      "require('./dist/src/cli/program').buildProgram(['--help']);" +
      'Object.keys(require.cache).join()';
    const loaded = execFileSync(process.execPath, ['-p', script], { cwd: ROOT, encoding: 'utf8' });
    expect(loaded).not.toMatch(/dist\/(?:chaos|models|reports)\//);
  });
});

describe('docs/reference/cli.md', () => {
  const page = referencePage();

  it('is current', () => expectGeneratedPage('docs/reference/cli.md', page));

  it('names every environment variable that src/cli reads or sets', () => {
    const directory = join(ROOT, 'src/cli');
    const source = readdirSync(directory, { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts') && !/test|property/.test(file))
      .map((file) => readFileSync(join(directory, file), 'utf8'))
      .join('');
    const names = source.match(/(?<=env\['|env: ')\w+|\b(?:CRUCIBLE|GITHUB|CI)_[A-Z_]+/g)!;
    expect(names.filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
  });
});
