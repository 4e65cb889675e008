/** Generates docs/reference/cli.md: an index of the commands, and what their help leaves out. */
import type { Command } from 'commander';
import { exitCodes } from '../../base/runtime/command/exitCodes';
import { codeList, page, table } from '../../testing/reference/markdown';
import { commands } from '../commands/registry';
import { buildProgram } from '../program';

const INTRODUCTION =
  '`crucible COMMAND --help` shows the common flags and a few examples, and `--help-all` shows ' +
  'every flag with its default. ' +
  'A time is a number in the unit that the flag names, or a duration such as `90s` or `1h30m`. ' +
  'A size is written like `512MiB` or `8GiB`; `GB` and `G` also mean GiB.';

const exitCodeMeanings: Readonly<Record<keyof typeof exitCodes, string>> = {
  ok: 'Every check that ran passed.',
  violated: 'A check failed.',
  undecided: 'No check failed, but one was inconclusive, or nothing was checked.',
  removed: '`serve`: the member was removed from its cluster and must not be restarted.',
  usage: 'Bad usage or unusable input.',
  internal: 'A bug in raft-crucible. Please report it with the command and its output.',
  interrupted: 'Interrupted before any check failed. The partial run is still reported.',
  brokenPipe: 'The output pipe was closed, as by `head`.',
};

/** The variables that the commands read, separated by spaces, and their effects. */
const environmentVariables: Readonly<Record<string, string>> = {
  'ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY ETCDCTL_USER ETCDCTL_PASSWORD':
    'Defaults of the flags of those names, [for a live cluster](../operate/live-cluster.md).',
  ETCDCTL_ENDPOINTS: 'Default of the endpoints of `advise`. No other command takes its cluster.',
  WEBHOOK: 'Default of `--webhook`, for `nightly` only.',
  CRUCIBLE_REDIS: 'Default of `--redis`.',
  CRUCIBLE_LOG_MIB: 'Size limit for the log of each process that a run starts. Default 32.',
  CRUCIBLE_PLAN_SCALE: 'Multiplies the limits on the size of a plan. Default 1.',
  'CRUCIBLE_CACHE XDG_CACHE_HOME':
    'The first names the folder for [cached records](../ci/record.md#the-cache), or turns ' +
    'the cache off if it is empty. Default: `raft-crucible` in the second, or in `~/.cache`.',
  NO_COLOR: 'Turns colours off.',
  DOCKER_HOST: 'The Docker Engine for containers.',
  'GITHUB_SERVER_URL GITHUB_REPOSITORY GITHUB_RUN_ID CI_JOB_URL': 'Default of `--report-url`.',
  'AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_SESSION_TOKEN': 'Keys for `--results s3://...`.',
  'AWS_REGION AWS_DEFAULT_REGION AWS_ENDPOINT_URL_S3 AWS_ENDPOINT_URL': 'Where that bucket is.',
  JOB_COMPLETION_INDEX: 'Gives each worker of a Kubernetes Indexed Job its own seeds.',
};

const ON_FINISH =
  'The command of `--on-finish` receives `CRUCIBLE_VERDICT` (`ok`, `fail` or `unknown`), ' +
  '`CRUCIBLE_HEADLINE`, `CRUCIBLE_DIAGNOSIS` (the most severe finding), `CRUCIBLE_TARGET`, ' +
  "the run's `CRUCIBLE_TITLE` and `CRUCIBLE_DIRECTORY`, `CRUCIBLE_NAME` (`--name`) and " +
  '`CRUCIBLE_URL` (`--report-url`).';

/** Returns the command's name as typed after `crucible`: `fleet start`. */
function nameOf(command: Command): string {
  const parent = command.parent!;
  return parent.parent === null ? command.name() : `${parent.name()} ${command.name()}`;
}

/** Returns the commands that do something, with a group such as `fleet` replaced by its members. */
export function leafCommands(name: string): readonly Command[] {
  const command = buildProgram([name]).commands.find((one) => one.name() === name)!;
  return command.commands.length === 0 ? [command] : command.commands;
}

export function referencePage(): string {
  const names = commands.flatMap(({ name }) => leafCommands(name)).map(nameOf);
  const codes = Object.entries(exitCodeMeanings).map(([name, meaning]) => [
    String(exitCodes[name as keyof typeof exitCodes]),
    meaning,
  ]);
  const variables = Object.entries(environmentVariables).map(([names, effect]) => [
    codeList(names.split(' ')),
    effect,
  ]);
  return page('Command line', 'src/cli/help', [
    `\`crucible --help\` describes the commands: ${codeList(names)}.`,
    INTRODUCTION,
    '## Exit codes',
    table(['Code', 'Meaning'], codes),
    '`validate`, `advise` and `rehearse` explain in their `--help` what counts as a failure. ' +
      '`report` exits with the result of a run only with `--exit-code`.',
    '## Environment variables',
    table(['Variable', 'Effect'], variables),
    ON_FINISH,
  ]);
}
