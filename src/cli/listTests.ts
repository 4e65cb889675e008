/** `--list` of `verify` and `chaos`: prints every name that selects tests, with what they check. */
import { needsMinutes, scenarios, situations } from '../../chaos';
import { partDescriptions } from '../../chaos/run/catalogue';
import { workloads } from '../../chaos/stage/workloads';
import { columnsOf, wrap } from '../base/helpers/wrap';

interface ListedTest {
  readonly name: string;
  readonly checks: string;
  readonly inDefaultRun?: boolean;
}

export const listFlag = { '--list': 'list all tests with what they check, and exit' };

export function listTests({ json = false }: { readonly json?: boolean }): void {
  const tests = {
    situations: situations
      .map((test) => ({ name: test.name, checks: test.promise, inDefaultRun: !needsMinutes(test) }))
      .sort((a, b) => a.name.localeCompare(b.name, 'en')),
    scenarios: scenarios.map(({ name, promise }) => ({ name, checks: promise })),
    parts: Object.entries(partDescriptions).map(([name, checks]) => ({ name, checks })),
    workloads: Object.entries(workloads).map(([name, make]) => ({ name, checks: make().property })),
  };
  const sections = Object.entries({
    'Groups of tests (crucible verify --only NAME):': tests.parts,
    'Workloads, which run under faults (crucible verify --only NAME):': tests.workloads,
    'Short tests (crucible verify --only NAME):': tests.situations,
    'Long tests (crucible chaos NAME):': tests.scenarios,
  }).map(([heading, list]) => [heading, ...list.flatMap(linesOf)].join('\n'));
  process.stdout.write(`${json ? JSON.stringify(tests) : sections.join('\n\n')}\n`);
}

function linesOf({ name, checks, inDefaultRun }: ListedTest): readonly string[] {
  const remark = inDefaultRun === false ? ' (takes minutes, so not in a default run)' : '';
  const text = wrap(checks, columnsOf(process.stdout) - 6).map((line) => `      ${line}`);
  return [`  ${name}${remark}`, ...text];
}
