/** Notes below a verdict: how values were interpreted, what was not checked, and hints. */

import type { Judgement, ModelResult, RegisteredModel } from '../../../models';
import type { History } from '../../history';
import { failedHint, initialHint, secondRunHint } from './readings';

export interface NoteOptions {
  /** The model that the user chose, if any; it can point out likely mistakes. */
  readonly model: RegisteredModel | undefined;
  /** The value of `--initial`, if it was given. */
  readonly initial?: string | undefined;
  readonly now: () => number;
}

export function notesOn(
  history: History,
  modelResult: Judgement['decisive'],
  { model, initial, now }: NoteOptions,
): readonly string[] {
  const { readings = [], meta } = history;
  // raft-crucible's own runs record fields that models ignore on purpose, so do not note those.
  const isOwnRun = meta['judge'] !== undefined;
  const unchecked = isOwnRun ? [] : (modelResult?.model.unjudged(history) ?? []);
  const mistakes = model?.mistakesIn?.(history) ?? [];
  const scope = model?.guarantee ? [`${model.name} was checked per key, not across keys`] : [];
  const notes = [...scope, ...readings, ...unchecked, ...mistakes];
  if (modelResult?.verdict.verdict !== 'fail') return notes;
  const { tooStrict } = modelResult.model;
  const hints = [...hintsOn(history, modelResult, initial, now), secondRunHint(history), tooStrict];
  return [...notes, ...hints.filter((hint) => hint !== undefined)];
}

/** Returns hints that would explain the whole failure as a recording or setup mistake. */
function hintsOn(
  history: History,
  { model, verdict, counterexamples }: ModelResult,
  initial: string | undefined,
  now: () => number,
): readonly (string | undefined)[] {
  if (initial !== undefined) return [];
  const hint = initialHint(history, model, now);
  const { explanation } = verdict;
  // Skip the hint about failed writes that took effect if the counterexample already shows one.
  const namesFailedWrite = counterexamples[0]?.context.some(({ outcome }) => outcome === 'fail');
  if (hint !== undefined || namesFailedWrite) return [hint];
  return [failedHint(history, model, explanation?.operation, now)];
}
