/**
 * The last steps of a case. No read shows which keys a follower has attached to a lease, or what a
 * member has on its disk. These steps use that state, so that the final checks see its effects.
 */
import { limitsOf } from '../format/flags';
import { implicitLeases, isRequest, restart, type Plan, type Step } from '../format/plan';
import { leasesIn, type FeatureName } from '../format/features';

/** Only a restart shows what a defragmentation has written, so a case has both or neither. */
export function closingSteps(
  { cluster, steps }: Plan,
  possible: readonly FeatureName[],
  { isKubernetes, restarts }: { readonly isKubernetes: boolean; readonly restarts: boolean },
): readonly Step[] {
  const used = isKubernetes ? [] : steps.filter(isRequest).flatMap(leasesIn);
  const closing = implicitLeases
    .filter((lease) => used.includes(lease))
    .map((lease): Step => ({ f: 'leaseRevoke', value: { lease } }));
  const physical = !isKubernetes && !limitsOf(cluster.flags ?? []).compactsSlowly;
  if (possible.includes('compaction'))
    closing.push({ f: 'compact', value: { revision: -1, ...(physical && { physical }) } });
  if (!restarts || !possible.includes('kill')) return closing;
  if (possible.includes('maintenance')) closing.push({ f: 'defragment' });
  return [...closing, ...restart];
}
