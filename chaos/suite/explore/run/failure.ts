/** What can go wrong in a case. */
import type { Crash, FindingKind } from '../../../../models';
import type { Request, Step } from '../plan/plan';

export const kinds = {
  unauthorized: {
    kind: 'unauthorized',
    failureTitle: 'A request was served although the roles of its user do not permit it',
    category: 'access',
  },
  denied: {
    kind: 'wrongly-denied',
    failureTitle: 'A request was denied although the roles of its user permit it',
    category: 'api',
    effect: 'Clients cannot use permissions that they were granted.',
  },
  broken: {
    kind: 'broken-feature',
    failureTitle: 'A request kept failing although its member served reads',
    category: 'outage',
    effect: 'Clients of that member cannot use this part of the API.',
  },
  members: {
    kind: 'wrong-members',
    failureTitle: 'The member list does not match the changes that were acknowledged',
    category: 'outage',
  },
} as const satisfies Readonly<Record<string, FindingKind>>;

export interface Failure {
  readonly kind: FindingKind;
  /** Names what was wrong, without any value. Shrinking keeps it the same. */
  readonly symptom: string;
  readonly expected: string;
  readonly actual: string;
  /** Whether a busy machine could have caused it, so that it counts only if it recurs. */
  readonly needsRepeat: boolean;
  /** Whether something did not happen within a time limit. Default false. */
  readonly isTimeout?: boolean;
  /** Whether the options of the failing request tell this defect from others. Default false. */
  readonly dependsOnRequest?: boolean;
  readonly crash?: Crash;
  /** The step that showed the failure. The runner sets it, if there is one. */
  readonly step?: Step | undefined;
  /** The request of that step as it was sent, with the revisions that it had then. */
  readonly sent?: Request;
}

export function isAboutPermissions({ kind }: Failure): boolean {
  return kind === kinds.unauthorized || kind === kinds.denied;
}

/** Ends a case with a failure. */
export class CaseFailure extends Error {
  constructor(readonly failure: Failure) {
    super(failure.actual);
  }
}
