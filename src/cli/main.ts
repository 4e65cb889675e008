#!/usr/bin/env node
/** The `crucible` command: runs the program, and turns its errors into messages and exit codes. */
import { CommanderError } from 'commander';
import { describeInternalError, isInternalError } from '../base/helpers/internalError';
import { columnsOf } from '../base/helpers/wrap';
import { exitCodes } from '../base/runtime/command/exitCodes';
import { watchOutput } from '../base/runtime/command/brokenPipe';
import { stopSignals } from '../base/runtime/command/interrupt';
import { withoutSecrets } from '../base/runtime/secrets';
import type * as Announce from './nightly/announce';
import { buildProgram } from './program';
import { noteSecretOptions } from './secretOptions';
import type * as ErrorText from './usage/errorText';

/**
 * The errors that mean bad usage or an unusable store, in every command. They are compared by name,
 * because their modules load only on demand, and `mutants` has its own copy of each class.
 */
const usageErrors = ['UsageError', 'TargetError', 'ConfigError', 'SavedSnapshotError'];

function reportUnexpected(error: unknown): void {
  if (isInternalError(error)) process.stderr.write(`error: ${describeInternalError(error)}\n`);
  process.stderr.write(`${error instanceof Error ? error.stack : String(error)}\n`);
  process.exitCode = exitCodes.internal;
}

/** Errors, warnings and progress come from everywhere, and a CI job publishes them. */
function maskStandardError(): void {
  const write = process.stderr.write.bind(process.stderr);
  process.stderr.write = (text: string | Uint8Array, ...rest: never[]) =>
    write(typeof text === 'string' ? withoutSecrets(text) : text, ...rest);
}

/** Nobody reads the error of a scheduled job, so its webhook gets it too. */
async function announceRejectedNight(words: readonly string[], text: string): Promise<void> {
  // oxlint-disable-next-line typescript/no-require-imports -- members start faster without it
  const { announceUsageError } = require('./nightly/announce') as typeof Announce;
  await announceUsageError(words, text);
}

async function main(words: readonly string[]): Promise<void> {
  noteSecretOptions(words);
  maskStandardError();
  let isUnstartedNight = words[0] === 'nightly';
  // A signal that has a listener waits until the command is loaded, and can report it.
  if (isUnstartedNight) for (const name of stopSignals) process.once(name, () => undefined);
  const program = buildProgram(words).hook('preAction', () => void (isUnstartedNight = false));
  if (words.length === 0) {
    program.outputHelp();
    return;
  }
  try {
    await program.parseAsync(words, { from: 'user' });
  } catch (error) {
    if (error instanceof CommanderError && /^commander\.(?:help|version)/.test(error.code)) {
      process.exitCode = error.exitCode === 0 ? exitCodes.ok : exitCodes.usage;
    } else if (error instanceof CommanderError || usageErrors.includes((error as Error)?.name)) {
      // oxlint-disable-next-line typescript/no-require-imports -- members start faster without it
      const { usageErrorText } = require('./usage/errorText') as typeof ErrorText;
      process.stderr.write(
        usageErrorText(error as Error, program, words, columnsOf(process.stderr)),
      );
      process.exitCode = exitCodes.usage;
      if (isUnstartedNight) await announceRejectedNight(words, (error as Error).message);
    } else {
      reportUnexpected(error);
    }
  }
}

watchOutput();
void main(process.argv.slice(2));
