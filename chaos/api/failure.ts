/** Builds the report and error details of a failed test: unhealed faults, last steps and logs. */
import { inspect, stripVTControlCharacters, types } from 'node:util';

import { crashFinding, crashOf } from '../stage/checks/crash';
import { relocated, reportOf } from '../run/report';
import { MemberCrash, type Stage } from '../stage';
import { membersAndHelpers } from '../cluster/targets/target';
import { withoutSecrets } from '../../src/base/runtime/secrets';
import { fileTail } from '../cluster/targets/processes/memberProcess';
import { defineCheck, findingOf } from '../../models';
import { failed, writeReports, type CheckResult } from '../../reports';
import { shortened } from '../../src/base/helpers/words';
import type { TestState } from './testState';

const LOG_LINES = 5;
const TRACE_LINES = 12;
const STATE_LINES = 30;
const COLUMNS_MAX = 200;

export function asError(thrown: unknown): Error {
  return thrown instanceof Error || types.isNativeError(thrown)
    ? thrown
    : new Error(`the test threw ${inspect(thrown)}`);
}

/** Appends paragraphs to an error in place, so the runner still shows its diff and location. */
export function withParagraphs(error: Error, paragraphs: readonly string[]): Error {
  return withMessage(error, [error.message.trimEnd(), ...paragraphs].join('\n\n'));
}

/** Puts the cause of an error before its message, in place. */
export function withCause(error: Error, cause: string): Error {
  return withMessage(error, `${cause}\n\nThe test stopped with: ${error.message}`);
}

function withMessage(error: Error, message: string): Error {
  const { message: oldMessage, stack = '' } = error;
  const start = stack.includes(oldMessage) ? stack.indexOf(oldMessage) + oldMessage.length : 0;
  const frames = /\n\s+at .*/s.exec(stack.slice(start))?.[0] ?? '';
  const setProperty = (name: string, value: unknown): boolean =>
    Reflect.defineProperty(error, name, { value, writable: true, configurable: true });
  setProperty('message', message);
  setProperty('stack', `${error.name}: ${message}${frames}`);
  // Jest drops the message of a `node:assert` error while `generatedMessage` is true.
  if ('generatedMessage' in error) setProperty('generatedMessage', false);
  return error;
}

function paragraph(title: string, lines: readonly string[]): readonly string[] {
  // The "|" prefix keeps test runners from mistaking a member's stack trace for the test's.
  const quotedLines = lines.map((line) => `  | ${shortened(line, COLUMNS_MAX)}`);
  return lines.length === 0 ? [] : [[`${title}:`, ...quotedLines].join('\n')];
}

/** Describes unhealed faults, last steps and logs. Call it before shutdown adds to the logs. */
export function describeCluster(stage: Stage, listsFaults = true): readonly string[] {
  const { cluster, faults } = stage;
  const notHealed = faults.notHealed.map(
    ({ fault, members, reason }) => `${fault} (${members.join(', ')}): ${reason}`,
  );
  const processes = [...membersAndHelpers(cluster), ...(cluster.companions?.list() ?? [])];
  const logs = processes.flatMap(({ name, state }) => {
    const file = cluster.log(name);
    if (file === undefined) return [];
    const exit = cluster.unexpectedExits().findLast(({ member }) => member === name);
    const status = exit
      ? `exited unexpectedly, ${exit.signal ?? `exit code ${exit.exitCode}`}`
      : state;
    const text = stripVTControlCharacters(
      exit ? withoutSecrets(exit.logTail) : fileTail(file, 16_384),
    ).trimEnd();
    const lines = (text || '(empty)').split('\n');
    return paragraph(`Log of ${name} (${status})`, exit ? lines : lines.slice(-LOG_LINES));
  });
  // A loss may be noticed long after the power failure that caused it.
  const states = stage.recorder
    .history()
    .faults.flatMap(({ phase, time, fault, detail }) =>
      phase === 'healed' && typeof detail === 'string'
        ? `${(time / 1e9).toFixed(3)} s  ${fault}; ${detail}`
        : [],
    );
  const more = states.length > STATE_LINES ? ['(the history has the others)'] : [];
  return [
    ...paragraph('Not healed', listsFaults ? notHealed : []),
    ...paragraph('Crash states', listsFaults ? [...states.slice(0, STATE_LINES), ...more] : []),
    ...paragraph('Last steps', stage.story().slice(-TRACE_LINES)),
    ...logs,
  ];
}

/** Writes the report files of a finished test and returns the path of the HTML page. */
export function writeReport(
  { stage, checkResults }: TestState,
  title: string,
  error: Error,
): string {
  const { name: mainName, seed, directory = '.' } = stage.options;
  const properties = [...checkResults].flatMap(([name, results]) =>
    name === mainName ? results : results.map((result) => prefixedWith(name, result)),
  );
  if (!properties.some(({ verdict }) => verdict === 'fail' || verdict === 'unknown')) {
    properties.unshift(failedTest(stage, title, error));
  }
  const report = reportOf([stage.result([])], { title, command: `CRUCIBLE_SEED=${seed} npm test` });
  const histories = stage
    .histories()
    .filter(({ history }, _, results) => results.length === 1 || history.operations.length > 0);
  return writeReports({ ...report, properties, histories }, directory)['index.html'];
}

/** Turns the error that ended a test into a failed check. Used if no other check failed. */
function failedTest({ unexpectedExits: [exit] }: Stage, title: string, error: Error): CheckResult {
  const check = defineCheck({
    id: 'test',
    title,
    failureTitle: `The test "${title}" failed`,
    category: 'other',
    evidence: 'every',
  });
  const finding =
    error instanceof MemberCrash && exit !== undefined
      ? crashFinding(crashOf(exit), check.id)
      : findingOf(check, { observed: stripVTControlCharacters(error.message) });
  return failed(check, {}, finding);
}

/** Prefixes the id and links of a check result with the folder of its history. */
function prefixedWith(name: string, result: CheckResult): CheckResult {
  const cause = result.symptomOf && { symptomOf: `${name}/${result.symptomOf}` };
  return { ...relocated(result, name), id: `${name}/${result.id}`, ...cause };
}
