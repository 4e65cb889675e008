/** What can go wrong in a case. */
import { findingKinds, type Crash, type FindingKind } from '../../../models';
import type { Check } from '../../../models/check';
import { crashSignature, describeCrash } from '../../stage/checks/crash';
import type { Correct } from '../../stage/script/correct';
import type { ProvenFinding } from '../../stage';
import type { Panic } from '../../cluster/targets/target';
import { kinds } from '../format/kinds';
import type { Request, Step } from '../format/plan';
import type { Symptom } from '../format/symptoms';
import type { RejectionCause } from './checking/expectedErrors';
import type { Reply } from './checking/reply';

export interface Failure {
  readonly kind: FindingKind;
  /** Names what was wrong, without any value. Shrinking keeps it the same. */
  readonly symptom: Symptom;
  /** The symptom that this failure has in the stored plans of earlier releases. */
  readonly formerSymptom?: Symptom;
  readonly expected: string;
  readonly actual: string;
  /** Whether a busy machine could have caused it, so that it counts only if it recurs. */
  readonly needsRepeat?: boolean;
  /** Whether something did not happen within a time limit. Default false. */
  readonly isTimeout?: boolean;
  /** Whether the options of the failing request tell this defect from others. Default false. */
  readonly dependsOnRequest?: boolean;
  /** Whether the model cannot follow the store after it. Default false. */
  readonly leavesWrongState?: boolean;
  /** What should have made the store reject a request that it served. */
  readonly ignored?: RejectionCause;
  readonly crash?: Crash;
  /** Tags for the finding, which distinguish defects with the same symptom. */
  readonly traits?: readonly string[];
  /** If a member exited as the plan allows, but in a wrong way: a text in its log. */
  readonly logText?: string;
  /** The step that showed the failure. The runner sets it, if there is one. */
  readonly step?: Step | undefined;
  /** A step that may show the failure alone, such as a request that the runner made itself. */
  readonly request?: Step | undefined;
  /** The request of that step as it was sent, with the revisions that it had then. */
  readonly sent?: Request;
  /** The member that got that request, and what it replied. */
  readonly member?: { readonly index: number; readonly name: string };
  readonly reply?: Reply;
  /** The finding of a ledger, which needs no further wording, and the check that it fails. */
  readonly proven?: ProvenFinding & { readonly check: Check };
  /** The wrong response that led to this failure, if the case would have gone on after that. */
  readonly explains?: Failure;
  /** The index of that step among the lines of the case. */
  readonly line?: number;
}

export function isAboutPermissions({ kind }: Failure): boolean {
  return kind === kinds.unauthorized || kind === kinds.denied;
}

export function failureOfCrash(crash: Crash): Failure {
  return {
    kind: findingKinds.crash,
    symptom: crashSignature(crash, 'explore') as Symptom,
    expected: 'no member exits',
    actual: describeCrash(crash),
    // A member may give up on purpose when its peers respond too late.
    needsRepeat:
      !/^(?:panic|fatal error|SIG|thread )/.test(crash.reason ?? '') &&
      !crash.function &&
      !crash.hasSurvived,
    crash,
  };
}

/** Returns a failure if a member has exited with a runtime error while it started or stopped. */
export function failureOfPanic(process: string, panic: Panic, exit: string): Failure | undefined {
  // Any other panic may be the store's way to reject its flags, or to give up.
  const isRuntimeError = /^(?:fatal error|panic: (?:runtime error|.* closed channel))/;
  if (!isRuntimeError.test(panic.reason ?? '')) return undefined;
  return failureOfCrash({ process, exit, ...panic, isPanic: true });
}

/** Ends a case with a failure. */
export class CaseFailure extends Error {
  /** `sinceMs` is the time just before the requests whose responses show the failure. */
  constructor(
    readonly failure: Failure,
    readonly sinceMs?: number,
    readonly correct?: Correct,
    readonly untilMs = performance.now(),
  ) {
    super(failure.actual);
  }
}

export interface KnownFailures {
  /** Whether a failure is a known defect, which should not end the case. */
  readonly isKnown: (failure: Failure) => boolean;
  /** Ends the case if a known wrong response comes from lost writes or diverged replicas. */
  readonly assertNoWorseCause: (known: CaseFailure) => Promise<void>;
}
