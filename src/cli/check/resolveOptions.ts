/** Resolves the options of `crucible check` to a model, a format and read options. */

import { existsSync } from 'node:fs';
import { modelNamed, registeredModels, type RegisteredModel } from '../../../models';
import {
  historyFormats,
  writableFormats,
  parseJson,
  type HistoryFormat,
  type ReadOptions,
} from '../../history';
import { isModelFile, loadModel } from '../../threads/modelModule';
import { writableFormatNamed } from './convert';
import { UsageError, orUsageError } from '../../base/runtime/command/usageError';
import { readText } from '../../base/runtime/textFile';

export interface CheckFlags {
  /** The store's initial state: a JSON value, or the path of a file that contains one. */
  readonly initial?: string;
  readonly independent?: boolean;
  /** Maps roles such as key and value to the field names in the file. */
  readonly fields?: string;
  /** The result of a read that means "not found". */
  readonly missing?: string;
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

/** Loads the model and validates the options. Throws a `UsageError` if one is invalid. */
export async function resolveOptions(
  files: readonly string[],
  options: CheckFlags,
): Promise<ResolvedOptions> {
  const model = await modelNamedBy(options.model);
  const format = historyFormats.find((name) => name === options.format);
  if (options.format !== undefined && format === undefined) {
    const names = historyFormats.join(', ');
    throw new UsageError(`unknown format "${options.format}"; use one of ${names}`);
  }
  const { html, convert, out } = options;
  if (convert !== undefined && writableFormatNamed(convert) === undefined) {
    throw new UsageError(
      `cannot convert to "${convert}"; use one of ${writableFormats.join(', ')}`,
    );
  }
  if ((convert === undefined) !== (out === undefined))
    throw new UsageError('use --convert with --out');
  if ((html ?? convert) !== undefined && files.length > 1 && options.join !== true) {
    throw new UsageError(`--html and --convert take one history, not ${files.length}`);
  }
  return { model, format, readOptions: readOptionsFor(model, options) };
}

function readOptionsFor(model: RegisteredModel | undefined, options: CheckFlags): ReadOptions {
  const hasOwnModel = model?.module !== undefined;
  const keepsTransactions = hasOwnModel || model?.name === 'multi-register';
  // Infer missing writes from reads only if the model has a `write` operation.
  const addsWhatWasRead = model === undefined || model.operations.includes('write');
  const { initial, independent, fields, missing } = options;
  return {
    ...(initial === undefined ? {} : { initial: initialState(initial) }),
    ...(independent === undefined ? {} : { independent }),
    ...(fields === undefined ? {} : { fields }),
    ...(missing === undefined ? {} : { missing }),
    addsWhatWasRead,
    hasOwnModel,
    ...(keepsTransactions ? { keepsTransactions } : {}),
  };
}

async function modelNamedBy(name: string | undefined): Promise<RegisteredModel | undefined> {
  if (name === undefined) return undefined;
  if (isModelFile(name)) return loadModel(name);
  const model = modelNamed(name);
  if (model !== undefined) return model;
  const names = registeredModels.map((model) => model.name).join(', ');
  throw new UsageError(`unknown model "${name}"; use one of ${names}`);
}

function initialState(argument: string): unknown {
  const value = jsonIn(argument);
  if (value !== undefined) return value;
  if (!existsSync(argument)) {
    throw new UsageError(
      `--initial takes a JSON value or a JSON file, and ${argument} is neither; ` +
        `a string needs quotes: --initial '"${argument}"'`,
    );
  }
  const parsed = jsonIn(orUsageError(`--initial ${argument}`, () => readText(argument)));
  if (parsed === undefined) throw new UsageError(`--initial ${argument}: the file is not JSON`);
  return parsed;
}

function jsonIn(text: string): unknown {
  try {
    return parseJson(text);
  } catch {
    return undefined;
  }
}
