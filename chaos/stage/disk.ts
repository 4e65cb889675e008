/** Checks the disk space that the members' data takes. */
import { defineCheck, findingOf } from '../../models';
import { formatMib } from '../../models/memory';
import { failed, inconclusive, passed, type CheckResult } from '../../reports';
import { MIB } from '../../src/base/helpers/sizes';
import type { RunningCluster } from '../cluster/targets/target';

/** Measures each member once, and compares it with the limit. */
export async function diskCap(
  cluster: Pick<RunningCluster, 'dataBytes'>,
  names: readonly string[],
  bytesMax: number,
): Promise<CheckResult> {
  const check = defineCheck({
    id: 'disk-cap',
    title: `No member has more than ${formatMib(bytesMax)} of data on its disk`,
    failureTitle: 'The data of a member exceeded its limit of disk space',
    effect: 'A member can fill its disk, for example if it keeps its log for a lagging follower.',
    category: 'resources',
    evidence: { members: 1 },
  });
  const sizes = await Promise.all(
    names.map(async (name) => (await cluster.dataBytes?.(name)) ?? 0),
  );
  const largest = Math.max(...sizes);
  const evidence = { counts: { members: sizes.length, 'MiB at most': Math.round(largest / MIB) } };
  if (largest > bytesMax) {
    const member = names[sizes.indexOf(largest)]!;
    const observed = `${member} has ${formatMib(largest)}, and the limit is ${formatMib(bytesMax)}`;
    return failed(check, evidence, findingOf(check, { observed }));
  }
  // A member without any data keeps it where we do not look, or could not be measured.
  const unmeasured = names[sizes.indexOf(0)];
  if (unmeasured === undefined) return passed(check, evidence);
  return inconclusive(check, evidence, `no data of ${unmeasured} was found in its data directory`);
}
