/** What a step presupposes. A case creates each user and lease when a step first names it. */
import { ROOT_ROLE } from '../../../../models/etcd/permissions';
import {
  FORGER,
  implicitLeases,
  LONG_TTL_SECONDS,
  NOBODY,
  SHORT_LEASE,
  SHORT_TTL_SECONDS,
  type Request,
  type RequestStep,
} from '../../format/plan';
import { access } from '../../draw/requests';
import { leasesIn } from '../../format/features';

/** The name of a user or a lease, with the requests that create it. */
type Precondition = readonly [name: string, requests: readonly Request[]];

export function preconditionsOf(step: RequestStep): readonly Precondition[] {
  const ofUsers = [step.user, ...usersIn(step)].flatMap((user): Precondition[] => {
    if (!user || user === FORGER || user === NOBODY) return [];
    const role = user === ROOT_ROLE ? [] : [access({ change: 'addRole', role: user })];
    const grant = access({ change: 'grantRole', user, role: user });
    return [[user, [access({ change: 'addUser', user }), ...role, grant]]];
  });
  const ofLeases = leasesIn(step).map((lease): Precondition => {
    if (step.f === 'leaseGrant' || !implicitLeases.includes(lease)) return [lease, []];
    const ttlSeconds = lease === SHORT_LEASE ? SHORT_TTL_SECONDS : LONG_TTL_SECONDS;
    return [lease, [{ f: 'leaseGrant', value: { lease, ttlSeconds } }]];
  });
  return [...ofUsers, ...ofLeases];
}

function usersIn(step: RequestStep): readonly (string | undefined)[] {
  if (step.f === 'login' || step.f === 'userGet' || step.f === 'roleGet') return [step.value.name];
  if (step.f !== 'access') return [];
  return [step.value.user, step.value.role, step.value.change === 'enable' ? ROOT_ROLE : undefined];
}
