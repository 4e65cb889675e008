/** Checks that no put is acknowledged with a lease that was revoked or never granted. */

import type { Operation, PutInput, TxnInput, TxnOutput } from '../../src/history';
import { branchOf } from '../etcd/etcdResponses';
import { hasLease } from '../etcd/etcdStore';
import { leaseIdOf } from '../etcd/lease';
import {
  blame,
  checkEach,
  defineRule,
  opName,
  precedes,
  type RuleResult,
  type Violation,
} from './rule';

const rule = defineRule({
  id: 'lease-exists',
  title: 'A put with a lease that does not exist is rejected',
  category: 'api',
  failureTitle: 'A put with a lease that does not exist was accepted',
  needs: 'leaseGrant',
});

/** Checks puts' leases. If `hasAllGrants`, a lease without a recorded grant never existed. */
export function checkLeasesExist(
  operations: readonly Operation[],
  hasAllGrants: boolean,
): RuleResult {
  const changes = operations.filter(({ f }) => f === 'leaseGrant' || f === 'leaseRevoke');
  const known = new Set(changes.map(leaseIdOf));
  const granted = changes.filter(({ f, outcome }) => f === 'leaseGrant' && outcome !== 'fail');
  const revoked = changes.filter(({ f, outcome }) => f === 'leaseRevoke' && outcome === 'ok');
  const [grantsOf, revocationsOf] = [
    Map.groupBy(granted, leaseIdOf),
    Map.groupBy(revoked, leaseIdOf),
  ];
  const uses = operations.flatMap(leasesUsed).filter(({ id }) => hasAllGrants || known.has(id));
  return checkEach(rule, uses, 'no put had a lease', ({ put, id }) => {
    const grants = grantsOf.get(id) ?? [];
    const because = (why: string, cause?: Operation): Violation =>
      blame(`${opName(put)} was accepted with lease ${id}, which ${why}`, cause, put);
    if (grants.every((grant) => precedes(put, grant))) {
      const why = grants.length === 0 ? 'was never granted' : 'had not been granted yet';
      return hasAllGrants ? because(why, grants[0]) : undefined;
    }
    const isFinal = (op: Operation): boolean => grants.every((grant) => precedes(grant, op));
    const revocation = revocationsOf.get(id)?.find((op) => precedes(op, put) && isFinal(op));
    return revocation && because(`process ${revocation.process} had already revoked`, revocation);
  });
}

/** Returns the leases of the puts that an acknowledged operation made. */
function leasesUsed(put: Operation): readonly { readonly put: Operation; readonly id: string }[] {
  const { f, outcome, input, output } = put;
  if (outcome !== 'ok' || (f !== 'put' && f !== 'txn')) return [];
  const requests =
    f === 'txn' ? branchOf(input as TxnInput, output as TxnOutput) : [{ f, value: input }];
  return requests.flatMap(({ f: name, value }) => {
    const id = (value as PutInput | null | undefined)?.lease ?? '0';
    return name === 'put' && hasLease(id) ? { put, id } : [];
  });
}
