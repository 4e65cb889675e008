/** Checks the history of custom clients against their model, and says how to repeat that check. */
import { join } from 'node:path';

import { checkerRuntime, modelCheckResult } from '../stage/checks/linearizable';
import { ruleCheckResult } from '../stage/checks/ruleCheckResult';
import { ruleCheckResults } from '../stage/checks/rules';
import { chaosDefaults } from '../stage/options';
import type { Stage } from '../stage';
import {
  builtInModelLike,
  guardedModel,
  judge,
  modelNamed,
  registerModel,
  type Model,
  type RegisteredModel,
} from '../../models';
import type { CheckResult } from '../../reports';
import { shellWord } from '../../src/base/helpers/shell';
import type { History, HistoryMeta } from '../../src/history';

/** The limit for a check during a sweep, and for one after a timeout, which must end soon. */
const SHORT_CHECK_LIMIT_MS = 5_000;

interface Context {
  readonly name: string;
  readonly history: History;
  readonly racing: number;
  /** Whether the clients go on, so that their whole history is checked later. */
  readonly isInterim: boolean;
}

/** Names the model for the history file. `crucible check` takes `model` for a built-in one. */
export function metaOf<State>(model: Model<State>): HistoryMeta {
  const isNamesake = modelNamed(model.name) !== undefined && !builtInModelLike(model);
  return isNamesake ? { customModel: model.name } : { model: model.name };
}

export function registered<State>(model: Model<State>): RegisteredModel {
  const guarded = builtInModelLike(model) ? model : guardedModel(model);
  return registerModel(guarded, { summary: model.name });
}

export function checkAgainstModel<State>(
  stage: Stage,
  customModel: Model<State>,
  context: Context,
): readonly CheckResult[] {
  const { name, history } = context;
  const { checkLimitMs = chaosDefaults.checkLimitMs, signal } = stage.options;
  const budgetMs = signal?.aborted || context.isInterim ? SHORT_CHECK_LIMIT_MS : checkLimitMs;
  const limits = { ...checkerRuntime, budgetMs };
  const { verdict, decisive, rules } = judge(history, {
    ...limits,
    model: registered(customModel),
  });
  // A built-in model can have options that its name does not carry, so try it before naming it.
  const builtIn = verdict === 'fail' ? builtInModelLike(customModel) : undefined;
  const isReproduced =
    builtIn && judge(history, { ...limits, model: builtIn, explains: false }).verdict === 'fail';
  const directory = join(stage.options.directory ?? '.', name);
  const command = `crucible check ${shellWord(join(directory, 'history.jsonl'))}`;
  const replay = `${command} --model ${isReproduced ? customModel.name : './YOUR-MODEL.js'}`;
  const promise = `The history is linearizable for the model ${customModel.name}`;
  const losses = rules.filter(({ violation }) => violation?.counts?.['lost'] !== undefined);
  const results = [
    ...losses.map((loss) =>
      ruleCheckResult(loss, { name, history, evidence: { operations: loss.looked } }),
    ),
    modelCheckResult(decisive!, { ...context, promise, directory, replay: command }),
  ];
  return results.map((result) => {
    if (result.verdict !== 'fail') return result;
    const counterexample = result.counterexample && { ...result.counterexample, replay };
    return { ...result, ...(counterexample && { counterexample }) };
  });
}

/** Checks the history of built-in clients that still run, with the options that it records. */
export function checkRunningClients(
  stage: Stage,
  name: string,
  recorded: History,
): readonly CheckResult[] {
  const limits = { ...checkerRuntime, budgetMs: SHORT_CHECK_LIMIT_MS };
  const { models, rules, history } = judge(recorded, limits);
  const directory = join(stage.options.directory ?? '.', name);
  const replay = `crucible check ${shellWord(join(directory, 'history.jsonl'))}`;
  const promise = 'The history is linearizable';
  const context = { name, history, racing: 0, promise, directory, replay };
  return [
    ...models.map((result) => modelCheckResult(result, context)),
    ...ruleCheckResults(rules, context),
  ];
}
