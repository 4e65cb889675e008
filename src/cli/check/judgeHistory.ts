/** Checks one history as its meta line specifies, within the command's resource limits. */

import {
  judgeAsync,
  ModelError,
  modelsOf,
  registeredModels,
  type Judgement,
  type RegisteredModel,
  type SearchRequest,
  type Verdict,
} from '../../../models';
import { MIB } from '../../base/helpers/sizes';
import { processDefaults } from '../../threads/processDefaults';
import type { History } from '../../history';
import { checkInThreads } from '../../threads/checkInThreads';
import type { CheckMonitor } from './checkMonitor';
import {
  mapAliasesForModel,
  mapAliasesToAnyModel,
  suggestModelByAliases,
} from '../../../models/judge/aliases';
import { UsageError } from '../../base/runtime/command/usageError';

export interface CheckLimits {
  readonly budgetMs?: number;
  readonly bytesMax?: number;
  readonly nodesMax?: number;
  readonly threads?: number;
}

export interface CheckerIo {
  /** A monotonic clock in milliseconds. */
  readonly now: () => number;
  /** Shows progress and handles cancellation of long checks. Default: neither. */
  readonly monitor?: CheckMonitor;
}

export interface CheckRequest {
  /** The file name to use in errors and progress messages. */
  readonly file: string;
  readonly history: History;
  /** The model to use. Default: detected from the history. */
  readonly model?: RegisteredModel | undefined;
  /** Whether a model is required, as it is for an HTML page that draws the linearization. */
  readonly needsModel: boolean;
  /** Whether to find counterexamples and root causes. Default true. */
  readonly explains?: boolean;
  readonly limits: CheckLimits;
}

export const BUDGET_MS_DEFAULT = 60_000;
/** Root cause analysis indexes every value and repeats the checks on repaired copies. */
const CAUSE_BYTES_PER_OPERATION = 5 * 1024;
const BYTES_MAX_DEFAULT = 512 * MIB;

/**
 * Returns a note if root cause analysis is skipped for lack of memory. Our own runs are exempt, so
 * that their findings are those of their reports.
 */
export function causesNote({ history, limits }: CheckRequest): readonly string[] {
  const { operations, meta } = history;
  const bytes = CAUSE_BYTES_PER_OPERATION * operations.length;
  const bytesMax = Math.max(limits.bytesMax ?? 0, BYTES_MAX_DEFAULT);
  const fits = bytes <= Math.min(bytesMax, processDefaults.heap().limitBytes);
  // Without revisions, the analysis has little to index.
  if (fits || meta['judge'] !== undefined || operations.every(({ rev }) => rev === undefined))
    return [];
  const mib = Math.ceil(bytes / MIB);
  return [`root causes were not analysed; that needs --memory-mib ${mib} and a heap of that size`];
}

/** Renames the operations for the given model, or for any model if none knows their names. */
export function withKnownNames(history: History, model: RegisteredModel | undefined): History {
  if (model !== undefined) return mapAliasesForModel(model, history);
  const hasModel = history.meta['judge'] !== undefined || strictestModel(history) !== undefined;
  return hasModel ? history : mapAliasesToAnyModel(history);
}

/**
 * Checks the history, and returns only the rules that examined at least one operation.
 * @throws UsageError if no model or rule supports the history's operations.
 */
export async function checkHistoryFile(request: CheckRequest, io: CheckerIo): Promise<Judgement> {
  const { history, model, needsModel, explains = true } = request;
  const { budgetMs = BUDGET_MS_DEFAULT } = request.limits;
  const findsCauses = causesNote(request).length === 0;
  const limits = { ...processDefaults, now: io.now, model, budgetMs, explains, findsCauses };
  const judgement = await judgeAsync(history, limits, (search) => check(request, search, io));
  const rules = judgement.rules.filter(({ looked }) => looked > 0);
  // Unsupported operations are a usage error, unless the history's metadata names its checks.
  const isUnsupported = rules.length === 0 && history.meta['judge'] === undefined;
  if (judgement.decisive === undefined && (isUnsupported || needsModel)) throw noModel(request);
  return { ...judgement, rules };
}

function noModel({ file, history }: CheckRequest): UsageError {
  const skipped = modelsOf(history).find(({ settled }) => settled !== undefined)?.settled;
  if (skipped !== undefined) {
    return new UsageError(`${file}: its model is ${skipped.reason}; choose one with --model`);
  }
  const names = [...new Set(history.operations.map(({ f }) => f))].sort();
  const partialModels = registeredModels.filter(({ operations, guarantee }) => {
    return guarantee === undefined && names.some((name) => operations.includes(name));
  });
  const closest = partialModels.map(({ name, operations }) => `${name} (${operations.join(', ')})`);
  const aliasModel = suggestModelByAliases(history);
  return new UsageError(
    `${file}: no model supports all of its operations (${names.join(', ')}); ` +
      (aliasModel === undefined ? '' : `for FIFO order, use --model ${aliasModel}; `) +
      `${closest.length === 0 ? '' : `the closest models are ${closest.join(', ')}; `}` +
      'to write your own model, see docs/write-tests/models.md',
  );
}

/** The strictest model that applies to the history. */
export function strictestModel(history: History): RegisteredModel | undefined {
  return modelsOf(history).findLast(({ settled }) => settled?.verdict !== 'skipped')?.model;
}

async function check(
  { file, limits }: CheckRequest,
  { history, model, limits: { budgetMs = BUDGET_MS_DEFAULT } }: SearchRequest,
  { now, monitor }: CheckerIo,
): Promise<Verdict> {
  const { bytesMax, nodesMax, threads } = limits;
  monitor?.begin();
  try {
    return await checkInThreads(history, model, {
      now,
      budgetMs,
      ...(bytesMax === undefined ? {} : { bytesMax }),
      ...(nodesMax === undefined ? {} : { nodesMax }),
      ...(threads === undefined ? {} : { threads }),
      ...(monitor && { signal: monitor.signal, onProgress: (at) => monitor.report(file, at) }),
    });
  } catch (error) {
    if (error instanceof ModelError) throw new UsageError(`${file}: ${error.message}`);
    // A `TypeError` here means that the states of the user's model cannot be compared.
    if (error instanceof TypeError && model.module !== undefined) {
      throw new UsageError(`${file}: the model ${model.name}: ${error.message}`);
    }
    throw error;
  } finally {
    monitor?.end();
  }
}
