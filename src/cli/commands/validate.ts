/** `crucible validate`: makes the conformance table of a store, and says what has changed. */
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Command } from 'commander';
import { makeTarget } from '../../../chaos';
import { comparedResult } from '../../../chaos/run/baseline/results';
import {
  validateAndRecord,
  validateWithBaseline,
  validateWithRecord,
  type Validation,
} from '../../../chaos/run/baseline/validation';
import { failureOfRow, resultsOfTable, whyUntested } from '../../../chaos/suites/table/results';
import { rowsNamed } from '../../../chaos/suites/table/profiles';
import { clustersOf, validateFully } from '../../../chaos/suites/table/validate';
import {
  apiMarkdown,
  apiPage,
  apiText,
  overallVerdict,
  type ApiTable,
  type MarkableReport,
  type PropertyResult,
} from '../../../reports';
import type { Excused } from '../../../reports/result/excuses';
import type { BaselineComparison } from '../../../reports/result/runReport';
import { maskedResult } from '../../../reports/result/maskedResult';
import { writeAtomically } from '../../base/runtime/writeAtomically';
import { baselineFlags, baselineFromOptions } from '../baselineOptions';
import { exitCodeOf, exitCodes } from '../../base/runtime/command/exitCodes';
import { startTask, type Task } from '../../base/runtime/command/interrupt';
import { orUsageError, UsageError } from '../../base/runtime/command/usageError';
import { checkBinaries } from '../verify/binaryCheck';
import { settleTarget, targetFromOptions, targetFlags, profileFlag } from '../verify/targetOptions';
import { columnsOf } from '../../base/helpers/wrap';
import { examples, paragraph } from '../help/layout';
import { htmlFlag, jsonFlag, newCommand, type Flags, type OptionsOf } from '../flags';
import { decideWith, knownFlags } from '../knownOptions';
import { readRecord, recordFileOf, replacedRecord, storeRecord } from '../knownRecords';
import { writeMarkdownSection } from '../markdownSection';
import { allowHelp } from '../verify/liveCluster';
import { scratchDirectory } from '../scratchDirectory';
import { printJson, printWarning } from '../output';

const flags = {
  ...targetFlags,
  ...profileFlag,
  ...baselineFlags,
  ...knownFlags,
  '--only <row>': {
    help: 'test one row, or those whose title has this text, and print the requests and responses',
    conflicts: ['baseline', 'updateKnown', 'failOnChange', 'markdown'],
  },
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
    ['One row, with its requests', 'crucible validate etcd --only count_only'],
    ['What changed between two builds', 'crucible validate etcd:new/etcd --baseline etcd:old/etcd'],
    [
      "A live cluster: only calls that stay within the run's own keys",
      'crucible validate --endpoints 127.0.0.1:2379',
    ],
  ),
  paragraph(
    'Exit codes: 0 no row fails, or --known accepts it; 1 a row is wrong or gets no response, a ' +
      'member hangs or crashes, or Kubernetes needs a row that is unsupported; 2 the machine ' +
      'was too busy for some rows, their set-up failed, the rows of --only were not tested, ' +
      'or a stored record is missing; ' +
      '64 bad usage. ' +
      'With --baseline: 0 no regression, 1 a regression, 2 not all was compared. ' +
      'A regression since the stored record of --known gives 1 too.',
  ),
];

export function validateCommand(): Command {
  const groups = {
    'Common options':
      '--target --endpoints --profile --only --known --update-known --baseline ' +
      '--markdown --html --json',
  };
  return newCommand('validate', flags, [allowHelp, ...helpSections], groups)
    .argument('[target]', 'the same as --target')
    .allowExcessArguments()
    .hook('preAction', (self) => settleTarget(self, self.args))
    .action(run);
}

type Options = OptionsOf<typeof flags>;

async function run(_: unknown, options: Options): Promise<void> {
  using task = startTask();
  const { signal } = task;
  const validation = await validationOf(options, task).finally(() => task.progress.clear());
  const { validated, compared, baseline } = validation;
  const { target: name, version } = validated.table;
  const whole = comparedResult(compared?.findings ?? [], compared ?? { doubt: validation.doubt });
  const doubt = whole.reason;
  // The entries have the same names as in `verify`, so that both commands can share one file.
  const properties = [
    // With a baseline, a wrong row fails only as a regression.
    ...resultsOfTable(validated).filter(({ verdict }) => !baseline || verdict !== 'fail'),
    ...(compared?.checks ?? []),
    whole,
  ];
  const report = decideWith(
    { properties, notes: [], target: { name, version, how: '', memberCount: 1 } },
    options.known && { ...options.known, acceptsRelease: false },
    signal.aborted,
  );
  const rows = { ...withKnownRows(validation, report), ...(doubt && { doubt }) };
  const table = withChanges(rows, validation, report);
  const api = maskedResult(table);
  if (options.json) printJson(api);
  else process.stdout.write(apiText(api, columnsOf(process.stdout)));
  if (api.doubt !== undefined) printWarning(`Inconclusive: ${api.doubt}`);
  if (options.html !== undefined) writeAtomically(options.html, apiPage(api));
  // An interrupted run must not replace a published table with a partial one.
  if (options.markdown !== undefined && !signal.aborted) publish(options.markdown, api);
  const hasChanged = compared?.checks.some(
    ({ id }) => !report.properties.find((one) => one.id === id)!.excuse,
  );
  if (hasChanged && !options.json)
    printWarning(
      '--html FILE shows the details of each change. --known FILE --update-known accepts them.',
    );
  const verdict = overallVerdict(report.properties);
  if (verdict === 'unknown' && !signal.aborted)
    printWarning('Remove that reason and run again, or choose other rows with --only.');
  process.exitCode = signal.aborted ? exitCodes.interrupted : exitCodeOf(verdict);
}

async function validationOf(options: Options, task: Task): Promise<Validation> {
  using scratch = scratchDirectory('validate');
  const { profile, known, failOnChange: failsOnChange = false } = options;
  const { signal, progress } = task;
  const baseline = baselineFromOptions(options, known !== undefined);
  const target = targetFromOptions(options, task.print);
  await checkBinaries(target, baseline?.target, task);
  const onProgress = (text: string): void => progress.update(text);
  const outputs = { onProgress, onChange: task.print, directory: scratch.path };
  const work = { target, profile, signal, failsOnChange, ...outputs };
  if (baseline) return await validateWithBaseline(baseline.target, work);
  const clusters = await clustersOf(
    (directory, wanted) => makeTarget(target, directory, wanted, signal),
    scratch.path,
  );
  const { target: name, memberCount } = clusters.cluster.description;
  if (options.only !== undefined) {
    const only = idsNamed(options.only, profile, memberCount);
    const validated = await validateFully({ ...clusters, profile, signal, only, isTraced: true });
    const doubt = whyUntested(validated);
    return { validated, ...(doubt && { doubt }) };
  }
  const isPath = target.kind === 'cluster' && target.file === name;
  const file = known && recordFileOf(known.path, { name, isPath }, profile);
  if (known?.isUpdated) {
    const validation = await validateAndRecord(work, replacedRecord(file!));
    progress.clear();
    if (validation.record && !signal.aborted) storeRecord(file!, validation.record);
    return validation;
  }
  if (file && existsSync(file)) return await validateWithRecord(readRecord(file), work);
  if (failsOnChange) throw new UsageError(`--fail-on-change needs --baseline TARGET, or ${file}`);
  const onRow = (done: number, total: number, row: string): void =>
    onProgress(`${done} of ${total}: ${row}`);
  const validated = await validateFully({ ...clusters, profile, signal, onProgress: onRow });
  // A job that has records must not turn into a mere table when its store gets another name.
  if (!file || !existsSync(dirname(file))) return { validated };
  return {
    validated,
    doubt: `${file} is missing, so only the table was checked; use --update-known`,
  };
}

function idsNamed(
  name: string,
  profile: Options['profile'],
  memberCount: number,
): readonly string[] {
  const rows = rowsNamed(profile, name);
  if (rows.length === 0)
    throw new UsageError(`--only: no row of the ${profile} profile has "${name}" in its title`);
  if (memberCount === 1 && rows.every(({ needsFollowers }) => needsFollowers))
    throw new UsageError(`--only: "${name}" needs a store with more than one member`);
  return rows.map(({ what }) => what);
}

function excuseIn({ known, excuse }: Partial<PropertyResult> = {}): Excused {
  return known === undefined ? {} : { known, excuse };
}

function withKnownRows({ validated }: Validation, { properties }: MarkableReport): ApiTable {
  const { table, outcomes, incidents } = validated;
  const markOf = (failure: ReturnType<typeof failureOfRow>): Excused =>
    excuseIn(properties.find((one) => one.finding?.signature === failure?.finding.signature));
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

function withChanges(table: ApiTable, validation: Validation, report: MarkableReport): ApiTable {
  const { compared, baseline } = validation;
  if (compared === undefined) return table;
  const findings = compared.findings.map((trial) => ({
    ...trial,
    ...excuseIn(report.properties.find((one) => one.trial?.signature === trial.signature)),
  }));
  const { responses, record } = compared;
  const comparison: BaselineComparison = {
    target: (baseline ?? report).target,
    findings,
    responses,
    record,
  };
  if (baseline === undefined) return { ...table, sinceRecord: comparison };
  const rows = table.findings.map((row) => ({
    ...row,
    before: baseline.table?.findings.find(({ what }) => what === row.what)?.result ?? 'notTested',
  }));
  return { ...table, findings: rows, baseline: comparison };
}

function publish(file: string, api: ApiTable): void {
  const name = `the ${api.profile} table of crucible validate`;
  orUsageError(`--markdown ${file}`, () => writeMarkdownSection(file, name, apiMarkdown(api)));
}
