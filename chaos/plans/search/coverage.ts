/** Counts the cases in which each feature came before each other one. */
import type { Scope } from '../draw/drawPlan';
import { featureNames, features, withoutTraffic } from '../draw/features';
import type { Step } from '../format/plan';
import { featuresOfStep, type FeatureName } from '../format/features';

function excludes(one: FeatureName, other: FeatureName): boolean {
  const { excludes: excluded, isOfTraffic = false } = features[one];
  return excluded === other || (isOfTraffic && withoutTraffic.includes(other));
}

export class Coverage {
  private readonly counts = new Map(
    featureNames.map((name) => [name, new Map<FeatureName, number>()]),
  );

  /** A used feature that no step has belongs to the cluster, and so lasts through the case. */
  add(steps: readonly Step[], used: ReadonlySet<FeatureName>): void {
    const byStep = steps.map((step) =>
      'bySnapshot' in step ? ['snapshot', ...featuresOfStep(step)] : featuresOfStep(step),
    );
    const spans = [...used].map((name) => {
      const first = byStep.findIndex((names) => names.includes(name));
      const last = first < 0 ? Infinity : byStep.findLastIndex((names) => names.includes(name));
      return { name, first, last };
    });
    for (const a of spans)
      for (const b of spans)
        if (a.first <= b.last)
          this.counts.get(a.name)!.set(b.name, this.countOf(a.name, b.name) + 1);
  }

  /** Returns how many pairs of features a case could have had, and those that none had. */
  pairs(
    scope: Scope,
    isOrdered: boolean,
  ): { readonly count: number; readonly missing: readonly string[] } {
    const together = [...scope.features.values()].map((names) => new Set(names));
    const pairs = featureNames.flatMap((a, i) =>
      featureNames
        .filter((b, j) => (isOrdered ? a !== b : i < j))
        .filter((b) => together.some((names) => names.has(a) && names.has(b)))
        .filter((b) => !excludes(a, b) && !excludes(b, a))
        .map((b) => [a, b] as const),
    );
    const missing = pairs.filter(
      ([a, b]) => !this.countOf(a, b) && (isOrdered || !this.countOf(b, a)),
    );
    return { count: pairs.length, missing: missing.map((pair) => pair.join(' before ')) };
  }

  /** Returns a table with tabs. A cell counts the cases with its row before its column. */
  table(): string {
    const rows = featureNames.map((a) => [a, ...featureNames.map((b) => this.countOf(a, b))]);
    return [['cases', ...featureNames], ...rows].map((row) => `${row.join('\t')}\n`).join('');
  }

  private countOf(first: FeatureName, second: FeatureName): number {
    return this.counts.get(first)!.get(second) ?? 0;
  }
}
