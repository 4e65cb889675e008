/** A store with authentication enabled and a few keys, for scripts that need users and roles. */
import { ROOT_ROLE, type Grant } from '../../../models/etcd/permissions';
import { AuthService } from '../../../src/api';
import { FROM_KEY, type RequestOptions, type RequestOutcome } from '../../../src/client';
import { isStale } from '../../../src/client/login';
import { op, type EtcdRequest } from '../../../src/history';
import type { Stage } from '../../stage';
import { grantCall, PASSWORD, userAddRequest } from './calls';

/** The outcome of a user's request. */
export interface AuthResult {
  /** `refused`: rejected, but not over permissions. `lost`: the outcome is indeterminate. */
  readonly type: 'served' | 'denied' | 'refused' | 'lost';
  readonly text: string;
}

/** Legend for traces that show grants as raw protobuf messages. */
export const PERM_TYPE_LEGEND = 'permType 1 allows writing, 2 reading and writing';

const fixtureKeys = ['a', 'b', 'bb', 'c', 'd'] as const;
/** Timeout for a login, since etcd's password check is slow on a busy machine. */
const LOGIN_LIMIT_MS = 10_000;
/** Attempts for each request by root; some time out after a kill or on a busy machine. */
const ROOT_TRIES_MAX = 4;
const ALREADY_APPLIED = /already exists|not found|not granted/;

type Send<T> = (options: RequestOptions) => Promise<RequestOutcome<T>>;

export class GuardedStore {
  private readonly tokens = new Map<string, string>();
  /** Predicate that identifies the last user request in the history, ignoring those of root. */
  lastRequest: (request: { readonly call: number }) => boolean = () => false;

  constructor(private readonly stage: Stage) {}

  /** Enables authentication: root has all permissions, and other users have none. */
  async begin(): Promise<void> {
    const { stage } = this;
    const { client } = stage;
    await stage.done(client.call(AuthService.userAdd, userAddRequest(ROOT_ROLE)));
    await stage.done(client.call(AuthService.userGrantRole, { user: ROOT_ROLE, role: ROOT_ROLE }));
    await stage.done(client.call(AuthService.authEnable, {}));
    const success = fixtureKeys.map((key) => op.put(key, `value of ${key}`));
    await this.asRoot((options) => client.txn({ success }, options));
  }

  async addUser(user: string, roles: readonly string[]): Promise<void> {
    const { client } = this.stage;
    await this.asRoot((options) => client.call(AuthService.userAdd, userAddRequest(user), options));
    for (const role of roles)
      await this.asRoot((options) =>
        client.call(AuthService.userGrantRole, { user, role }, options),
      );
  }

  async addRole(name: string, grants: readonly Grant[]): Promise<void> {
    await this.asRoot((options) => this.stage.client.call(AuthService.roleAdd, { name }, options));
    for (const grant of grants) await this.grant(name, grant);
  }

  async grant(role: string, grant: Grant): Promise<void> {
    await this.asRoot((options) => grantCall({ client: this.stage.client, options }, role, grant));
  }

  async send(user: string, request: EtcdRequest, endpoint = 0): Promise<AuthResult> {
    const { client, recordings, signal } = this.stage;
    signal.throwIfAborted();
    const outcome = await this.sendAs(user, endpoint, async (options) => {
      const from = recordings.clock();
      const response = await client.send(request, options);
      const to = recordings.clock();
      this.lastRequest = ({ call }) => from <= call && call <= to;
      return response;
    });
    if (outcome.type === 'ok') return { type: 'served', text: 'served' };
    const other = outcome.type === 'info' ? 'lost' : 'refused';
    const { reason } = outcome;
    const isDenied = reason === 'denied' || reason === 'noUser' || reason === 'staleToken';
    return { type: isDenied ? 'denied' : other, text: outcome.error };
  }

  /** Returns all keys as root sees them, one per line. */
  async contents(endpoint = 0): Promise<string> {
    const all = { key: '\0', end: FROM_KEY };
    const { kvs } = await this.asRoot((options) => this.stage.client.range(all, options), endpoint);
    return kvs.map(({ key, value }) => `${key}=${value}`).join('\n');
  }

  /** Sends a setup request as root, and throws if it does not succeed. */
  private async asRoot<T>(send: Send<T>, endpoint = 0): Promise<T> {
    for (let tries = 1; ; tries++) {
      const outcome = await this.sendAs(ROOT_ROLE, endpoint, send);
      if (outcome.type === 'ok') return outcome.value;
      // An earlier attempt was applied, and only its response was lost.
      if (tries > 1 && ALREADY_APPLIED.test(outcome.error)) return undefined as T;
      if (outcome.type !== 'info' || tries === ROOT_TRIES_MAX) {
        throw new Error(`a request by root failed: ${outcome.code}: ${outcome.error}`);
      }
    }
  }

  /** Sends as `user`, logging in first if there is no token or the token has become invalid. */
  private async sendAs<T>(
    user: string,
    endpoint: number,
    send: Send<T>,
  ): Promise<RequestOutcome<T>> {
    const cached = this.tokens.get(user);
    if (cached !== undefined) {
      const outcome = await send({ endpoint, token: cached });
      if (outcome.type === 'ok' || !isStale(outcome.error, { token: cached })) return outcome;
    }
    const login = { name: user, password: PASSWORD };
    const token = await this.stage.login(login, { endpoint, timeoutMs: LOGIN_LIMIT_MS });
    this.tokens.set(user, token);
    return send({ endpoint, token });
  }
}
