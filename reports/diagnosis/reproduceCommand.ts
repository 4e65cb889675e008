/** The command that reproduces a finding. */
import { commandLineOf, withOptions, type CliInvocation } from '../invocation';
import { splitCheckName, placeOf, checkNameOf } from '../checkNames';
import type { PropertyResult } from '../runReport';
import type { DiagnosisInput } from './failures';
import { narrowedText } from '../legacy/labels';

/** Minimum `--situation-seconds` in a suggested command; enough for all but the longest tests. */
const SITUATION_SECONDS_MIN = 90;

/** Returns the options that make `verify` run only the test in which the check failed. */
function verifyOptions(part: string, property: PropertyResult): Readonly<Record<string, string>> {
  if (['api', 'requests', 'simulation', 'explore'].includes(part)) return { '--only': part };
  if (part !== 'situations') {
    // Include the request tests: the compaction workload avoids requests that they find unsafe.
    const parts = part === 'compaction' ? 'requests,workloads' : 'workloads';
    return { '--only': parts, '--workload': part };
  }
  const seconds = Math.max(SITUATION_SECONDS_MIN, Math.ceil(2 * (property.evidence.seconds ?? 0)));
  const { rule } = splitCheckName(checkNameOf(property));
  return { '--only': part, '--situation': rule, '--situation-seconds': String(seconds) };
}

const selectingFlags = ['--only', '--workload', '--situation', '--situation-seconds'];

/** The flags of `verify` that also describe the store for `chaos`. */
const storeFlags = ['--target', '--runtime', '--etcd-flags', '--tls', '--env', '--entrypoint'];

/** The flags that say how clients reach the store. */
const accessFlags = ['--cacert', '--cert', '--key', '--server-name', '--user', '--rate'];

/** Returns the command that runs a scenario on the same store, keeping only these other flags. */
function scenarioCommand({ options }: CliInvocation, name: string, flags: readonly string[]) {
  const kept = [...storeFlags, '--profile', ...flags];
  return {
    name: 'chaos',
    operands: [name],
    options: options.filter(({ flag }) => kept.includes(flag)),
  };
}

export function planCommand(
  invocation: CliInvocation,
  planFile: string,
  flags: readonly string[],
): string {
  return commandLineOf(
    withOptions(scenarioCommand(invocation, 'explore', flags), { '--plan': planFile }),
  );
}

function narrowTo(
  invocation: CliInvocation,
  part: string,
  property: PropertyResult,
): CliInvocation {
  const { name, operands } = invocation;
  if (name === 'verify') {
    if (invocation.options.some(({ flag }) => flag === '--quick' || flag === '--step'))
      return withOptions(invocation, { '--step': part });
    const clearedFlags = Object.fromEntries(selectingFlags.map((flag) => [flag, undefined]));
    return withOptions(withOptions(invocation, clearedFlags), verifyOptions(part, property));
  }
  // Find the test's scenario by prefix: the test `memory-lag` belongs to the scenario `memory`.
  const scenario = operands.find((name) => `${part}-`.startsWith(`${name}-`));
  return name === 'chaos' && scenario ? { ...invocation, operands: [scenario] } : invocation;
}

/** Returns the run's command line, narrowed to the test in which the check failed. */
export function reproduceCommand(
  property: PropertyResult,
  { command = '', invocation }: Pick<DiagnosisInput, 'command' | 'invocation'>,
): string | undefined {
  const part = placeOf(property);
  const replay = property.counterexample?.replay;
  if (part === 'simulation' && replay !== undefined) return replay;
  if (invocation !== undefined) {
    const { attempt, planFile, counts } = property.finding ?? {};
    // A race that no replay has shown is better sought with --point, which goes on until it fails.
    const isRare = attempt !== undefined && !counts?.['reproduced'];
    if (planFile !== undefined && !isRare) return planCommand(invocation, planFile, accessFlags);
    if (attempt !== undefined) {
      // This command repeats the one attempt until it fails again.
      const repeat = scenarioCommand(invocation, attempt.scenario, [
        '--seed',
        '--disk',
        ...accessFlags,
      ]);
      const options = { '--members': String(attempt.memberCount), '--point': attempt.point };
      return commandLineOf(withOptions(repeat, options));
    }
    return commandLineOf(part === undefined ? invocation : narrowTo(invocation, part, property));
  }
  // An old merged report has one command per line, and does not say which found this failure.
  if (command === '' || command.includes('\n')) return replay;
  if (part === undefined) return command;
  return narrowedText(
    command,
    part,
    Object.entries(verifyOptions(part, property)).flat().join(' '),
  );
}
