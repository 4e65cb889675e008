/**
 * The record of a build: facts about its behaviour, which judge nothing.
 *
 * Invariant: the name of a part, and the subject, form and conditions of a fact, identify it in
 * stored records. Whoever changes what a part does or observes must rename what that affects.
 */
import { findingKinds, findingOf } from '../../../models';
import type { Size } from '../../../models/check';
import type { ApiTable } from '../../../reports';
import type { OpenedBuild } from '../../plans/search/openBuild';
import { crashesIn, crashFinding, crashOf, withoutCaller } from '../../stage/checks/crash';
import type { Plan } from '../../plans/format/plan';
import type { MakeCluster, ProvenFinding } from '../../stage';
import { crashExcerpt } from '../../cluster/targets/logs/exitReason';
import type { TargetChoice } from '../../cluster/targets/makeTarget';
import type { RunningCluster } from '../../cluster/targets/target';
import type { Validated } from '../table/results';
import type { Seen } from '../sampleCalls/seen';

/** Stands in a stored record for a value that differed between two runs of the build. */
export const VARIES = '(varies)';

export interface StoredFact {
  /** A call such as `Range`, a row, an activity or a listener. */
  readonly subject: string;
  /** How the request differs from the ordinary one. Default: it does not. */
  readonly form?: string;
  /** Who asked, by which way and in which state, unless that was the plainest. Default none. */
  readonly conditions?: readonly string[];
  readonly seen: Seen;
}

/** In the order in which their changes are listed. A `crash` stands for a hang or a leak too. */
export const factKinds = [
  'crash',
  'upgrade',
  'flag',
  'call',
  'certificate',
  'row',
  'files',
  'metric',
  'counter',
  'allocation',
] as const;

export interface Fact extends StoredFact {
  readonly kind: (typeof factKinds)[number];
  /** For a row: its title, and the errors that it got. */
  readonly row?: {
    readonly title: string;
    readonly errors: readonly string[];
  };
  /** For a step of a plan: the plan up to it, and whether later steps depend on its result. */
  readonly step?: { readonly plan: Plan; readonly mayWrite: boolean };
}

export function keyOf({ subject, form = '', conditions = [] }: StoredFact): string {
  return [subject, form, ...conditions].join('|');
}

/** A crash, a hang or a leak, with the subject that was being recorded, if that is known. */
export interface Incident extends ProvenFinding {
  readonly subject?: string | undefined;
  /** The one request that has caused it, if that is known. */
  readonly request?: Fact | undefined;
}

/** Returns an incident's signature without its caller, which a patch may change for one crash. */
export function crashLocationOf({ finding }: Incident): string {
  return withoutCaller(finding.signature);
}

/** What a stored record keeps of one part. */
export interface StoredPart {
  readonly facts: ReadonlyMap<string, StoredFact>;
  /** The locations of the incidents. */
  readonly signatures: readonly string[];
  /** The size of each leak among them. Older records have none. */
  readonly sizes?: Readonly<Record<string, Size>> | undefined;
  /** For the part of a plan: that plan, as a plan file has it. Older records have none. */
  readonly plan?: object | undefined;
  /** Why the part ended early, if it did. */
  readonly failure?: string | undefined;
  /** Set for a record of format 1, whose facts have no details. */
  readonly lacksDetails?: boolean;
}

export type StoredRecord = ReadonlyMap<string, StoredPart>;

/** The result of one run of a part. */
export class Recording implements StoredPart {
  readonly facts = new Map<string, Fact>();
  readonly incidents: Incident[] = [];
  /** The reason for each request or step that was left out. */
  readonly skipped: string[] = [];
  failure: string | undefined;
  /** What was thrown, if anything was. */
  error: Error | undefined;
  /** Set if the failure says nothing about the store's behaviour, as on a busy machine. */
  isInconclusive = false;
  /** The table, if the part has made one. */
  validated: Validated | undefined;
  /** What a cache keeps of that table. */
  table: ApiTable | undefined;
  /** The flags that the part has asked for, and that the store has. */
  readonly flags: string[] = [];

  get signatures(): readonly string[] {
    return this.incidents.map(crashLocationOf);
  }

  get sizes(): Readonly<Record<string, Size>> {
    const measured = this.incidents.filter(({ finding }) => finding.size !== undefined);
    return Object.fromEntries(measured.map((one) => [crashLocationOf(one), one.finding.size!]));
  }

  add(fact: Fact): void {
    this.facts.set(keyOf(fact), fact);
  }

  /** Adds that a member did not serve after its restart, although it has not crashed. */
  addNoService(lines: Incident['lines']): void {
    const title = 'A member did not serve after its restart';
    const names = { signature: 'no-service-after-restart', title, observed: title };
    this.incidents.push({ finding: findingOf(findingKinds.hang, names), lines });
  }

  /** Adds the first crash of a cluster, and returns whether it has had one. */
  addCrashOf(cluster: RunningCluster, action: string, subject?: string, request?: Fact): boolean {
    const [exit] = crashesIn(cluster);
    if (exit === undefined) return false;
    const lines = [action, `the log of ${exit.member}:`, ...crashExcerpt(exit.logTail)];
    const finding = crashFinding(crashOf(exit), 'explore', subject ? { trigger: 'client' } : {});
    this.incidents.push({ finding, lines, subject, request });
    return true;
  }
}

export interface PartContext {
  readonly choice: TargetChoice;
  readonly makeCluster: MakeCluster;
  readonly open: () => Promise<OpenedBuild>;
  /** Makes the conformance table, or the rows with these ids. */
  readonly table: (only: readonly string[] | undefined) => Promise<Validated>;
  /** Returns those flags that both builds of a comparison have, as this one spells them. */
  readonly allowed: (flags: readonly string[]) => Promise<string[]>;
  /** The flags of the other build or of the stored record, if they are known. */
  readonly otherFlags?: Seen | undefined;
  readonly isKubernetes: boolean;
  readonly directory: string;
  readonly signal: AbortSignal;
  /** The facts that a rerun needs; for a crash, all of its subject. Default: all. */
  readonly only?: readonly Fact[] | undefined;
  /** The incidents of this part that the other record has, or in a rerun the first run. */
  readonly proven: readonly string[];
  /** The recording of the part that this one comes `after`. */
  readonly earlier?: Recording | undefined;
}

/** Facts that are recorded together. Each part has its own clusters, so it can run again alone. */
export interface Part {
  readonly name: string;
  /** Whether a pass needs it even under a short deadline. Default false. */
  readonly isEssential?: boolean;
  /** Set for the parts that show most changes. They run before the others. */
  readonly isLeading?: true;
  /** Set if it takes so long that it must start early, and go on beside the part that is alone. */
  readonly isLong?: true;
  /** Set if its facts depend on the other build too, so that no cache may keep them. */
  readonly needsBoth?: true;
  /** Set for an essential part whose time limits the load of others would exceed. It runs last. */
  readonly isAlone?: true;
  /** Returns what can still be compared of a record that has this part under an earlier name. */
  readonly fromOlder?: (record: StoredRecord) => StoredPart | undefined;
  /** The plan that it runs, if it runs one. A stored record keeps it. */
  readonly plan?: Plan;
  /** An essential part whose recording this one reads. */
  readonly after?: Part;
  /** @throws Unsupported if the target lacks what the whole part needs. */
  record(recording: Recording, context: PartContext): Promise<void>;
}
