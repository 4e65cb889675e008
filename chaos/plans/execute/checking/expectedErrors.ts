/** The API's errors for each reason to reject a request, and how a store's are matched. */
import type { RuleChange } from '../../../../models/etcd/accessRules';
import { etcdErrors } from '../../../../src/etcd/client/etcdErrors';
import type { AlarmName } from '../../format/requestShapes';
import type { Reply } from './reply';

export type RejectionCause = 'permissions' | 'limits' | AlarmName | 'validity';

const ofApi = (text: string): string => `etcdserver: ${text}`;
const rejection = (cause: RejectionCause, text: string, ...errors: readonly string[]) => {
  return { cause, text, errors: errors.map(ofApi) };
};

const LARGE = 'request is too large';
export const COMPACTED = 'mvcc: required revision has been compacted';

export const errorsOfCauses = {
  denied: rejection(
    'permissions',
    'permission denied',
    'permission denied',
    'user name is empty',
    'user name not found',
    'invalid auth token',
    'authentication failed, invalid user ID or password',
  ),
  noLogin: rejection(
    'permissions',
    'no such login',
    'authentication failed, invalid user ID or password',
  ),
  large: rejection('limits', 'too large', LARGE),
  wide: rejection('limits', 'too many operations', 'too many operations in txn request'),
  corrupt: rejection('CORRUPT', 'the CORRUPT alarm is raised', 'corrupt cluster'),
  full: rejection('NOSPACE', 'the NOSPACE alarm is raised', 'mvcc: database space exceeded'),
  duplicate: rejection('validity', 'duplicate key', 'duplicate key given in txn request'),
  compacted: rejection('validity', 'compacted by others', COMPACTED),
};

const [NO_USER, NO_ROLE] = ['user name not found', 'role name not found'];
const OF_ROOT = 'invalid auth management';

const changeErrors: Readonly<Record<RuleChange['change'], readonly string[]>> = {
  enable: ['root user does not exist', 'root user does not have root role'],
  disable: [],
  addUser: ['user name already exists'],
  deleteUser: [NO_USER, OF_ROOT],
  changePassword: [NO_USER],
  grantRole: [NO_USER, NO_ROLE],
  revokeRole: ['role is not granted to the user', NO_USER, NO_ROLE, OF_ROOT],
  addRole: ['role name already exists'],
  deleteRole: [NO_ROLE, OF_ROOT],
  grantPermission: [NO_ROLE],
  revokePermission: ['permission is not granted to the role', NO_ROLE],
};

export function errorsOfChanges({ change }: RuleChange): readonly string[] {
  return changeErrors[change].map(ofApi);
}

/**
 * A store may word an error in its own way, if it has the right status code. One of the API's own
 * messages must be the right one, since clients match those. So must that of a compacted revision.
 */
export function isAmong(
  errors: readonly string[],
  { error, code }: Pick<Extract<Reply, { type: 'rejected' }>, 'error' | 'code'>,
): boolean {
  const fits = (expected: string): boolean => {
    if (error.includes(expected.replace(/^.*: /, ''))) return true;
    if (etcdErrors.has(error) || expected === ofApi(COMPACTED)) return false;
    // gRPC itself rejects a request that is far too large.
    const isOfGrpc = expected === ofApi(LARGE) && code === 'resourceExhausted';
    return isOfGrpc || code === etcdErrors.get(expected)?.code;
  };
  return errors.some(fits);
}

export function describeErrors(errors: readonly string[]): string {
  return errors.map((text) => `${etcdErrors.get(text)?.code}: ${text}`).join(', or ');
}
