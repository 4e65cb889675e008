/**
 * Sends the result of a run to a shell command, a chat webhook and a Prometheus file.
 *
 * Errors here go to standard error and change neither the result nor the exit code, so that a chat
 * outage does not fail a nightly job.
 */

import {
  chatMessageOf,
  diagnose,
  reportTitle,
  redactCause,
  reportHeadline,
  overallVerdict,
  type RunReport,
  type Verdict,
} from '../../reports';
import { writeAtomically } from '../../reports/writeAtomically';
import { runProgram } from '../runtime/runProgram';
import { postToWebhook } from './webhook';

export interface NotifyOptions {
  /** The cluster's name in all notifications. */
  readonly name?: string | undefined;
  /** A shell command, which receives the result in environment variables. */
  readonly onFinish?: string | undefined;
  /** A URL that accepts `{ "text": ... }`, as Slack and Mattermost webhooks do. */
  readonly webhook?: string | undefined;
  /** The public URL of the report. Default: the page of the CI job, if there is one. */
  readonly reportUrl?: string | undefined;
  /** A file for the textfile collector of Prometheus' node exporter. */
  readonly metricsFile?: string | undefined;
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

const verdicts: readonly Verdict[] = ['ok', 'fail', 'unknown', 'skipped'];

function targetOf({ target }: RunReport): string {
  return [target.name, target.version].filter(Boolean).join(' ');
}

/** Returns the public URL of the report; undefined if it exists only on this machine. */
export function reportUrlOf(
  { reportUrl }: NotifyOptions,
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

export function metricsOf(report: RunReport, gauges: readonly Gauge[] = []): string {
  const { properties, title, startedAt, seconds, faults, histories } = report;
  const { clusterName, clusterId } = report.target;
  const labels = Object.entries({
    title,
    target: targetOf(report),
    name: clusterName,
    cluster_id: clusterId,
  })
    .flatMap(([label, value]) => (value === undefined ? [] : [`${label}=${quoteLabel(value)}`]))
    .join(',');
  const metric = (name: string, help: string, samples: Gauge['samples']) => [
    `# HELP crucible_run_${name} ${help}`,
    `# TYPE crucible_run_${name} gauge`,
    ...samples.map(([more, value]) => `crucible_run_${name}{${labels}${more}} ${value}`),
  ];
  const count = (verdict: Verdict): number =>
    properties.filter((result) => result.verdict === verdict && result.known === undefined).length;
  const knownFailures = properties.filter((result) => result.known !== undefined).length;
  const overall = overallVerdict(properties);
  const operations = histories.reduce((sum, { history }) => sum + history.operations.length, 0);
  const endedAt = Date.parse(startedAt) / 1_000 + seconds;
  return [
    ...metric('ok', '1 if all checks passed.', [['', overall === 'ok' ? 1 : 0]]),
    ...metric('properties', 'Number of checks by verdict.', [
      ...verdicts.map((verdict) => [`,verdict="${verdict}"`, count(verdict)] as const),
      [',verdict="known"', knownFailures],
    ]),
    ...metric('end_timestamp_seconds', 'When the run ended.', [['', Math.round(endedAt)]]),
    ...metric('duration_seconds', 'How long the run took.', [['', Math.round(seconds)]]),
    ...metric('operations', 'Operations of all clients.', [['', operations]]),
    ...metric('faults', 'Faults that were injected.', [
      ['', faults.reduce((sum, { count: injected }) => sum + injected, 0)],
    ]),
    ...gauges.flatMap(({ name, help, samples }) => metric(name, help, samples)),
    '',
  ].join('\n');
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

/** Writes the metrics and posts the message, with the link to the report as its last line. */
export async function notify(
  { message, metrics }: Notification,
  options: NotifyOptions,
): Promise<void> {
  const { webhook, metricsFile } = options;
  if (metricsFile !== undefined && metrics !== undefined) {
    await warnOnError(`--metrics-file ${metricsFile}`, () => writeAtomically(metricsFile, metrics));
  }
  if (webhook !== undefined && message !== undefined) {
    const text = [message, reportUrlOf(options)].filter(Boolean).join('\n');
    await warnOnError('--webhook', () => postToWebhook(webhook, text));
  }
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
