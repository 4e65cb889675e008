/**
 * Creates the users of a test cluster: root for administration, and one user for key operations.
 * That user's role covers all keys in two adjacent ranges, so that every request is authorized and
 * a read across the boundary needs both permissions.
 */
import { AuthService } from '../../../src/api';
import type { RequestOutcome } from '../../../src/etcd/client';
import { Login } from '../../../src/etcd/client/login';
import { clientOf } from './storeClient';
import type { Cluster, RunningCluster, StoreAccess } from './target';
import { waitUntil } from '../../time/wait';
import { afterStart } from './clusterStart';

export type UserAccess = Required<Pick<StoreAccess, 'login' | 'rootLogin'>>;

const ROOT = 'root';
const USER = 'crucible';
const PASSWORD = 'of this run alone';
const READWRITE = 2;
const ranges = [
  ['\0', 'm'],
  ['m', '\0'],
] as const;

const LIMIT_MS = 30_000;
/** etcd's password hashing is slow on a busy machine. */
const REQUEST_MS = 5_000;

/** Wraps a cluster so that its users are created after it starts, and its clients log in. */
export async function withUsers(make: (access: UserAccess) => Promise<Cluster>): Promise<Cluster> {
  const login = new Login({ name: USER, password: PASSWORD });
  const rootLogin = new Login({ name: ROOT, password: PASSWORD });
  return afterStart(await make({ login, rootLogin }), addUsers);
}

async function addUsers(cluster: RunningCluster, signal?: AbortSignal): Promise<RunningCluster> {
  using client = clientOf(cluster, { timeoutMs: REQUEST_MS });
  const retry = (what: string, send: () => Promise<RequestOutcome<unknown>>): Promise<void> => {
    const isDone = async (): Promise<true> => {
      const outcome = await send();
      // "Already exists" means that the response to an earlier attempt was lost.
      if (outcome.type === 'ok' || outcome.reason === 'alreadyExists') return true;
      throw new Error(`${outcome.code}: ${outcome.error}`);
    };
    return waitUntil(what, LIMIT_MS, isDone, { intervalMs: 100, signal });
  };
  for (const name of [ROOT, USER]) {
    const user = { name, password: PASSWORD, hashedPassword: '', options: undefined };
    await retry(`user ${name}`, () => client.call(AuthService.userAdd, user));
    // The root role may already exist, depending on the etcd version.
    await retry(`role ${name}`, () => client.call(AuthService.roleAdd, { name }));
    const grant = { user: name, role: name };
    await retry(`the role of ${name}`, () => client.call(AuthService.userGrantRole, grant));
  }
  for (const [from, to] of ranges) {
    const perm = { permType: READWRITE, key: Buffer.from(from), rangeEnd: Buffer.from(to) };
    const request = { name: USER, perm };
    await retry('a permission', () => client.call(AuthService.roleGrantPermission, request));
  }
  await retry('authentication', () => client.call(AuthService.authEnable, {}));
  // Log in now, so that the run starts with a valid token.
  await retry('the first login', () => client.range({ key: 'health' }));
  return cluster;
}
