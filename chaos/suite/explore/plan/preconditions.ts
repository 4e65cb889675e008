/** What a step presupposes. A case creates each user and lease when a step first names it. */
import { ROOT_ROLE } from '../../../../models/etcd/permissions';
import { implicitLeases, LONG_TTL_SECONDS, SHORT_LEASE, SHORT_TTL_SECONDS } from './plan';
import type { Request, RequestStep } from './plan';
import { access } from './requests';
import { leasesIn } from './traits';

/** Returns the names of a step's users and leases, with the requests that create them. */
export function preconditionsOf(
  step: RequestStep,
): readonly (readonly [string, readonly Request[]])[] {
  const change = step.f === 'access' ? step.value : undefined;
  const named =
    step.f === 'login' || step.f === 'userGet' || step.f === 'roleGet' ? step.value.name : '';
  const users = [
    step.user,
    change?.user,
    change?.role,
    named,
    change?.change === 'enable' && ROOT_ROLE,
  ];
  const ofUsers = users.flatMap((user) => {
    if (!user) return [];
    const role = user === ROOT_ROLE ? [] : [access({ change: 'addRole', role: user })];
    const requests = [
      access({ change: 'addUser', user }),
      ...role,
      access({ change: 'grantRole', user, role: user }),
    ];
    return [[user, requests] as const];
  });
  const ofLeases = leasesIn(step).map((lease) => {
    const ttlSeconds = lease === SHORT_LEASE ? SHORT_TTL_SECONDS : LONG_TTL_SECONDS;
    const grant: Request = { f: 'leaseGrant', value: { lease, ttlSeconds } };
    return [
      lease,
      step.f === 'leaseGrant' || !implicitLeases.includes(lease) ? [] : [grant],
    ] as const;
  });
  return [...ofUsers, ...ofLeases];
}
