/** The data of a conformance table: how a store meets each documented behaviour of the etcd API. */
import type { Category } from '../../models/check';
import type { Excused } from './excuses';

/**
 * `differs`: it is not as in etcd, but violates no document. `unsupported`: the store rejects the
 * request. `wrong` includes a crash and an internal error.
 */
export type ApiResult = 'works' | 'differs' | 'unsupported' | 'wrong' | 'noResponse' | 'notTested';

/** A program that relies on more of etcd's behaviour than is documented. */
export type Dependent = "etcd's client" | 'Kubernetes';

/** The field `answer` for each result. Programs read it, and it is older than `result`. */
export const answers = {
  works: 'etcd',
  differs: 'other',
  unsupported: 'refused',
  wrong: 'other',
  noResponse: 'other',
  notTested: 'notAsked',
} as const satisfies Record<ApiResult, string>;

export interface ApiSource {
  readonly name: string;
  readonly url: string;
}

export interface ApiTableRow extends Excused {
  readonly area: string;
  /** The stable id of the behaviour that this row tests. */
  readonly what: string;
  readonly title: string;
  readonly result: ApiResult;
  readonly answer: (typeof answers)[ApiResult];
  /** How the response differs, or why the request was rejected or not sent. */
  readonly how?: string;
  /** For a row that fails: how severe that is. */
  readonly category?: Category;
  /** For a row that fails: what its smallest plan shows, if it has one. */
  readonly defect?: string;
  /** The id of an earlier row that fails with the same plan. */
  readonly sameAs?: string;
  /** For a row that differs: the programs that are known to depend on etcd's behaviour. */
  readonly dependents?: readonly Dependent[];
  /** Where the behaviour is documented. */
  readonly source: ApiSource;
  /** Set if Kubernetes works without this behaviour. */
  readonly isOptional?: true;
  /** The result of the baseline. Set by `--baseline`. */
  readonly before?: ApiResult;
  /** The requests and responses. Set by `--only`. */
  readonly trace?: readonly string[];
}

/** A hang or a crash that no single row causes. */
export interface ApiIncident extends Excused {
  readonly kind: string;
  readonly observed: string;
  /** The requests before it, and the log of a crash. */
  readonly lines: readonly string[];
}

export interface ApiRows {
  readonly target: string;
  /** The version that the store reports; empty if it reports none. */
  readonly version: string;
  readonly profile: 'etcd' | 'kubernetes';
  /** For that profile: the releases of Kubernetes whose requests were sent. */
  readonly kubernetesVersions?: readonly string[];
  readonly findings: readonly ApiTableRow[];
  readonly incidents: readonly ApiIncident[];
  /** Why rows were left untested that the target would have allowed. */
  readonly stopReason?: string;
}

/** Whether a row fails the run. An unsupported one does only if Kubernetes needs it. */
export function isFailedRow(
  { result, isOptional }: Pick<ApiTableRow, 'result' | 'isOptional'>,
  profile: ApiRows['profile'],
): boolean {
  const isNeeded = profile === 'kubernetes' && !isOptional;
  return result === 'wrong' || result === 'noResponse' || (result === 'unsupported' && isNeeded);
}

/** Counts the failed rows and the incidents that known.yaml does not accept. */
export function unacceptedCount({ findings, incidents, profile }: ApiRows): number {
  const failures = [...incidents, ...findings.filter((row) => isFailedRow(row, profile))];
  return failures.filter(({ known }) => known === undefined).length;
}
