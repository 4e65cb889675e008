/**
 * Types for checks and their findings.
 *
 * Reports rank, group and match findings by their structured fields. Sentences are for display
 * only; no code parses them.
 */
import type { Controls } from './controls';

/** The categories of defect, most severe first. A user-defined check has the category `other`. */
export const categories = [
  'data',
  'outage',
  'reads',
  'access',
  'locks',
  'events',
  'resources',
  'other',
  'api',
] as const;

export type Category = (typeof categories)[number];

/** Returns the severity rank of a category; the most severe has rank 0. */
export function rankOf(category: Category): number {
  return categories.indexOf(category);
}

/** A kind of defect. Kinds that several checks can report are in `findingKinds.ts`. */
export interface FindingKind {
  /** A stable name. Failures of one kind on one store are reported as one finding. */
  readonly kind: string;
  /** Set if the kind has several causes, which known.yaml must accept one by one. */
  readonly cause?: string;
  /** Headline of the finding in reports. It must be true of every failure of this kind. */
  readonly failureTitle: string;
  readonly category: Category;
  /** What defects of this kind mean for clients in general. Reports label it so. */
  readonly effect?: string;
}

/** What a check must have observed in order to pass. With less, it is inconclusive. */
export interface RequiredEvidence {
  /**
   * The minimum counts that a result needs in order to pass, such as `{ operations: 1 }`. With
   * `every`, the result must report at least one count, and all of its counts must be above 0.
   */
  readonly evidence: Readonly<Record<string, number>> | 'every';
  /** Set if passing also requires that the store responded to enough requests. */
  readonly needsResponses?: true;
}

export interface Check extends FindingKind, RequiredEvidence {
  /** Stable identifier, used in result.json, junit.xml and known.yaml. */
  readonly id: string;
  /** What is true when the check passes. */
  readonly title: string;
}

/** Input of `defineCheck`. `kind` defaults to the id; shared kinds are in `findingKinds`. */
export type CheckDefinition = Omit<Check, 'kind'> & Partial<Pick<Check, 'kind'>>;

export function defineCheck(definition: CheckDefinition): Check {
  return { kind: definition.id, ...definition };
}

/** The request, event or action that the check found to be wrong. */
export interface OffendingStep {
  readonly text: string;
  /** Id of the offending operation in the recorded history. */
  readonly operationId?: number;
  readonly member?: string;
  /** Start time of the offending step, in seconds on the history's clock. */
  readonly seconds?: number;
}

/** The last fault that was injected before the offending step. */
export interface PrecedingFault {
  readonly name: string;
  /** Whether the fault had not been healed yet. */
  readonly isActive: boolean;
}

/** A process of the store that exited although the test did not stop it. */
export interface Crash {
  /** Name of the crashed process: a member, or another process of the store. */
  readonly process: string;
  /** The signal or exit code: `SIGSEGV`, `exit code 2`. */
  readonly exit: string;
  /** Set if the process logged a panic, a data race or a sanitizer's report, and did not exit. */
  readonly hasSurvived?: true;
  /** The panic message, or else the last line of the process's log, quoted verbatim. */
  readonly reason?: string;
  /** If a secret is masked in `reason`: the patterns of upstream issues that it matched before. */
  readonly reasonPatterns?: readonly string[];
  /** Whether the log of the crashed process contains a panic or a fatal error. */
  readonly isPanic?: boolean;
  /** The function that panicked: `mvcc.(*store).restore`. */
  readonly function?: string;
  /** The line that panicked: `kvstore.go:412`. */
  readonly line?: string;
  /** The function that called it, outside of loggers and the runtime. */
  readonly caller?: string;
  /** Where earlier releases located the panic, if that was elsewhere: in a logger, say. */
  readonly formerPlace?: string;
  /** The signatures that earlier releases gave this panic, if they gave it others. */
  readonly formerSignatures?: readonly string[];
  /** What happened when the process was started again, if that was tried. */
  readonly afterRestart?: 'serves' | 'crashes' | 'hangs';
}

/** What it takes to trigger the defect: an ordinary client, an administrator or a fault. */
export type Trigger = 'client' | 'administrator' | 'fault';

/** Identifies one attempt of a search, such as one crash point of the scenario `crashes`. */
export interface Attempt {
  readonly scenario: string;
  /** The value of `--point` that repeats the attempt. */
  readonly point: string;
  /** The size of its cluster, which can differ from that of the run's first cluster. */
  readonly memberCount: number;
}

/** How many runs of a plan or a check reached a verdict, and how many of those had the defect. */
export interface Tally {
  readonly runs: number;
  readonly failures: number;
}

/** The runs that have decided whether the other build of a comparison has a defect too. */
export interface BuildRuns {
  readonly outcome: 'both' | 'only';
  readonly own: Tally;
  readonly other: Tally;
}

/** A cause that the check has established by itself. It does not change the finding's signature. */
export interface Explanation {
  /** The upstream issue that describes the cause. */
  readonly issueUrl: string;
  readonly remedy: string;
  readonly remedyUrl: string;
}

/**
 * A leak has the `bytes`, `objects`, `anonymous` bytes, `goroutines` and `files` of one repetition.
 * Unbounded memory has the `bytesPerWrittenByte`.
 */
export type Size = Readonly<Record<string, number>>;

/** Where a process has allocated what it keeps, and for which requests. */
export interface LeakDetails {
  /** The functions that allocate it, the largest first. It is empty without a profile. */
  readonly allocations: readonly string[];
  /** Those of them that are large enough to show in every run. */
  readonly mainAllocations: readonly string[];
  /** The requests that cause it. Each completes "for each". */
  readonly requests: readonly string[];
  /** The signatures that its requests give it, and those that another run might. */
  readonly otherSignatures: readonly string[];
}

export interface FindingDetails {
  /** One sentence that says what the check observed, as evidence for the finding. */
  readonly observed: string;
  readonly step?: OffendingStep;
  readonly fault?: PrecedingFault;
  /** The faults that remained in its plan, if that was shrunk to the end. */
  readonly neededFaults?: readonly string[];
  /** Set if the shrinking of its plan was cut short, which a replay continues. */
  readonly isUnfinished?: true;
  /** Set if a night had no time to compare it with the known defects. */
  readonly isPossiblyNew?: true;
  /** Quantities by name, such as `lost` for the number of lost writes. */
  readonly counts?: Readonly<Record<string, number>>;
  readonly expected?: string;
  readonly actual?: string;
  readonly crash?: Crash;
  readonly leak?: LeakDetails;
  /** The measured amount of a leak or of memory. An entry of known.yaml accepts twice as much. */
  readonly size?: Size;
  readonly explanation?: Explanation;
  /** Stable tags, such as request options, that tell apart defects found by the same check. */
  readonly traits?: readonly string[];
  /** What `controls` showed or, without them, what the steps of the test suggest. */
  readonly trigger?: Trigger;
  readonly controls?: Controls;
  /** Set by a scenario of many short attempts: the one that showed the defect. */
  readonly attempt?: Attempt;
  /** Set by `explore`: the path of the shrunk plan, which `--plan` runs again. */
  readonly planFile?: string;
  /** The content of a file from which later runs replay the defect. */
  readonly plan?: string;
  /** The names of the stored plan that this failure repeats, whatever its own signature is. */
  readonly aliases?: readonly string[];
  /** The signature that earlier releases gave it. Several defects may have had the same one. */
  readonly formerSignature?: string | undefined;
  /** The names of stored defects with the same symptom, from which the triage has told it apart. */
  readonly differsFrom?: readonly string[];
  /** For the failure of a plan: its symptom, its own kind, and the options of the wrong request. */
  readonly marks?: readonly string[];
  /** For a change of the record: a checksum of each fact that differs, with its new value. */
  readonly facts?: readonly string[];
  /** For a basic situation: the condition of plans that it has shown to fail, such as `restart`. */
  readonly breaks?: string;
  /** The title of the row of the conformance table that it reports. */
  readonly row?: string;
  /** The signature of the finding that probably explains it, such as that of a wrong row. */
  readonly explainedBy?: string;
  /** Set if the search has tried it on the other build, before any shrinking. */
  readonly builds?: BuildRuns;
  /** The failures that the triage has counted as this defect. */
  readonly absorbed?: readonly { readonly title: string; readonly count: number }[];
  /** True if the counterexample has only requests that Kubernetes sends. Otherwise unknown. */
  readonly isSentByKubernetes?: boolean | undefined;
}

export interface Finding extends FindingDetails {
  readonly kind: string;
  /**
   * Identifies the defect across runs, seeds and workloads; known.yaml matches by it. It contains
   * nothing that depends on the order of discovery, on timing or on generated values.
   */
  readonly signature: string;
  readonly title: string;
  readonly category: Category;
  readonly effect?: string;
}

/** A deviation from etcd's API fails a night only if it is a regression. */
export function isApiDeviation({ category }: Pick<Finding, 'category'>): boolean {
  return category === 'api';
}

/** Returns one cause of a kind. Unless it is as severe, it should have a category of its own. */
export function causeOfKind(
  base: FindingKind,
  cause: string,
  own: Partial<Pick<FindingKind, 'failureTitle' | 'category'>> = {},
): FindingKind {
  const { kind, failureTitle, category, effect } = base;
  // The effect of a kind is that of its worst cause.
  const hasEffect = effect !== undefined && own.category === undefined;
  return { kind, cause, failureTitle, category, ...(hasEffect && { effect }), ...own };
}

/** Builds a finding from its kind and details. A check can be passed as the kind. */
export function findingOf(
  { kind, cause, failureTitle, category, effect }: FindingKind,
  details: FindingDetails & Partial<Pick<Finding, 'signature' | 'title'>>,
): Finding {
  const names = cause
    ? { signature: `${kind}:${cause}`, formerSignature: kind }
    : { signature: kind };
  const base = {
    kind,
    ...(details.signature === undefined ? names : { signature: kind }),
    title: failureTitle,
    category,
  };
  return { ...base, ...(effect !== undefined && { effect }), ...details };
}
