/** Every `crucible` command in the manual's code blocks must be accepted by the real parser. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import { codeBlocks } from '../testing/codeBlocks';
import { manualPages, readPage } from '../testing/manual';
import { commands } from './commands/registry';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-manual-'));
const EMPTY_FILE = join(DIRECTORY, 'known.yaml');
beforeAll(() => writeFileSync(EMPTY_FILE, ''));
afterAll(() => rmSync(DIRECTORY, { recursive: true }));

const examples = manualPages
  .flatMap((path) => ['sh', 'yaml'].flatMap((language) => codeBlocks(readPage(path), language)))
  .flatMap((block) => [...block.matchAll(/npx crucible ([a-z][^#&\n]*)/g)])
  .map(([, line]) => line!.trim());

/** Makes a command and its subcommands parse their arguments without running. */
function withoutActions(command: Command): Command {
  for (const subcommand of command.commands) withoutActions(subcommand);
  if (command.commands.length === 0) command.action(() => undefined);
  return command.exitOverride().configureOutput({ writeErr: () => undefined });
}

async function parse(line: string): Promise<void> {
  const [name, ...words] = line
    .replace('"$WEBHOOK"', 'https://chat.example.com/hook')
    .match(/(?:"[^"]*"|\S)+/g)!
    .map((word) => word.replaceAll('"', ''))
    .map((word) => (['known.yaml', 'change.diff'].includes(word) ? EMPTY_FILE : word));
  const command = commands.find((entry) => entry.name === name)!.load();
  await withoutActions(command).parseAsync(words, { from: 'user' });
}

it.each(examples)('the parser accepts the documented command: crucible %s', async (line) => {
  await expect(parse(line)).resolves.toBeUndefined();
});

it('the parser rejects an example with a misspelled flag', async () => {
  await expect(parse('verify --minute 5')).rejects.toThrow('unknown option');
});
