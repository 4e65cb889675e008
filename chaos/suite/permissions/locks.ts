/** Tests that the store uses each client's own permissions while it waits for a lock for them. */
import { AuthService, LockService } from '../../../src/api';
import type { RequestOutcome } from '../../../src/client';
import { violation, pass, noVerdict, type TestVerdict, type Stage } from '../../stage';
import { withinResponsiveTime } from '../responsiveWait';
import type { Situation } from '../situation';
import { PASSWORD, userAddRequest } from './calls';

const READWRITE = 2;
const WAIT_MS = 10_000;
const GIVE_UP_MS = 1_500;
const GONE_LIMIT_MS = 5_000;
/** The test's users; each one uses a lock that is named after it. */
const users = ['u', 'v'] as const;

interface PendingLock {
  readonly key: string;
  readonly response: Promise<RequestOutcome<object>>;
}

/** Logged-in users and their lock requests. */
class Users {
  private lastLeaseId = 0n;

  private constructor(
    private readonly stage: Stage,
    private readonly tokens: ReadonlyMap<string, string>,
  ) {}

  /** Creates the users and lets each one acquire its own lock. */
  static async begin(stage: Stage): Promise<Users> {
    const { client } = stage;
    for (const name of ['root', ...users]) {
      await stage.retried(() => client.call(AuthService.userAdd, userAddRequest(name)));
      if (name !== 'root') {
        await stage.retried(() => client.call(AuthService.roleAdd, { name }));
        const [key, rangeEnd] = [Buffer.from(`${name}/`), Buffer.from(`${name}0`)];
        const request = { name, perm: { permType: READWRITE, key, rangeEnd } };
        await stage.retried(() => client.call(AuthService.roleGrantPermission, request));
      }
      const grant = { user: name, role: name };
      await stage.retried(() => client.call(AuthService.userGrantRole, grant));
    }
    await stage.retried(() => client.call(AuthService.authEnable, {}));
    const tokens = new Map<string, string>();
    for (const name of ['root', ...users]) {
      tokens.set(name, await stage.login({ name, password: PASSWORD }, { timeoutMs: WAIT_MS }));
    }
    stage.restartTrace();
    stage.note('u may read and write the keys under "u/", and v those under "v/"');
    const session = new Users(stage, tokens);
    for (const user of users) {
      const { response } = await session.lock(user, WAIT_MS);
      await stage.done(response);
    }
    return session;
  }

  /** Requests a user's lock with a new lease, and resolves once its queue key exists. */
  async lock(user: string, timeoutMs: number): Promise<PendingLock> {
    const { client } = this.stage;
    const token = this.tokens.get(user)!;
    this.lastLeaseId += 1n;
    const lease = this.lastLeaseId;
    const grant = () => client.leaseGrant({ ttlSeconds: 600, lease: String(lease) }, { token });
    await this.stage.retried(grant);
    const request = { name: Buffer.from(user), lease };
    const response = client.call(LockService.lock, request, { token, timeoutMs });
    const key = `${user}/${lease.toString(16)}`;
    await this.stage.retried(async () => {
      const read = await client.range({ key }, { token: this.tokens.get('root')! });
      if (read.type !== 'ok' || read.value.kvs.length > 0) return read;
      return { type: 'info', code: 'unavailable', error: 'the key does not exist yet' };
    });
    return { key, response };
  }

  async keyExists(key: string): Promise<boolean> {
    const options = { token: this.tokens.get('root')! };
    const read = await this.stage.retried(() => this.stage.client.range({ key }, options));
    return read.value.kvs.length > 0;
  }

  async remove(key: string): Promise<void> {
    const options = { token: this.tokens.get('root')! };
    await this.stage.done(this.stage.client.deleteRange({ key }, options));
  }
}

async function runOwnPermissions(stage: Stage): Promise<TestVerdict> {
  const session = await Users.begin(stage);
  await session.lock('u', WAIT_MS);
  const { response } = await session.lock('v', WAIT_MS);
  await session.remove('v/2');
  const outcome = await response;
  if (outcome.type === 'ok') return pass({ locks: users.length + 1 });
  const isDenied = outcome.reason === 'denied';
  return isDenied
    ? violation(`rejected (${outcome.error})`, 'the lock', { step: outcome })
    : noVerdict(outcome.error);
}

async function runAbandonedWait(stage: Stage): Promise<TestVerdict> {
  const session = await Users.begin(stage);
  const { key, response } = await session.lock('u', GIVE_UP_MS);
  const step = await response;
  const isGone = async (): Promise<boolean> => !(await session.keyExists(key));
  if (!(await withinResponsiveTime(stage, GONE_LIMIT_MS, isGone))) {
    const actual = `"${key}" is still queued ${GONE_LIMIT_MS / 1_000} s after the client gave up`;
    return violation(actual, 'no such key', { step });
  }
  return pass({ 'locks given up': 1 });
}

const sharedFields = {
  needs: ['ownStore'],
  clusterOptions: { memberCount: 1 },
} satisfies Partial<Situation>;

export const lockingUserSituations: readonly Situation[] = [
  {
    ...sharedFields,
    name: 'permissions-locks',
    seconds: 4,
    run: runOwnPermissions,
    promise: 'Each lock request is authorized as the user who sent it',
    failureTitle: 'A user was denied a lock that its role permits while another user was waiting',
    category: 'api',
    trigger: 'client',
    isSentByKubernetes: false,
  },
  {
    ...sharedFields,
    name: 'permissions-abandoned-locks',
    seconds: 9,
    run: runAbandonedWait,
    promise: 'Users who give up waiting for a lock do not block it',
    failureTitle: 'A user who stopped waiting for a lock stayed in its queue',
    category: 'api',
    trigger: 'client',
    isSentByKubernetes: false,
  },
];
