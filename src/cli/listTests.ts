/** `--list` of `verify` and `chaos`: prints every situation and scenario with what it checks. */
import { needsMinutes, scenarios, situations } from '../../chaos';
import { columnsOf, wrap } from '../base/helpers/wrap';

interface ListedTest {
  readonly name: string;
  readonly checks: string;
  readonly inDefaultRun?: boolean;
}

export const listFlag = {
  '--list': 'list all situations and scenarios with what they check, and exit',
};

export function listTests({ json = false }: { readonly json?: boolean }): void {
  const tests = {
    situations: situations
      .map((test) => ({ name: test.name, checks: test.promise, inDefaultRun: !needsMinutes(test) }))
      .sort((a, b) => a.name.localeCompare(b.name, 'en')),
    scenarios: scenarios.map(({ name, promise }) => ({ name, checks: promise })),
  };
  const lines = [
    'Situations (crucible verify --only NAME):',
    ...tests.situations.flatMap(linesOf),
    '',
    'Scenarios (crucible chaos NAME):',
    ...tests.scenarios.flatMap(linesOf),
  ];
  process.stdout.write(`${json ? JSON.stringify(tests) : lines.join('\n')}\n`);
}

function linesOf({ name, checks, inDefaultRun }: ListedTest): readonly string[] {
  const remark = inDefaultRun === false ? ' (takes minutes, so not in a default run)' : '';
  const text = wrap(checks, columnsOf(process.stdout) - 6).map((line) => `      ${line}`);
  return [`  ${name}${remark}`, ...text];
}
