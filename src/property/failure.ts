/**
 * What a failed property says: one sentence, the steps that led there, and how to see it again.
 */

import { counted } from '../basics/words';
import type { History } from '../history';
import type { Plan } from './plan';
import { storyLines, wholeStory } from './story';
import type { Step } from './story';
import { writtenText } from './writtenPlan';

export interface FailureParts {
  /** What is wrong, as a sentence. */
  readonly message: string;
  readonly steps: readonly Step[];
  /** Whether the message has all steps, however many there are. */
  readonly isWhole: boolean;
  readonly plan: Plan;
  readonly history: History;
  readonly seed: number;
  readonly path: string;
  readonly cases: number;
  readonly shrinks: number;
  /** What else is to be known: that the run cannot be repeated as it was, say. */
  readonly notes: readonly string[];
}

/** A store did what it must not do. Everything about it is there for programs too. */
export class PropertyFailure extends Error {
  override readonly name = 'PropertyFailure';
  /** The smallest plan that fails; give it as one of `examples` to keep it as a test. */
  readonly plan: Plan;
  readonly history: History;
  readonly seed: number;
  readonly path: string;
  /** Every step of the run, a line each. */
  readonly story: string;

  constructor(parts: FailureParts) {
    super(textOf(parts));
    this.plan = parts.plan;
    this.history = parts.history;
    this.seed = parts.seed;
    this.path = parts.path;
    this.story = wholeStory(parts.steps).join('\n');
  }
}

/** A longer plan is no line to copy; the error has it. */
const planMax = 400;

function textOf(parts: FailureParts): string {
  const { message, steps, isWhole, seed, path, cases, shrinks, notes, plan } = parts;
  const written = writtenText(plan);
  const example = written === undefined || written.length > planMax ? undefined : written;
  const ways = [
    ...(path === '' || path.startsWith('{') ? [] : [`{ seed: ${seed}, path: '${path}' }`]),
    example === undefined
      ? 'the plan of this error among `examples`'
      : `{ examples: [${example}] }`,
  ];
  return [
    message,
    '',
    ...(isWhole ? wholeStory(steps) : storyLines(steps)),
    '',
    ...notes,
    `Case ${cases}, made smaller ${counted(shrinks, 'time')}.`,
    `To repeat it: ${ways.join(', or for good ')}`,
  ].join('\n');
}

/** The runs passed, but they are no evidence: too little happened, or it could not be judged. */
export class NoEvidence extends Error {
  override readonly name = 'NoEvidence';
}
