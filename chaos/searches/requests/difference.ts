/** What can go wrong in a request sequence. */
import type { Crash, findingKinds } from '../../../models';
import type { Script } from '../../../reports/runReport';
import type { Offence } from '../../reproduce/steps';
import { hasRestart, type Sequence } from '../../plans/draw/sequences';

/** A response that differs from etcd's. */
export interface ResponseDiff {
  readonly expected: string;
  readonly actual: string;
  /** Short name of the mismatch. Shrinking uses it to tell whether the failure is the same. */
  readonly wrong: string;
  /** The result of `mismatchIn`, if the response was compared with the model. */
  readonly field?: string;
  /** The general kind of defect (such as `lost` or `stale`) that this difference proves, if any. */
  readonly shows?: keyof typeof findingKinds | undefined;
  /** The member that got the last request. */
  readonly member?: string | undefined;
  /** Whether the store rejected the last request. */
  readonly isRejected?: boolean;
  /** When the requests with the wrong responses were made. */
  readonly offence?: Offence;
}

/** Returns a name such as `revision of put` for a mismatch in the last request's response. */
export function comparisonNameOf(sent: Sequence, wrong: string): string {
  return `${wrong} of ${sent.at(-1)?.f}${hasRestart(sent) ? ' after a restart' : ''}`;
}

/** A wrong response, crash or hang in one sequence. */
export interface SequenceFailure extends ResponseDiff {
  /** The requests up to the wrong response, each with its response. */
  readonly lines: readonly string[];
  /** The requests sent; the last one got the wrong response. */
  readonly sent: Sequence;
  readonly crash?: Crash;
  readonly script?: Script;
  /** The file from which `explore` repeats the sequence, once that has been written. */
  planFile?: string;
  /** The content of a file from which later runs replay the defect. */
  plan?: string;
}

export function isOutage({ crash, shows }: SequenceFailure): boolean {
  return crash !== undefined || shows === 'hang';
}
