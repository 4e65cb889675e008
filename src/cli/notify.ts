/**
 * Sends the result of a run to a shell command, a chat webhook and a Prometheus file.
 *
 * Errors here go to standard error and change neither the result nor the exit code, so that a chat
 * outage does not fail a nightly job.
 */

import { InvalidArgumentError } from 'commander';
import {
  chatMessageOf,
  diagnose,
  reportTitle,
  redactCause,
  reportHeadline,
  overallVerdict,
  type RunReport,
} from '../../reports';
import { writeAtomically } from '../base/runtime/writeAtomically';
import { runProgram } from '../base/runtime/runProgram';
import { postToWebhook } from './webhook';
import type { RetryLimits } from './webhookRetries';
import type { Flags, OptionsOf } from './flags';
import { printWarning } from './output';
import { type CheckState, stateOf, faultCountOf } from '../../reports/result/runReport';

export const chatFlags = {
  '--webhook <url>': { help: 'post the result to a Slack-compatible webhook', parse: parseHttpUrl },
  '--report-url <url>': {
    help: 'URL of the report, to include in notifications (default: the CI job)',
    parse: parseHttpUrl,
  },
} satisfies Flags;

export const nameFlag = {
  '--name <name>': {
    help: 'name of the cluster in reports, messages and metrics',
    parse: parseName,
  },
} satisfies Flags;

export const notifyFlags = {
  ...chatFlags,
  ...nameFlag,
  '--metrics-file <file>': {
    help: 'write Prometheus metrics to this *.prom file',
    parse: parseMetricsFile,
  },
} satisfies Flags;

export type NotifyOptions = OptionsOf<typeof notifyFlags> & { readonly onFinish?: string };

function parseName(text: string): string {
  if (/^[\w.-]{1,63}$/.test(text)) return text;
  throw new InvalidArgumentError(
    'It must be 1 to 63 letters, digits, dots, dashes or underscores.',
  );
}

function parseHttpUrl(text: string): string {
  if (/^https?:/i.test(text) && URL.canParse(text)) return text;
  throw new InvalidArgumentError('It must be a URL such as https://hooks.example.com/x.');
}

/** A name without `.prom` only warns: another program may read it. */
function parseMetricsFile(file: string): string {
  const warning = "Prometheus' textfile collector only reads *.prom files";
  if (!file.endsWith('.prom')) printWarning(`--metrics-file ${file}: ${warning}`);
  return file;
}

/** A result as a chat message and as Prometheus metrics. */
export interface Notification {
  /** The chat message; if undefined, none is sent. */
  readonly message?: string | undefined;
  readonly metrics?: string | undefined;
}

export interface Gauge {
  /** The metric name without the `crucible_run_` prefix. */
  readonly name: string;
  readonly help: string;
  /** Each sample's extra labels, as in `,verdict="ok"`, and its value. */
  readonly samples: readonly (readonly [string, number])[];
}

const COMMAND_LIMIT_MS = 60_000;

const states: readonly CheckState[] = ['ok', 'fail', 'unknown', 'skipped', 'known'];

function targetOf({ target }: RunReport): string {
  return [target.name, target.version].filter(Boolean).join(' ');
}

/** Returns the public URL of the report; undefined if it exists only on this machine. */
export function reportUrlOf(
  { reportUrl }: { readonly reportUrl?: string | undefined },
  environment: NodeJS.ProcessEnv = process.env,
): string | undefined {
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository } = environment;
  const { GITHUB_RUN_ID: run, CI_JOB_URL: job } = environment;
  const isGithub = Boolean(server && repository && run);
  const page = isGithub ? `${server}/${repository}/actions/runs/${run}` : job;
  return reportUrl ?? (page === '' ? undefined : page);
}

/** Quotes a label value for the Prometheus text format. */
function quoteLabel(text: string): string {
  const escaped = text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
  return `"${escaped}"`;
}

export function metricsText(
  labels: Readonly<Record<string, string | undefined>>,
  gauges: readonly Gauge[],
): string {
  const common = Object.entries(labels)
    .flatMap(([label, value]) => (value === undefined ? [] : [`${label}=${quoteLabel(value)}`]))
    .join(',');
  const lines = gauges.flatMap(({ name, help, samples }) => [
    `# HELP crucible_run_${name} ${help}`,
    `# TYPE crucible_run_${name} gauge`,
    ...samples.map(([more, value]) => `crucible_run_${name}{${common}${more}} ${value}`),
  ]);
  return [...lines, ''].join('\n');
}

function gaugeOf(name: string, help: string, value: number): Gauge {
  return { name, help, samples: [['', value]] };
}

/** Returns the gauges that every command writes. `endedAt` is in seconds since the epoch. */
export function outcomeGauges(isOk: boolean, endedAt: number, seconds: number): readonly Gauge[] {
  return [
    gaugeOf('ok', '1 if all checks passed.', Number(isOk)),
    gaugeOf('end_timestamp_seconds', 'When the run ended.', Math.round(endedAt)),
    gaugeOf('duration_seconds', 'How long the run took.', Math.round(seconds)),
  ];
}

export function metricsOf(report: RunReport, gauges: readonly Gauge[] = []): string {
  const { properties, title, startedAt, seconds, histories } = report;
  const { clusterName, clusterId } = report.target;
  const labels = { title, target: targetOf(report), name: clusterName, cluster_id: clusterId };
  const count = (state: CheckState): number =>
    properties.filter((result) => stateOf(result) === state).length;
  const counts = states.map((state) => [`,verdict="${state}"`, count(state)] as const);
  const operations = histories.reduce((sum, { history }) => sum + history.operations.length, 0);
  const endedAt = Date.parse(startedAt) / 1_000 + seconds;
  return metricsText(labels, [
    ...outcomeGauges(overallVerdict(properties) === 'ok', endedAt, seconds),
    { name: 'properties', help: 'Number of checks by verdict.', samples: counts },
    gaugeOf('operations', 'Operations of all clients.', operations),
    gaugeOf('faults', 'Faults that were injected.', faultCountOf(report)),
    ...gauges,
  ]);
}

async function runCommand(
  command: string,
  report: RunReport,
  directory: string,
  url = '',
): Promise<void> {
  const env = {
    ...process.env,
    CRUCIBLE_VERDICT: overallVerdict(report.properties),
    CRUCIBLE_HEADLINE: reportHeadline(report),
    CRUCIBLE_DIAGNOSIS: reportTitle(report, diagnose(report).map(redactCause)),
    CRUCIBLE_TARGET: targetOf(report),
    CRUCIBLE_NAME: report.target.clusterName ?? '',
    CRUCIBLE_TITLE: report.title,
    CRUCIBLE_DIRECTORY: directory,
    CRUCIBLE_URL: url,
  };
  // Standard output is reserved for the result, which may be JSON.
  const options = { shell: true, env, outputTo: 2, limitMs: COMMAND_LIMIT_MS };
  const { exit, error } = await runProgram(command, [], { ...options, killSignal: 'SIGKILL' });
  if (exit !== 0) throw error ?? new Error(`exited with ${exit}`);
}

export async function warnOnError(label: string, work: () => Promise<void> | void): Promise<void> {
  try {
    await work();
  } catch (error) {
    process.stderr.write(`${label}: ${(error as Error).message}\n`);
  }
}

/** Posts a message, with the link to the report as its last line. Returns false if it is lost. */
export async function postMessage(
  message: string,
  options: NotifyOptions,
  limits?: RetryLimits,
): Promise<boolean> {
  const { webhook } = options;
  if (webhook === undefined) return true;
  const text = [message, reportUrlOf(options)].filter(Boolean).join('\n');
  let isDelivered = false;
  await warnOnError('--webhook', async () => {
    await postToWebhook(webhook, text, process.env, limits);
    isDelivered = true;
  });
  return isDelivered;
}

export async function notify(
  { message, metrics }: Notification,
  options: NotifyOptions,
): Promise<void> {
  const { metricsFile } = options;
  if (metricsFile !== undefined && metrics !== undefined) {
    await warnOnError(`--metrics-file ${metricsFile}`, () => writeAtomically(metricsFile, metrics));
  }
  if (message !== undefined) await postMessage(message, options);
}

export async function notifyRunFinished(
  report: RunReport,
  directory: string,
  options: NotifyOptions,
): Promise<void> {
  const { onFinish } = options;
  await notify({ message: chatMessageOf(report), metrics: metricsOf(report) }, options);
  if (onFinish === undefined) return;
  const url = reportUrlOf(options);
  await warnOnError('--on-finish', () => runCommand(onFinish, report, directory, url));
}
