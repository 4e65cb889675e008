/** Loads a user's model for `crucible check --model ./mine.js`: the default or `model` export. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import {
  checkModel,
  guardedModel,
  ModelError,
  registerModel,
  type Model,
  type RegisteredModel,
} from '../../models';
import type { Operation } from '../history';

/** A model file cannot be used; the message names the file. */
export class ModelFileError extends Error {}

/** Distinguishes a path like `./mine.js` from the name of a built-in model. */
export function isModelFile(name: string): boolean {
  return /[/\\]|\.[cm]?[jt]s$/.test(name);
}

const modelCache = new Map<string, Promise<RegisteredModel>>();

/** Loads and caches a model file. @throws ModelFileError if it exports no usable model. */
export function loadModel(file: string): Promise<RegisteredModel> {
  const path = resolve(file);
  const cached = modelCache.get(path) ?? load(path, file);
  modelCache.set(path, cached);
  return cached;
}

async function load(path: string, file: string): Promise<RegisteredModel> {
  if (!existsSync(path)) throw new ModelFileError(`${file}: no such file`);
  let exported: unknown;
  try {
    exported = await import(pathToFileURL(path).href);
  } catch (error) {
    const hint = /\.[cm]?ts$/.test(file) ? ' (compile it to JavaScript first)' : '';
    throw new ModelFileError(`${file}: cannot be loaded${hint}: ${(error as Error).message}`);
  }
  const model = modelIn(exported);
  if (model === undefined) {
    throw new ModelFileError(
      `${file}: must export a model, { name, init, step }, as its default or as "model"`,
    );
  }
  const tooStrict =
    'if the model may be wrong, test it with checkModel (docs/write-tests/models.md)';
  const registration = { summary: `from ${file}`, tooStrict };
  return {
    ...registerModel(loadedModel(model), registration),
    module: path,
    mistakesIn: ({ operations }) => mistakesIn(loadedModel(model), operations),
  };
}

/** Finds the model among a module's exports; CommonJS nests them in `default`, even twice. */
function modelIn(exported: unknown): Model<unknown> | undefined {
  const { default: first, model } = (exported ?? {}) as Record<string, unknown>;
  const inner = (first ?? {}) as Record<string, unknown>;
  return [model, first, inner['model'], inner['default']].find(isModel);
}

function isModel(value: unknown): value is Model<unknown> {
  const { name, init, step } = (value ?? {}) as Partial<Model<unknown>>;
  return typeof name === 'string' && typeof init === 'function' && typeof step === 'function';
}

/** Wraps a model so that its errors name the operation, like those of built-in models. */
function loadedModel(model: Model<unknown>): Model<unknown> {
  const step = (state: unknown, operation: Operation): unknown => {
    try {
      return model.step(state, operation);
    } catch (error) {
      if (error instanceof ModelError) throw error;
      throw new ModelError(operation, `the model ${model.name} threw ${String(error)}`);
    }
  };
  return guardedModel({ ...model, step });
}

/** Number of operations to test a user's model on; enough to expose a mistake in every step. */
const TRIED_OPERATIONS = 200;
const TRIED_STATES = 50;

/** Returns warnings about definite or likely mistakes of the model on these operations. */
function mistakesIn(model: Model<unknown>, operations: readonly Operation[]): readonly string[] {
  let returnsNull = false;
  const step = (state: unknown, operation: Operation): unknown => {
    const next = model.step(state, operation);
    returnsNull ||= next === null && model.init() !== null;
    return next;
  };
  const sample = operations.slice(0, TRIED_OPERATIONS);
  const mistakes = checkModel({ ...model, step }, sample, { statesMax: TRIED_STATES });
  const nullWarning = 'null counts as a state: return ILLEGAL (undefined) to forbid a response';
  return [...mistakes.slice(0, 1), ...(returnsNull ? [nullWarning] : [])].map(
    (mistake) => `the model ${model.name} may be wrong: ${mistake}`,
  );
}
