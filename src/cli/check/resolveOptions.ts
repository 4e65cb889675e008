/** Resolves the options of `crucible check` to a model, a format and read options. */

import { modelNamed, registeredModels, type RegisteredModel } from '../../../models';
import { historyFormats, writableFormats } from '../../history';
import type { HistoryFormat, ReadOptions } from '../../history';
import { isModelFile, loadModel, ModelFileError } from '../../threads/modelModule';
import { writableFormatNamed } from './convert';
import { ReadOptionError, readOptionsOf, type ReadFlags } from './readings';

/** An option is invalid; the message says which. */
export class CheckOptionError extends Error {}

export interface CheckFlags extends ReadFlags {
  readonly model?: string;
  readonly format?: string;
  /** Whether the files are parts of one history. */
  readonly join?: boolean;
  /** Path of the HTML page to write. */
  readonly html?: string;
  /** The format to convert the history to; `out` is the destination. */
  readonly convert?: string;
  readonly out?: string;
}

export interface ResolvedOptions {
  readonly model: RegisteredModel | undefined;
  readonly format: HistoryFormat | undefined;
  readonly readOptions: ReadOptions;
}

/** Loads the model and validates the options. Throws a `CheckOptionError` if one is invalid. */
export async function resolveOptions(
  files: readonly string[],
  options: CheckFlags,
): Promise<ResolvedOptions> {
  const model = await modelNamedBy(options.model);
  const format = historyFormats.find((name) => name === options.format);
  if (options.format !== undefined && format === undefined) {
    const names = historyFormats.join(', ');
    throw new CheckOptionError(`unknown format "${options.format}"; use one of ${names}`);
  }
  const problem = outputProblem(files, options);
  if (problem !== undefined) throw new CheckOptionError(problem);
  return { model, format, readOptions: readOptionsFor(model, options) };
}

function readOptionsFor(model: RegisteredModel | undefined, options: ReadFlags): ReadOptions {
  const hasOwnModel = model?.module !== undefined;
  const keepsTransactions = hasOwnModel || model?.name === 'multi-register';
  // Infer missing writes from reads only if the model has a `write` operation.
  const addsWhatWasRead = model === undefined || model.operations.includes('write');
  try {
    return {
      ...readOptionsOf(options),
      addsWhatWasRead,
      hasOwnModel,
      ...(keepsTransactions ? { keepsTransactions } : {}),
    };
  } catch (error) {
    throw error instanceof ReadOptionError ? new CheckOptionError(error.message) : error;
  }
}

async function modelNamedBy(name: string | undefined): Promise<RegisteredModel | undefined> {
  if (name === undefined) return undefined;
  if (isModelFile(name)) {
    try {
      return await loadModel(name);
    } catch (error) {
      throw error instanceof ModelFileError ? new CheckOptionError(error.message) : error;
    }
  }
  const model = modelNamed(name);
  if (model !== undefined) return model;
  const names = registeredModels.map((model) => model.name).join(', ');
  throw new CheckOptionError(`unknown model "${name}"; use one of ${names}`);
}

/** Validates the output options, which apply to a single history. */
function outputProblem(files: readonly string[], options: CheckFlags): string | undefined {
  const { html, convert: format, out } = options;
  if (format !== undefined && writableFormatNamed(format) === undefined) {
    return `cannot convert to "${format}"; use one of ${writableFormats.join(', ')}`;
  }
  if ((format === undefined) !== (out === undefined)) return 'use --convert with --out';
  const writesOutput = html !== undefined || format !== undefined;
  if (writesOutput && files.length > 1 && options.join !== true) {
    return `--html and --convert take one history, not ${files.length}`;
  }
  return undefined;
}
