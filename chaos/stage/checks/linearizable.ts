/** Turns the linearizability checker's verdict into a check result with a counterexample. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import {
  EXPLAIN_MS_DEFAULT,
  linearizable,
  violationOfModel,
  type ModelResult,
  type Violation,
} from '../../../models';
import { maskedResult } from '../../../reports/result/maskedResult';
import type { History } from '../../../src/history';
import {
  responseEvidence,
  contradictionLines,
  contradictionOf,
  failed,
  inconclusive,
  passed,
  skipped,
  type CheckResult,
  type Counterexample,
} from '../../../reports';
import { writeCheckPage } from '../../../reports/write/html/checkPage';
import { heapUse } from '../../../src/base/runtime/heapUse';
import { counterexampleOf, findingForViolation } from './ruleCheckResult';

export interface ModelContext {
  readonly history: History;
  /** The workload's guarantee, used as the title of the `linearizable` check. */
  readonly promise: string;
  /** Name of the history in the report. */
  readonly name: string;
  /** How many operations overlapped a fault. */
  readonly racing: number;
  readonly replay: string;
  /** Directory for the counterexample page. */
  readonly directory: string;
}

/** The clock and heap usage of this process, which the checker needs for its limits. */
export const checkerRuntime = { now: (): number => performance.now(), heap: heapUse };

export function modelCheckResult(result: ModelResult, context: ModelContext): CheckResult {
  const { history, promise, racing } = context;
  const { verdict, operations, reason = 'could not decide' } = result.verdict;
  const check = result.check === linearizable ? { ...linearizable, title: promise } : result.check;
  if (result.isSkipped) return { ...skipped(check, reason), reason };
  const counts = { ...responseEvidence(history.operations), 'raced with a fault': racing };
  const evidence = { operations, counts };
  if (verdict === 'ok') return passed(check, evidence);
  if (verdict === 'unknown') return inconclusive(check, evidence, reason);
  const { follows, violation = violationOfModel(result, history) } = result;
  const finding = findingForViolation(history, check, violation);
  const failure = failed(
    check,
    evidence,
    finding,
    explain(result, violation, check.title, context),
  );
  return {
    ...failure,
    ...(violation.culprit === result.counterexamples[0]?.culprit && { reason: reasonOf(result) }),
    ...(finding.kind === 'doubled' && { shows: 'doubled' }),
    ...(follows !== undefined && { symptomOf: follows }),
  };
}

function reasonOf({ verdict }: ModelResult): string {
  const failing = verdict.partitions.filter((part) => part.verdict === 'fail');
  const keys = failing.map(({ key }) => key).filter((key) => key !== undefined && key !== '');
  const keySuffix = keys.length === 0 ? '' : ` (${keys.join(', ')})`;
  return `no order of the operations explains all responses${keySuffix}`;
}

/**
 * Returns the smallest counterexample of each failing key, and writes them to an HTML page. If none
 * of them is about the operation in `violation`, returns the operations that `violation` lists.
 */
function explain(
  { id, model, verdict, counterexamples }: ModelResult,
  violation: Violation,
  title: string,
  { history, name, replay, directory }: ModelContext,
): Counterexample {
  const options = { ...checkerRuntime, budgetMs: EXPLAIN_MS_DEFAULT, counterexamples };
  const picture = model.picture(history, verdict, options);
  const page = `${id}.html`;
  mkdirSync(directory, { recursive: true });
  const text = writeCheckPage(
    maskedResult({ title: `${name}: ${title}`, history, picture, rules: [] }),
  );
  writeFileSync(join(directory, page), text);
  const links = { history: name, page, replay: `${replay} --model ${model.name}` };
  const primary = counterexamples.find(({ culprit }) => culprit === violation.culprit);
  if (primary === undefined) return { ...counterexampleOf(violation, name), ...links };
  const contradictions = [primary, ...counterexamples.filter((item) => item !== primary)].map(
    (item) => contradictionOf(item, model.describeOperation),
  );
  return {
    title: primary.message,
    lines: contradictions
      .map((item) => contradictionLines(item, { timed: true }))
      // Drop the first line of the first counterexample, since it is used as the title.
      .flatMap((lines, i) => (i === 0 ? lines.slice(1) : ['', ...lines])),
    contradictions,
    operationIds: contradictions.flatMap(({ operations }) => operations.map((item) => item.id)),
    ...links,
  };
}
