/** The checks of the guarantees that Kubernetes needs from etcd. */

import { requestedRevisionOf, type CompactInput } from '../../../src/history';
import { highestBefore } from '../../lookups';
import type { RuleInput } from '../subject';
import type { RuleResult } from '../rule';
import { checkCompaction } from './compaction';
import { checkGuards } from './guards';
import { checkObjectLeases } from './leases';
import { ObjectLedger } from './ledger';
import { checkDurable, checkPages } from './lists';
import type { ObjectView } from './requests';
import { checkObjectRevisions } from './revisions';
import { checkWatchCache } from './watchCache';

export function checkKubernetes(subject: RuleInput): readonly RuleResult[] {
  const { operations, watches = [], faults } = subject;
  const ledger = new ObjectLedger(operations, watches);
  // Indeterminate compactions count too, since they may have applied.
  const compactions = operations.filter(({ f, outcome }) => f === 'compact' && outcome !== 'fail');
  const highest = highestBefore(compactions, ({ call }) => call, requestedRevisionOf);
  const compactedBefore = (time: number): number =>
    (highest(time)?.input as CompactInput | undefined)?.revision ?? 0;
  const mayBeCompacted = ({ operation, revision, isNewest }: ObjectView): boolean =>
    !isNewest && compactedBefore(operation.return) > revision;
  return [
    ...checkWatchCache(subject, ledger, compactedBefore),
    checkPages(operations, ledger, mayBeCompacted),
    checkObjectRevisions(operations, faults, ledger),
    checkGuards(ledger),
    checkObjectLeases(ledger, subject),
    checkCompaction(subject, ledger, mayBeCompacted),
    checkDurable(ledger),
  ];
}
