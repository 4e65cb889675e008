/**
 * Whether each value of `cluster.write` took effect once. Comparing the members does not show a
 * write that all of them lost or doubled; the version of a key that nothing else writes does.
 */
import type { Stage } from '../../chaos/stage';
import type { PropertyResult } from '../../reports';
import type { Operation } from '../history';

export const bulkKey = 'raft-crucible/bulk';

type Finding = Required<Pick<PropertyResult, 'reason' | 'shows'>>;

/** Empty when nothing was written, or when the test may have deleted the key. */
export async function checkBulkWrites(stage: Stage): Promise<readonly PropertyResult[]> {
  const key = stage.storeKey(bulkKey);
  const sent = () => stage.recorder.history().operations;
  const puts = () => sent().filter((one) => one.f === 'put' && one.key === key);
  const acknowledged = puts().filter(({ outcome }) => outcome === 'ok');
  const least = acknowledged.length;
  if (least === 0 || sent().some(({ f }) => f === 'delete' || f === 'txn')) return [];
  const { value } = await stage.retried(() => stage.client.range({ key }));
  const most = puts().filter(({ outcome }) => outcome !== 'fail').length;
  const title = 'Each acknowledged bulk write took effect once';
  const base = { id: 'bulk-writes', title, evidence: { operations: least } };
  const version = value.kvs[0]?.version;
  const finding =
    (version === 0 ? undefined : miscounted(version ?? 0, least, most)) ??
    sharedRevision(acknowledged);
  if (finding !== undefined) return [{ ...base, verdict: 'fail', ...finding }];
  if (version === 0)
    return [{ ...base, verdict: 'skipped', reason: 'the store counts no versions' }];
  return [{ ...base, verdict: 'ok' }];
}

function miscounted(version: number, least: number, most: number): Finding | undefined {
  if (version >= least && version <= most) return undefined;
  const writes = `${least} writes were acknowledged and ${most - least} have an unknown outcome`;
  const off = version < least ? `${least - version} too few` : `${version - most} too many`;
  const reason = `${writes}, but their key has version ${version}: ${off}`;
  return { reason, shows: version < least ? 'missing' : 'doubled' };
}

/** A write that is acknowledged first and applied later leaves the right version in the end. */
function sharedRevision(acknowledged: readonly Operation[]): Finding | undefined {
  const revisions = acknowledged.flatMap(({ rev }) => (rev ? [rev] : [])).sort((a, b) => a - b);
  const shared = revisions.find((rev, i) => rev === revisions[i + 1]);
  if (shared === undefined) return undefined;
  const reason = `two writes of one key were both acknowledged as revision ${shared}`;
  return { reason, shows: 'unordered' };
}
