/** Checks one input of `crucible check` and prints the result. All printed text is escaped. */

import {
  EXPLAIN_MS_DEFAULT,
  JudgeOptionsError,
  ModelError,
  type Judgement,
  type RegisteredModel,
} from '../../../models';
import type * as CheckPage from '../../../reports/write/html/checkPage';
import { writeAtomically } from '../../base/runtime/writeAtomically';
import { escapeTerminal, escapeTerminalLines } from '../../base/helpers/escapes';
import { describeInternalError } from '../../base/helpers/internalError';
import { counted, listed } from '../../base/helpers/words';
import { columnsOf, fitLines } from '../../base/helpers/wrap';
import { HistoryError, type History } from '../../history';
import { exitCodes, exitCodeOf } from '../../base/runtime/command/exitCodes';
import { ProgressLine, type ProgressStream } from '../../base/runtime/command/progress';
import { CheckMonitor } from './checkMonitor';
import { extentOf, type Extent } from './clientFiles';
import { convert, conversionLosses, writableFormatNamed } from './convert';
import { limitHint, explanationLines, ruleLines, stricterLines } from './explain';
import { findingLines } from './findings';
import { HeapLimitError } from './heapGuard';
import { emptyOutput, checkOutputOf, tornLineOf, tornLineText, type CheckOutput } from './jsonLine';
import {
  causesNote,
  checkHistoryFile,
  strictestModel,
  withKnownNames,
  type CheckLimits,
  type CheckerIo,
} from './judgeHistory';
import { notesOn, readAs } from './notes';
import { requireOneReading } from './otherReadings';
import { readHistoryFile, readJoinedFiles } from './readFiles';
import type { CheckFlags, ResolvedOptions } from './resolveOptions';
import { UsageError } from '../../base/runtime/command/usageError';

/** Aligns details with the file name that follows a verdict. */
const INDENT = '         ';
const NAMES_SHOWN_MAX = 3;
const inputErrors = [UsageError, HistoryError, ModelError, JudgeOptionsError];

/** The command's output streams and clock; tests inject their own. */
export interface CheckIo extends CheckerIo {
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  /** The width at which text for people is wrapped. Default: it is not wrapped. */
  readonly columns?: number;
  /** Called once the verdict is printed, if a page follows, which needs much more memory. */
  readonly beforePage?: (verdict: CheckOutput['verdict']) => Promise<unknown>;
}

export interface CheckCommandOptions extends CheckLimits, CheckFlags {
  readonly json?: boolean;
}

export interface InputResult {
  /** The exit code that the command would have for this input alone. */
  readonly code: number;
  readonly extent?: Extent | undefined;
}

/** Returns the output streams and the clock of this process. */
export function processIo({ json }: CheckCommandOptions, stderr: ProgressStream): CheckIo {
  const err = (text: string): unknown =>
    stderr.write(json === true ? text : fitLines(text, columnsOf(stderr)));
  return {
    out: (text) => process.stdout.write(text),
    err,
    columns: columnsOf(process.stdout),
    now: () => performance.now(),
    monitor: new CheckMonitor(stderr.isTTY ? new ProgressLine(stderr) : undefined, err),
  };
}

export function inputName(paths: readonly string[]): string {
  return listed(paths, NAMES_SHOWN_MAX);
}

/** Checks the history in one file, or in several that are joined. Errors are printed. */
export async function checkInput(
  paths: readonly string[],
  { model, format, readOptions }: ResolvedOptions,
  options: CheckCommandOptions,
  io: CheckIo,
): Promise<InputResult> {
  const file = inputName(paths);
  try {
    const history = await (paths.length === 1
      ? readHistoryFile(file, format, readOptions)
      : readJoinedFiles(file, paths, format, readOptions));
    const verdict = await new FileCheck(options, io, model).checkFile(file, history);
    if (io.monitor?.signal.aborted === true) return { code: exitCodes.interrupted };
    return { code: exitCodeOf(verdict), extent: extentOf(file, history) };
  } catch (error) {
    if (error instanceof HeapLimitError) return printOutOfMemory(file, error.message, options, io);
    if (inputErrors.some((type) => error instanceof type)) {
      const place = error instanceof JudgeOptionsError ? `${file}: ` : '';
      io.err(`error: ${escapeTerminal(place + (error as Error).message)}\n`);
      return { code: exitCodes.usage };
    }
    const stack = (error as Partial<Error> | null)?.stack ?? '';
    const message = `${file}: no verdict. ${describeInternalError(error, file)}\n${stack}`;
    io.err(`error: ${escapeTerminalLines(message)}\n`);
    return { code: exitCodes.internal };
  }
}

export function printOutOfMemory(
  file: string,
  reason: string,
  options: CheckCommandOptions,
  io: CheckIo,
): InputResult {
  const empty = emptyOutput(file, { meta: {}, operations: [], faults: [] }, 'none');
  new FileCheck(options, io).print({ ...empty, reason }, []);
  return { code: exitCodes.undecided };
}

class FileCheck {
  constructor(
    private readonly options: CheckCommandOptions,
    private readonly io: CheckIo,
    private readonly model?: RegisteredModel,
  ) {}

  /** Checks one file. If it has several histories, the worst verdict is the file's verdict. */
  async checkFile(file: string, history: History): Promise<CheckOutput['verdict']> {
    const { options, io, model } = this;
    this.convertIfRequested(history);
    if (history.sections === undefined) return (await this.checkHistory(file, history)).verdict;
    const isJson = options.json === true;
    // The verdict of one section is not that of the file, so it is not announced before a page.
    const ownIo = { ...io, beforePage: () => Promise.resolve() };
    const sectionIo = isJson ? { ...ownIo, out: () => undefined } : ownIo;
    const check = new FileCheck(options, sectionIo, model);
    const lines: ({ readonly name: string } & CheckOutput)[] = [];
    for (const [i, section] of history.sections.entries()) {
      const name = section.meta.name ?? String(i + 1);
      lines.push({ name, ...(await check.checkHistory(`${file}#${name}`, section)) });
      if (io.monitor?.signal.aborted === true) break;
    }
    const verdicts = lines.map((line) => line.verdict);
    const verdict = (['fail', 'unknown'] as const).find((one) => verdicts.includes(one)) ?? 'ok';
    if (isJson) {
      const fileOutput = {
        file,
        verdict,
        operations: history.operations.length,
        ms: lines.reduce((sum, { ms }) => sum + ms, 0),
        nodes: lines.reduce((sum, { nodes }) => sum + nodes, 0),
        ...tornLineOf(history),
        histories: lines,
      };
      printLine(JSON.stringify(fileOutput), io);
    } else {
      const torn = tornLineText(tornLineOf(history));
      if (torn !== undefined) printWrapped(INDENT + torn, io);
    }
    return verdict;
  }

  private async checkHistory(file: string, original: History): Promise<CheckOutput> {
    const { options, io, model } = this;
    const history = withKnownNames(original, model);
    if (history.operations.length === 0) {
      const name = (model ?? strictestModel(history))?.name ?? 'none';
      return this.print(emptyOutput(file, history, name), []);
    }
    const { html } = options;
    const request = { file, history, model, needsModel: html !== undefined, limits: options };
    const judgement = await checkHistoryFile(request, io);
    await requireOneReading(request, original, judgement, options, io);
    const { decisive, rules } = judgement;
    const explanation = decisive === undefined ? [] : explanationLines(history, decisive);
    const notes = [
      ...notesOn(judgement.history, decisive, { model, initial: options.initial, now: io.now }),
      ...(judgement.verdict === 'fail' ? causesNote(request) : []),
    ];
    const line = {
      ...checkOutputOf(file, history, judgement),
      readAs: readAs(history, decisive?.model),
      ...(notes.length > 0 ? { notes } : {}),
    };
    const advice = decisive && limitHint(decisive.verdict, decisive.model);
    // Show how the operations were parsed, unless raft-crucible recorded the history itself.
    const isOwnRun = history.meta['judge'] !== undefined;
    if (options.json !== true && !isOwnRun) printWrapped(`read as: ${line.readAs}`, io);
    const hints = [
      ...(advice === undefined ? [] : [advice]),
      ...stricterLines(decisive?.stricter),
      ...ruleLines(rules),
    ];
    this.print(line, [...findingLines(judgement), ...explanation, ...hints, ...notes]);
    if (html === undefined) return line;
    await io.beforePage?.(line.verdict);
    this.writePage(file, html, judgement);
    return line;
  }

  private convertIfRequested(history: History): void {
    const { options, io } = this;
    const format = options.convert === undefined ? undefined : writableFormatNamed(options.convert);
    if (format === undefined) return;
    const paths = convert(history, format, options.out!);
    if (options.json === true) return;
    printLine(`wrote    ${paths.join(', ')}`, io);
    for (const text of conversionLosses(history, format)) printWrapped(INDENT + text, io);
  }

  private writePage(file: string, html: string, { decisive, rules, history }: Judgement): void {
    const { options, io } = this;
    const { model, verdict, counterexamples } = decisive!;
    // oxlint-disable-next-line typescript/no-require-imports -- only pages need its modules
    const page = require('../../../reports/write/html/checkPage') as typeof CheckPage;
    const picture = model.picture(history, verdict, {
      now: io.now,
      budgetMs: EXPLAIN_MS_DEFAULT,
      counterexamples,
    });
    writeAtomically(html, page.writeCheckPage({ title: file, history, picture, rules }));
    if (options.json !== true) printLine(`wrote    ${html}`, io);
  }

  print(line: CheckOutput, explanation: readonly string[]): CheckOutput {
    const { options, io } = this;
    if (options.json === true) {
      printLine(JSON.stringify(line), io);
      return line;
    }
    const { verdict, file, operations, ms } = line;
    const model = line.model === 'rules only' ? 'no model' : `model ${line.model}`;
    const detail = `${counted(operations, 'operation')}, ${model}, ${ms.toFixed(1)} ms`;
    const [head, details] = [`${verdict.padEnd(7)}  ${file}`, `(${detail})`];
    const isOneLine = `${head}  ${details}`.length <= (io.columns ?? Infinity);
    for (const text of isOneLine ? [`${head}  ${details}`] : [head, INDENT + details])
      printLine(text, io);
    for (const text of [tornLineText(line), line.reason, ...explanation]) {
      if (text !== undefined) printWrapped(INDENT + text, io);
    }
    return line;
  }
}

function printLine(text: string, { out }: CheckIo): void {
  out(`${escapeTerminal(text)}\n`);
}

export function printWrapped(text: string, { out, columns = Infinity }: CheckIo): void {
  out(`${fitLines(escapeTerminal(text), columns)}\n`);
}
