/** Sends the result of a night to the webhook and the metrics file. Nothing here throws. */
import { parseArgs } from 'node:util';

import { escapeChat } from '../../base/helpers/escapes';
import { noteOption, withoutSecrets } from '../../base/runtime/secrets';
import { writeAtomically } from '../../base/runtime/writeAtomically';
import { metricsText, outcomeGauges, postMessage, type NotifyOptions } from '../notify';
import { printWarning } from '../output';
import type { RetryLimits } from '../webhookRetries';

export interface Announcement {
  readonly message: string;
  readonly isOk: boolean;
  readonly seconds: number;
}

/** Nobody waits for a night, so it outlasts a restart of the chat server, of about a minute. */
const retryLimits: RetryLimits = { attemptsMax: 7, secondsMax: 600 };

/** Returns a warning if the file keeps the result of an earlier night. */
function writeMetrics(
  { isOk, seconds }: Announcement,
  { metricsFile, name }: NotifyOptions,
): string | undefined {
  if (metricsFile === undefined) return undefined;
  const gauges = outcomeGauges(isOk, Date.now() / 1_000, seconds);
  try {
    writeAtomically(metricsFile, metricsText({ title: 'nightly', name }, gauges));
    return undefined;
  } catch (error) {
    return `Warning: --metrics-file ${metricsFile} was not written: ${(error as Error).message}`;
  }
}

/** Returns whether the webhook, if there is one, has taken the message. */
export function announce(announcement: Announcement, options: NotifyOptions): Promise<boolean> {
  const warning = writeMetrics(announcement, options);
  if (warning !== undefined) printWarning(warning);
  const lines = [announcement.message, ...(warning === undefined ? [] : [escapeChat(warning)])];
  return postMessage(withoutSecrets(lines.join('\n')), options, retryLimits);
}

/** Returns the message of a night that has no report at all. */
export function messageWithoutReport(name: string | undefined, reason: string): string {
  const subject = `the night${name === undefined ? '' : ` of ${name}`}`;
  return escapeChat(`Did not run: ${subject} has no result.\nReason: ${withoutSecrets(reason)}`);
}

/** Reports a command line that the parser has rejected, as after a variable was left unset. */
export async function announceUsageError(words: readonly string[], reason: string): Promise<void> {
  const text = { type: 'string' } as const;
  const { values } = parseArgs({
    args: [...words],
    strict: false,
    options: { webhook: text, name: text, 'metrics-file': text },
  });
  const valueOf = (flag: string): string | undefined => {
    const value = values[flag];
    // A flag that lacks its value would take the next flag for it.
    return typeof value === 'string' && /^[^-]/.test(value) ? value : undefined;
  };
  const [name, metricsFile] = [valueOf('name'), valueOf('metrics-file')];
  const webhook = valueOf('webhook') ?? process.env['WEBHOOK'];
  if (webhook) noteOption('--webhook', webhook);
  await announce(
    { message: messageWithoutReport(name, reason), isOk: false, seconds: 0 },
    { ...(name && { name }), ...(metricsFile && { metricsFile }), ...(webhook && { webhook }) },
  );
}
