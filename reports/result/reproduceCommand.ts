/** The command that reproduces a finding. */
import { commandLineOf, optionValue, withOptions, type CliInvocation } from './invocation';
import { splitCheckName, placeOf, checkNameOf } from './checkNames';
import type { PropertyResult } from './runReport';
import { narrowedText } from './legacyLabels';

/** Returns the value of `--only` that makes `verify` run only the test in which a check failed. */
function testsOf(part: string, property: PropertyResult): string {
  if (part === 'situations') return splitCheckName(checkNameOf(property)).rule;
  // Include the request tests: the compaction workload avoids requests that they find unsafe.
  return part === 'compaction' ? 'requests,compaction' : part;
}

const selectingFlags = ['--only', '--workload', '--situation', '--situation-seconds'];
const quickFlags = ['--quick', '--step'];

/** The flags of `verify` that also describe the store for `chaos`. */
const storeFlags = ['--target', '--runtime', '--etcd-flags', '--tls', '--env', '--entrypoint'];

/** The flags that say how clients reach the store. */
export const accessFlags = ['--cacert', '--cert', '--key', '--server-name', '--user', '--rate'];

/** Returns the options that describe the store, and these other flags. */
function storeOptions({ options }: CliInvocation, flags: readonly string[]) {
  const kept = [...storeFlags, '--profile', ...flags];
  return options.filter(({ flag }) => kept.includes(flag));
}

export function planCommand(
  invocation: CliInvocation,
  planFile: string,
  flags: readonly string[],
): string {
  const options = storeOptions(invocation, flags);
  return commandLineOf({ name: 'replay', operands: [planFile], options });
}

/** Respells the unlisted synonyms, which a stored run may have used. */
function inListedForm(invocation: CliInvocation): CliInvocation {
  const plan = optionValue(invocation, '--plan');
  if (plan !== undefined) {
    const kept = ['--seed', '--baseline', '--fail-on-change', ...accessFlags];
    const options = storeOptions(invocation, kept);
    return { name: 'replay', operands: [plan], options };
  }
  const isQuick = invocation.options.some(({ flag }) => quickFlags.includes(flag));
  const others = invocation.options.filter(({ flag }) => !quickFlags.includes(flag));
  const steps = optionValue(invocation, '--step');
  const listed = { ...invocation, options: isQuick ? [...others, { flag: '--quick' }] : others };
  return steps === undefined ? listed : withOptions(listed, { '--only': steps });
}

function narrowTo(
  invocation: CliInvocation,
  part: string,
  property: PropertyResult,
): CliInvocation {
  const { name, operands } = invocation;
  // Find the test's scenario by prefix: the test `memory-lag` belongs to the scenario `memory`.
  const named = optionValue(invocation, '--only')?.split(',') ?? operands;
  const scenario = named.find((one) => `${part}-`.startsWith(`${one}-`));
  if (name === 'verify') {
    const clearedFlags = Object.fromEntries(selectingFlags.map((flag) => [flag, undefined]));
    return withOptions(invocation, {
      ...clearedFlags,
      ...(part === 'situations' && { '--quick': undefined }),
      '--only': testsOf(scenario ?? part, property),
    });
  }
  return name === 'chaos' && scenario ? { ...invocation, operands: [scenario] } : invocation;
}

/** Returns the run's command line, narrowed to the test in which the check failed. */
export function reproduceCommand(
  property: PropertyResult,
  {
    command = '',
    invocation,
  }: { readonly command?: string; readonly invocation?: CliInvocation | undefined },
): string | undefined {
  const part = placeOf(property);
  const replay = property.counterexample?.replay;
  if (part === 'simulation' && replay !== undefined) return replay;
  if (invocation !== undefined) {
    const { attempt, planFile, counts, row } = property.finding ?? {};
    if (row !== undefined && part === 'api') {
      const options = storeOptions(invocation, ['--endpoints', '--allow', ...accessFlags]);
      return commandLineOf(
        withOptions({ name: 'validate', operands: [], options }, { '--only': row }),
      );
    }
    // A race that no replay has shown is better sought with --point, which goes on until it fails.
    const isRare = attempt !== undefined && !counts?.['reproduced'];
    if (planFile !== undefined && !isRare) return planCommand(invocation, planFile, accessFlags);
    if (attempt !== undefined) {
      // This command repeats the one attempt until it fails again.
      const options = storeOptions(invocation, ['--seed', '--disk', ...accessFlags]);
      const repeat = { name: 'chaos', operands: [attempt.scenario], options };
      const point = { '--members': String(attempt.memberCount), '--point': attempt.point };
      return commandLineOf(withOptions(repeat, point));
    }
    const listed = inListedForm(invocation);
    return commandLineOf(part === undefined ? listed : narrowTo(listed, part, property));
  }
  // An old merged report has one command per line, and does not say which found this failure.
  if (command === '' || command.includes('\n')) return replay;
  if (part === undefined) return command;
  return narrowedText(command, part, `--only ${testsOf(part, property)}`);
}
