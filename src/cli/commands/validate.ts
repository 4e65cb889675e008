/** `crucible validate`: makes the conformance table of a store. */
import type { Command } from 'commander';
import { makeTarget } from '../../../chaos';
import { validateWithBaseline, type ComparedTable } from '../../../chaos/baseline/validation';
import { failureOfRow, resultsOfTable } from '../../../chaos/validate/results';
import { validateFully, type Validated } from '../../../chaos/validate/validate';
import {
  apiMarkdown,
  apiPage,
  apiText,
  type ApiTable,
  type MarkableReport,
} from '../../../reports';
import { isFailedRow } from '../../../reports/apiRows';
import { maskedResult } from '../../../reports/maskedResult';
import { writeAtomically } from '../../../reports/writeAtomically';
import { baselineFlags, baselineFromOptions } from '../baselineOptions';
import { exitCodeOf, exitCodes } from '../../runtime/command/exitCodes';
import { startTask } from '../../runtime/command/interrupt';
import { orUsageError, UsageError } from '../../runtime/command/usageError';
import { checkBinaries } from '../verify/binaryCheck';
import { settleTarget, targetFromOptions, targetFlags, profileFlag } from '../verify/targetOptions';
import { columnsOf } from '../../basics/wrap';
import { examples, paragraph } from '../help/layout';
import { htmlFlag, jsonFlag, newCommand, type Flags, type OptionsOf } from '../flags';
import { knownFlags, markKnown, type KnownFile } from '../knownOptions';
import { writeMarkdownSection } from '../markdownSection';
import { allowHelp } from '../verify/storeInUse';
import { scratchDirectory } from '../scratchDirectory';
import { printJson, printWarning } from '../output';

const flags = {
  ...targetFlags,
  ...profileFlag,
  ...baselineFlags,
  ...knownFlags,
  '--markdown <file>': 'add the table to a README or another Markdown file, or update it there',
  ...htmlFlag,
  ...jsonFlag,
} satisfies Flags;

const helpSections = [
  examples(
    ['The etcd on PATH', 'crucible validate etcd'],
    [
      'What Kubernetes needs of kine (the etcd API on SQL), for a README',
      'crucible validate cluster:kine-sqlite --profile kubernetes --markdown README.md',
    ],
    ['The progress between two commits', 'crucible validate new.yaml --baseline old.yaml'],
    [
      "A live cluster: only calls that stay within the run's own keys",
      'crucible validate --endpoints 127.0.0.1:2379',
    ],
  ),
  paragraph(
    'Exit codes: 0 no row fails, or --known accepts it; 1 a row is wrong or gets no response, a ' +
      'member hangs or crashes, or Kubernetes needs a row that is unsupported; 2 the machine ' +
      'was too busy for some rows; 64 bad usage. ' +
      'With --baseline: 0 no regression, 1 a regression, 2 not all was compared.',
  ),
];

export function validateCommand(): Command {
  const groups = {
    'Common options':
      '--target --endpoints --profile --known --update-known --baseline --markdown --html --json',
  };
  return newCommand('validate', flags, [allowHelp, ...helpSections], groups)
    .argument('[target]', 'the same as --target')
    .allowExcessArguments()
    .hook('preAction', (self) => settleTarget(self, self.args))
    .action(run);
}

async function run(_: unknown, options: OptionsOf<typeof flags>): Promise<void> {
  using task = startTask();
  using directory = scratchDirectory('validate');
  const { signal, progress } = task;
  const baseline = baselineFromOptions(options);
  if (baseline && options.known)
    throw new UsageError('--baseline accepts all that the other build gets wrong; omit --known');
  const target = targetFromOptions(options, task.print);
  await checkBinaries(target, baseline?.target, task);
  const onProgress = (text: string): void => progress.update(text);
  const table: ApiTable & Partial<ComparedTable> = baseline
    ? await validateWithBaseline({
        targets: { target, baseline: baseline.target },
        profile: options.profile,
        directory: directory.path,
        signal,
        onProgress,
      })
    : withKnownRows(
        await validateFully({
          cluster: await makeTarget(target, directory.path, {}, signal),
          profile: options.profile,
          signal,
          onProgress: (done, total, call) => onProgress(`${done} of ${total}: ${call}`),
        }).finally(() => progress.clear()),
        options.known,
        signal.aborted,
      );
  progress.clear();
  const api = maskedResult(table);
  if (options.json) printJson(api);
  else process.stdout.write(apiText(api, columnsOf(process.stdout)));
  if (api.doubt !== undefined) printWarning(`The comparison is incomplete: ${api.doubt}`);
  if (options.html !== undefined) writeAtomically(options.html, apiPage(api));
  // An interrupted run must not replace a published table with a partial one.
  if (options.markdown !== undefined && !signal.aborted) publish(options.markdown, api);
  const hasGaps = (table.doubt ?? table.stopReason) !== undefined;
  const verdict = hasFailed(table, baseline?.failsOnChange) ? 'fail' : hasGaps ? 'unknown' : 'ok';
  process.exitCode = signal.aborted ? exitCodes.interrupted : exitCodeOf(verdict);
}

/** The entries have the same names as in `verify`, so that both commands can share one file. */
function withKnownRows(
  validated: Validated,
  file: KnownFile | undefined,
  isInterrupted: boolean,
): ApiTable {
  const { table, outcomes, incidents } = validated;
  const target = { name: table.target, version: table.version, how: '', memberCount: 1 };
  const report: MarkableReport = { properties: resultsOfTable(validated), notes: [], target };
  const { properties } = markKnown(report, file, isInterrupted);
  const markOf = (failure: ReturnType<typeof failureOfRow>): { readonly known?: string } => {
    const { known } =
      properties.find((one) => one.finding?.signature === failure?.finding.signature) ?? {};
    return known === undefined ? {} : { known };
  };
  const marks = new Map(
    [...outcomes].map(([row, outcome]) => [
      row.what,
      markOf(failureOfRow(row, outcome, table.profile)),
    ]),
  );
  return {
    ...table,
    findings: table.findings.map((row) => ({ ...row, ...marks.get(row.what) })),
    incidents: table.incidents.map((incident, i) => ({ ...incident, ...markOf(incidents[i]) })),
  };
}

function publish(file: string, api: ApiTable): void {
  const name = `the ${api.profile} table of crucible validate`;
  orUsageError(`--markdown ${file}`, () => writeMarkdownSection(file, name, apiMarkdown(api)));
}

function hasFailed(api: ApiTable, failsOnChange = false): boolean {
  const { findings, incidents, profile, baseline } = api;
  const failures = [...incidents, ...findings.filter((row) => isFailedRow(row, profile))];
  if (baseline === undefined) return failures.some(({ known }) => known === undefined);
  const hasRegression = baseline.findings.some(({ outcome }) => outcome === 'regression');
  return hasRegression || (failsOnChange && baseline.responses.length > 0);
}
