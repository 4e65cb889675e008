/** Checks that each value that the application wrote can still be read at its revision. */
import { kvsOf, op } from '../../../history';
import type { AcknowledgedWrite } from './application';
import type { OwnerClient } from './ownerClient';

/** Reads per transaction; etcd allows 128 operations. */
const READS_PER_TXN = 100;

export async function unreadableRevisions(
  client: OwnerClient,
  writes: readonly AcknowledgedWrite[],
): Promise<readonly string[]> {
  const problems: string[] = [];
  for (let from = 0; from < writes.length; from += READS_PER_TXN) {
    const batch = writes.slice(from, from + READS_PER_TXN);
    const success = batch.map(({ key, revision }) => op.range(key, { revision }));
    const outcome = await client.etcd.txn({ success }, client.at(from / READS_PER_TXN));
    if (outcome.type !== 'ok') {
      const revisions = batch.map(({ revision }) => revision);
      const range = `${Math.min(...revisions)} to ${Math.max(...revisions)}`;
      problems.push(`revisions ${range}: ${outcome.error}`);
      continue;
    }
    for (const [i, result] of outcome.value.results.entries()) {
      const { key, value, revision } = batch[i]!;
      const kv = kvsOf(result)[0];
      if (kv?.value.toString() === value) continue;
      problems.push(`${key} at revision ${revision} is ${kv?.value.toString() ?? 'missing'}`);
    }
  }
  return problems;
}
