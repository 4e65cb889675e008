/**
 * Remembers the defects that earlier nights had, and that were not fixed since.
 *
 * A reported size is a bound, as it is in known.yaml. A size within a bound does not become one
 * itself, or a leak could grow a little in each night and never be reported again.
 */
import type { Finding } from '../../models/check';
import { excessOver, type Bounds } from '../verdict/known/bounds';
import { formerNamesOf } from '../verdict/known/knownFailures';

export class OpenDefects {
  /** A defect that was never measured has no bounds. */
  private readonly boundsByName = new Map<string, readonly Bounds[]>();
  /** The open defects that a later night has reported under more specific names. */
  private readonly renamed = new Set<string>();

  has(name: string): boolean {
    return this.boundsByName.has(name);
  }

  /** Whether a finding with these names is an open defect, and no worse than it was reported. */
  covers(names: readonly string[], finding: Finding | undefined): boolean {
    const measured = names.filter((name) => this.boundsByName.get(name)?.length);
    if (measured.length > 0) return measured.some((name) => this.isWithinBounds(name, finding));
    const replaced = formerNamesOf(finding).filter((name) => this.renamed.has(name));
    return names.some((name) => this.has(name) && !replaced.includes(name));
  }

  /** Several defects may share a former name, so it covers only the first night that uses it. */
  markRenamed(formerNames: readonly string[]): void {
    for (const name of formerNames) if (this.has(name)) this.renamed.add(name);
  }

  /** Opens a defect, or adds to its bounds. `findings` are all that it has in one night. */
  add(name: string, findings: readonly Finding[]): void {
    const added = findings
      .filter((finding) => finding.size !== undefined && !this.isWithinBounds(name, finding))
      .map(boundsOf);
    this.boundsByName.set(name, [...(this.boundsByName.get(name) ?? []), ...added]);
    this.renamed.delete(name);
  }

  delete(name: string): void {
    this.boundsByName.delete(name);
  }

  private isWithinBounds(name: string, finding: Finding | undefined): boolean {
    const all = this.boundsByName.get(name) ?? [];
    return all.some((bounds) => excessOver(bounds, name, finding) === undefined);
  }
}

/** A leak that no profile has located may be allocated anywhere. */
function boundsOf({ size, leak }: Finding): Bounds {
  return { size, allocations: leak?.allocations.length ? leak.allocations : undefined };
}
