/** The error of a failed property: a summary, the trace, and how to reproduce it. */

import { counted } from '../base/helpers/words';
import type { History } from '../history';
import type { Plan } from './plan';
import type { TraceStep } from './runTrace';
import { foldedTraceLines, fullTraceLines, shortTraceLines } from './traceLines';
import { planToJson } from './writtenPlan';
import { clusterText } from './drawnCluster';

export interface FailureParts {
  /** One-sentence summary of the failure. */
  readonly message: string;
  readonly steps: readonly TraceStep[];
  /** Whether the message includes the full trace, however long it is. */
  readonly hasFullTrace: boolean;
  readonly plan: Plan;
  readonly history: History;
  readonly seed: number;
  readonly path: string;
  readonly cases: number;
  readonly shrinks: number;
  /** Additional remarks, for example that the run is not reproducible. */
  readonly notes: readonly string[];
  /** The state of the members at the failure. */
  readonly details: readonly string[];
  readonly diagram: string | undefined;
}

/** Thrown when a plan fails; it has `plan`, `history`, `seed`, `path`, `story` and `diagram`. */
export class PropertyFailure extends Error {
  override readonly name = 'PropertyFailure';
  /** The smallest failing plan found. Add it to `examples` to keep it as a regression test. */
  readonly plan: Plan;
  readonly history: History;
  readonly seed: number;
  readonly path: string;
  /** The message, without the advice on how to reproduce the failure. */
  readonly summary: string;
  /** The full trace of the run, one step per line. */
  readonly story: string;
  /** The trace with its repetitions folded, followed by the state of the members. */
  readonly foldedStory: string;
  /** The path of the HTML page with the sequence diagram, if one was written. */
  readonly diagram: string | undefined;

  constructor(parts: FailureParts) {
    const summary = summaryOf(parts);
    super(`${summary}\nTo reproduce: ${reproductionsOf(parts)}`);
    this.summary = summary;
    this.plan = parts.plan;
    this.history = parts.history;
    this.seed = parts.seed;
    this.path = parts.path;
    this.diagram = parts.diagram;
    this.story = fullTraceLines(parts.steps).join('\n');
    this.foldedStory = [...foldedTraceLines(parts.steps), '', ...parts.details].join('\n');
  }
}

/** Maximum length of a plan printed in the message. Longer plans are only in `error.plan`. */
const PLAN_LENGTH_MAX = 400;

function reproductionsOf({ seed, path, plan }: FailureParts): string {
  const written = planToJson(plan);
  const example = written === undefined || written.length > PLAN_LENGTH_MAX ? undefined : written;
  return [
    ...(path === '' || path.startsWith('{') ? [] : [`{ seed: ${seed}, path: '${path}' }`]),
    example === undefined ? "this error's `plan` in `examples`" : `{ examples: [${example}] }`,
  ].join(', or as a regression test: ');
}

function summaryOf(parts: FailureParts): string {
  const { message, steps, hasFullTrace, cases, shrinks, notes, plan } = parts;
  return [
    message,
    ...(plan.cluster ? [`Cluster: ${clusterText(plan.cluster)}`] : []),
    '',
    ...(hasFullTrace ? fullTraceLines(steps) : shortTraceLines(steps)),
    '',
    ...parts.details,
    ...notes,
    ...(parts.diagram === undefined ? [] : [`Sequence diagram: ${parts.diagram}`]),
    `Failed on case ${cases}, shrunk ${counted(shrinks, 'time')}.`,
  ].join('\n');
}

/**
 * Thrown when no plan failed, but the test covered too little or was inconclusive. For example, an
 * operation never succeeded, or an enabled fault never fired.
 */
export class NoEvidence extends Error {
  override readonly name = 'NoEvidence';
}
