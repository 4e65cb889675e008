/** Detects whether a test failed because the store acknowledged a compaction but ignored it. */
import { findingKinds } from '../../../models';
import { violation, type TestVerdict, type Stage } from '../../stage';

/** Fails if a revision before `compacted`, an acknowledged physical compaction, is readable. */
export async function ignoredCompaction(
  { client }: Stage,
  compacted: number,
): Promise<TestVerdict | undefined> {
  if (compacted < 2) return undefined;
  const read = await client.range({ key: 'compacted', revision: compacted - 1 });
  if (read.type !== 'ok') return undefined;
  const expected = `an error, because the store acknowledged a compaction at revision ${compacted}`;
  return violation('ok', expected, { step: read, kind: findingKinds.compactionIgnored });
}
