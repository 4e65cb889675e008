/** Writes a folder for each finding, which a user can hand to the store's maintainers as it is. */
import { mkdirSync, rmdirSync, rmSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { codeBlock, escapeMarkdown } from '../../src/base/helpers/escapes';
import { counted, listed } from '../../src/base/helpers/words';
import { targetText } from '../result/checkNames';
import { diagnose, type RootCause } from '../verdict/diagnose';
import { causeTitle, describeScript, findingDetails, scripted } from './findingText';
import { guaranteeOf } from '../defects/guarantees';
import { accessFlags, planCommand } from '../result/reproduceCommand';
import { clusterSizeOf } from '../defects/upstream';
import { describeVulnerability } from '../verdict/vulnerability';
import { optionValue, pastable } from '../result/invocation';
import type { RunReport } from '../result/runReport';
import { writeAtomically } from '../../src/base/runtime/writeAtomically';
import { detailLine } from './markdown';

const FOLDER = 'findings';
const [REPORT, SCRIPT, PLAN] = ['report.md', 'reproduce.sh', 'plan.json'];

/** Returns the paths, relative to the run, for the finding with this number. */
export function bugReportPaths({ vulnerability }: RootCause, number: number) {
  const folder = `${FOLDER}/${number}${vulnerability ? '-private' : ''}`;
  return {
    report: `${folder}/${REPORT}`,
    script: `${folder}/${SCRIPT}`,
    plan: `${folder}/${PLAN}`,
  };
}

function setupSection(cause: RootCause, run: RunReport): readonly string[] {
  const { origin, counterexample, finding = cause.finding } = scripted(cause);
  const { target, invocation } = origin ?? run;
  const { setup } = counterexample?.script ?? {};
  const ownSize = clusterSizeOf(finding);
  const size = setup?.memberCount ?? ownSize ?? target.memberCount;
  const extra = invocation && optionValue(invocation, '--etcd-flags');
  const facts = [`${targetText(target)}, ${counted(size, 'member')}`, run.environment['system']];
  return [
    '## Version and flags',
    escapeMarkdown(facts.filter(Boolean).join(', on ')),
    ...(setup === undefined
      ? [`Only the flags that the user added are known: ${escapeMarkdown(extra ?? 'none')}.`]
      : ['The first member was started with:', codeBlock([setup.commandLine])]),
  ];
}

export function bugReportOf(cause: RootCause, run: RunReport): string {
  const { vulnerability, witness } = cause;
  const { invocation } = witness.origin ?? run;
  // The folder has a copy of the plan, so that the command works wherever the report is sent.
  const replay = cause.finding.plan && invocation && planCommand(invocation, PLAN, accessFlags);
  const again = replay || cause.again;
  const { counterexample, title, finding = cause.finding } = scripted(cause);
  const { script, lines = [] } = counterexample ?? {};
  const guarantee = guaranteeOf(finding);
  const basis = guarantee
    ? `etcd documents this under [${guarantee.title}](${guarantee.url}).`
    : "We know of no guarantee in etcd's documentation that covers this.";
  const details = findingDetails(cause).filter(([label]) =>
    ['effect', 'trigger', 'where', 'defect', 'upstream', 'issue'].includes(label),
  );
  const blocks = [
    vulnerability && `> **PRIVATE. Do not publish.** ${describeVulnerability(vulnerability)}`,
    `# ${escapeMarkdown(causeTitle(cause))}`,
    details.map((detail) => detailLine(cause, detail)).join('\n'),
    ...setupSection(cause, run),
    '## Steps',
    lines.length > 0 ? codeBlock(lines) : 'The command at the end repeats the test.',
    '## Expected result',
    codeBlock([finding.expected ?? title]),
    !run.target.hasOwnApi && basis,
    '## Actual result',
    codeBlock([finding.actual ?? finding.observed]),
    '## Reproduce',
    escapeMarkdown(`Script: ${describeScript(script)}.`),
    script?.text &&
      `Run \`bash ${SCRIPT} [BINARY]\` in this folder. It exits with 1 if the defect occurs.`,
    script?.variables?.length &&
      escapeMarkdown(
        `It reads ${listed(script.variables)} from its environment. Set them as in the test: ` +
          'a field of the cluster file as its text, with its placeholders, and a certificate or ' +
          'its key as PEM.',
      ),
    script?.text &&
      script.run &&
      `The end of its output:\n\n${codeBlock([script.run.output.trimEnd()])}`,
    again &&
      `With raft-crucible${replay ? ', in this folder' : ''}:\n\n${codeBlock([pastable(again)])}`,
    'The logs of the members hold whatever the store prints. Read them before you share them.',
  ];
  return `${blocks.filter(Boolean).join('\n\n')}\n`;
}

/** The numbers change with known.yaml. Any file that the user has added to a folder stays. */
function removeBugReports(root: string): void {
  for (const name of readdirSync(root).filter((one) => /^\d+(?:-private)?$/.test(one))) {
    for (const file of [REPORT, SCRIPT, PLAN]) rmSync(join(root, name, file), { force: true });
    if (readdirSync(join(root, name)).length === 0) rmdirSync(join(root, name));
  }
}

export function writeBugReports(run: RunReport, directory: string): void {
  const causes = diagnose(run);
  if (causes.length === 0) return;
  mkdirSync(join(directory, FOLDER), { recursive: true });
  removeBugReports(join(directory, FOLDER));
  for (const [i, cause] of causes.entries()) {
    const { report, script, plan } = bugReportPaths(cause, i + 1);
    const text = scripted(cause).counterexample?.script?.text;
    mkdirSync(dirname(join(directory, report)), { recursive: true });
    writeAtomically(join(directory, report), bugReportOf(cause, run));
    if (text !== undefined) writeAtomically(join(directory, script), text);
    if (cause.finding.plan) writeAtomically(join(directory, plan), cause.finding.plan);
  }
}
