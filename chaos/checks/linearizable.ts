/** The result of a model as a property of a run, with its evidence and its counterexample. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { explainMsDefault, type ModelResult } from '../../models';
import type { History } from '../../src/history';
import {
  answeredCount,
  contradictionLines,
  contradictionOf,
  type PropertyResult,
} from '../../reports';
import { writeCheckPage } from '../../reports/checkPage';
import { heapUse } from '../../src/runtime/heapUse';

export interface ModelContext {
  readonly history: History;
  /** What the workload promises: the title of `linearizable`. */
  readonly promise: string;
  /** Name of the history in the report. */
  readonly name: string;
  /** How many operations overlapped a fault. */
  readonly racing: number;
  readonly replay: string;
  /** Where the page goes that shows why there is no order. */
  readonly directory: string;
}

/** The clock and the heap of this process, for the judge. */
export const surroundings = { now: (): number => performance.now(), heap: heapUse };

export function propertyOfModel(result: ModelResult, context: ModelContext): PropertyResult {
  const { history, promise, racing } = context;
  const { id, isSkipped } = result;
  const { verdict, operations, reason = 'could not decide' } = result.verdict;
  const title =
    id === 'linearizable' ? promise : 'Each answer carries the revision at which it was true';
  if (isSkipped) return { id, title, evidence: {}, verdict: 'skipped', reason };
  const counts = { ...answeredCount(history.operations), 'raced with a fault': racing };
  const base = { id, title, evidence: { operations, counts }, verdict };
  if (verdict === 'ok') return base;
  return { ...base, ...(verdict === 'fail' ? failure(result, title, context) : { reason }) };
}

/** The smallest counterexample of each key that has one, and the page that shows them. */
function failure(
  { id, model, verdict, counterexamples }: ModelResult,
  title: string,
  { history, name, replay, directory }: ModelContext,
): Pick<PropertyResult, 'reason' | 'shows' | 'counterexample'> {
  const failed = verdict.partitions.filter((part) => part.verdict === 'fail');
  const keys = failed.map(({ key }) => key).filter((key) => key !== undefined && key !== '');
  const where = keys.length === 0 ? '' : ` (${keys.join(', ')})`;
  const reason = `no order of the operations explains all answers${where}`;
  const options = { ...surroundings, budgetMs: explainMsDefault, counterexamples };
  const picture = model.picture(history, verdict, options);
  const contradictions = counterexamples.map((one) =>
    contradictionOf(one, model.describeOperation),
  );
  const page = `${id}.html`;
  mkdirSync(directory, { recursive: true });
  const text = writeCheckPage({ title: `${name}: ${title}`, history, picture, rules: [] });
  writeFileSync(join(directory, page), text);
  return {
    reason,
    ...(verdict.explanation?.isDoubled && { shows: 'doubled' }),
    counterexample: {
      title: contradictions[0]?.message ?? verdict.explanation?.message ?? reason,
      lines: contradictions
        .map((one) => contradictionLines(one, { timed: true }))
        // The title says the first sentence.
        .flatMap((lines, i) => (i === 0 ? lines.slice(1) : ['', ...lines])),
      contradictions,
      history: name,
      page,
      operationIds: contradictions.flatMap(({ operations }) => operations.map((one) => one.id)),
      replay: `${replay} --model ${model.name}`,
    },
  };
}
