/** The checks of the guarantees that Kubernetes needs from etcd. */

import type { RuleInput } from '../subject';
import type { RuleResult } from '../rule';
import { checkCompaction, Compactions } from './compaction';
import { checkGuards } from './guards';
import { checkObjectLeases } from './leases';
import { ObjectLedger } from './ledger';
import { checkDurable, checkPages } from './lists';
import type { ObjectView } from './requests';
import { checkObjectRevisions } from './revisions';
import { checkWatchCache } from './watchCache';

export function checkKubernetes(subject: RuleInput): readonly RuleResult[] {
  const { operations, watches = [], faults, facts, isInUse } = subject;
  const ledger = new ObjectLedger(operations, watches);
  const compactions = new Compactions(operations);
  const mayBeCompacted = ({ operation, revision, isNewest }: ObjectView): boolean =>
    !isNewest && compactions.before(operation.return) > revision;
  // A store reads an event's previous value at send time, when it may already be compacted.
  const isPrevCompacted = ({ rev }: { readonly rev: number }, time: number): boolean =>
    compactions.before(time) >= rev;
  return [
    ...checkWatchCache(watches, ledger, {
      isPrevCompacted,
      isInUse,
      open: facts.openWatches ?? [],
      upTo: facts.readUpTo ?? 0,
    }),
    checkPages(ledger, mayBeCompacted),
    checkObjectRevisions(operations, faults, ledger),
    checkGuards(ledger),
    checkObjectLeases(ledger, {
      operations,
      watches,
      faults,
      isInUse,
      outliveMsMax: facts.leaseOutliveMsMax,
    }),
    checkCompaction(subject, ledger, mayBeCompacted),
    checkDurable(ledger),
  ];
}
