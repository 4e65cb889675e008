/** The root client of the test application on a live cluster. It renews its token early. */
import { setTimeout as pass } from 'node:timers/promises';

import { AuthService, Permission_Type } from '../../../api';
import {
  EtcdClient,
  prefixEnd,
  toBuffer,
  type RequestOutcome,
  type RequestOptions,
  type TlsOptions,
} from '../../../etcd/client';

const TIMEOUT_MS = 10_000;
const RENEWAL_MS = 1_000;

const root = { name: 'root', password: 'secret of root' };
/** A user that may read and write only under `crucible/`. */
export const restrictedUser = { name: 'verifier', password: 'of:the prefix' };

/** Returns the value of a successful outcome, and throws otherwise. */
export function unwrap<T>(outcome: RequestOutcome<T>, label: string): T {
  if (outcome.type === 'ok') return outcome.value;
  throw new Error(`${label}: ${outcome.code}: ${outcome.error}`);
}

export class OwnerClient implements Disposable {
  readonly etcd: EtcdClient;
  private token: string | undefined;
  private renewal: NodeJS.Timeout | undefined;

  constructor(urls: readonly string[], tls?: TlsOptions) {
    this.etcd = new EtcdClient({ endpoints: urls, timeoutMs: TIMEOUT_MS, ...(tls && { tls }) });
  }

  get memberCount(): number {
    return this.etcd.endpoints.length;
  }

  /** Returns options for a request to member `n` modulo the number of members. */
  at(n: number): RequestOptions {
    const endpoint = n % this.memberCount;
    return this.token === undefined ? { endpoint } : { endpoint, token: this.token };
  }

  /** Creates root and a user that is restricted to `crucible/`, and enables authentication. */
  async enableUsers(): Promise<void> {
    const options = { noPassword: false };
    for (const user of [root, restrictedUser]) {
      const request = { ...user, hashedPassword: '', options };
      unwrap(await this.etcd.call(AuthService.userAdd, request), 'user add');
      unwrap(await this.etcd.call(AuthService.roleAdd, { name: user.name }), 'role add');
      const grant = { user: user.name, role: user.name };
      unwrap(await this.etcd.call(AuthService.userGrantRole, grant), 'grant role');
    }
    const perm = {
      permType: Permission_Type.READWRITE,
      key: toBuffer('crucible/'),
      rangeEnd: toBuffer(prefixEnd('crucible/')),
    };
    const permission = { name: restrictedUser.name, perm };
    unwrap(await this.etcd.call(AuthService.roleGrantPermission, permission), 'grant permission');
    unwrap(await this.etcd.call(AuthService.authEnable, {}), 'auth enable');
    await this.login();
    this.renewal = setInterval(() => void this.login().catch(() => undefined), RENEWAL_MS);
  }

  [Symbol.dispose](): void {
    clearInterval(this.renewal);
    this.etcd.close();
  }

  /** Switches to a new token once every member accepts it; etcd may reject it at first. */
  private async login(): Promise<void> {
    const token = unwrap(await this.etcd.authenticate(root), 'login of root');
    for (let endpoint = 0; endpoint < this.memberCount; endpoint += 1) {
      for (;;) {
        const outcome = await this.etcd.range({ key: 'any' }, { endpoint, token });
        if (outcome.type === 'ok') break;
        if (outcome.code !== 'unauthenticated') unwrap(outcome, 'first read of root');
        await pass(20);
      }
    }
    this.token = token;
  }
}
