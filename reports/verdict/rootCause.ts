/** One defect of a run, with all failed checks that it explains. */
import type { Category, Finding, Trigger } from '../../models/check';
import type { PropertyResult } from '../result/runReport';
import type { Upstream } from '../defects/upstream';
import type { KnownFailure } from './known/knownLines';
import type { PossibleVulnerability } from './vulnerability';

export interface RootCause {
  /** Identifies the kind of defect. It is stable across runs. */
  readonly key: string;
  /** Identifies the defect across runs: its upstream issue, or the signature of its finding. */
  readonly signature: string;
  readonly harm: Category;
  /** The finding of the failed check that shows the defect best (`witness`). */
  readonly finding: Finding;
  readonly title: string;
  /** The title of a crash with its request, for the outputs that may show that request. */
  readonly crashTitle?: string | undefined;
  /** The observation that proves the defect. */
  readonly seen: string;
  /** When the defect was observed, and after which fault. */
  readonly when: string | undefined;
  /** The impact, as far as it was measured; empty if it was not. */
  readonly effect: string;
  readonly upstream: Upstream | undefined;
  /** The known defect without an upstream issue, by whose name known.yaml can accept this one. */
  readonly knownDefect?: Upstream | undefined;
  readonly trigger: Trigger | 'unknown';
  /** Who or what can trigger the defect, as far as that was measured. */
  readonly triggerText: string;
  /** True if Kubernetes sends the triggering requests; undefined if unknown. */
  readonly isSentByKubernetes: boolean | undefined;
  /** Set for a crash that no upstream issue explains. */
  readonly vulnerability: PossibleVulnerability | undefined;
  /** The command that reproduces the defect by rerunning only the test that found it. */
  readonly again: string | undefined;
  /** The entries that would accept it; none if it is excused, or if no new entry could do that. */
  readonly entries: readonly KnownFailure[];
  /** Those entries as lines of known.yaml. */
  readonly knownYaml: readonly string[];
  /** Says why the defect does not fail the run, if it does not. */
  readonly known: string | undefined;
  /** The affected target, in a report of several targets. */
  readonly target?: string | undefined;
  /** The workloads, scenarios and phases of `verify` in which the defect occurred. */
  readonly places: readonly string[];
  /** The failed check whose counterexample shows the defect best. */
  readonly witness: PropertyResult;
  /** The failed checks that show the defect directly, starting with `witness`. */
  readonly properties: readonly PropertyResult[];
  /** The failed checks that are only consequences of the defect. */
  readonly symptoms: readonly PropertyResult[];
}
