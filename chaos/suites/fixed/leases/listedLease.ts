/** The check that no member still lists a lease that has ended. */
import type { FindingKind } from '../../../../models';
import { violation, type FailVerdict, type Stage } from '../../../stage';
import { withinResponsiveTime } from '../responsiveWait';

const LEASE_LIMIT_MS = 5_000;

const leaseLeftBehind: FindingKind = {
  kind: 'lease-left-behind',
  failureTitle: 'A member still listed a lease that had ended',
  category: 'resources',
};

/**
 * Fails if a member keeps listing one of these ended leases. etcd has no gauge of its leases, so
 * the list takes its place. A store that cannot list leases passes.
 */
export async function listedLease(
  stage: Stage,
  ended: readonly string[],
): Promise<FailVerdict | undefined> {
  for (const endpoint of stage.names.keys()) {
    let failure: FailVerdict | undefined;
    // A member lists leases from its own memory, so it may lag behind the others.
    await withinResponsiveTime(stage, LEASE_LIMIT_MS, async () => {
      const step = await stage.client.leaseLeases({ endpoint });
      const id =
        step.type === 'ok' ? step.value.leases.find((id) => ended.includes(id)) : undefined;
      const details = { step, kind: leaseLeftBehind };
      failure = id === undefined ? id : violation(`lease ${id}`, 'no such lease', details);
      return failure === undefined;
    });
    if (failure !== undefined) return failure;
  }
  return undefined;
}
