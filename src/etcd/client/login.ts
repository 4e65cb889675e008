/**
 * A user's login, shared by all clients of a run. Its token is renewed when it becomes invalid.
 *
 * A JWT expires, simple tokens are lost when a member restarts, and any change to users invalidates
 * older tokens. etcd rejects such a request before executing it, so it is resent after one new
 * login. Clients that are rejected together share that login. Each member has its own pending
 * login, so that a partitioned member cannot block the clients of the others.
 *
 * A rejected password is final: every later request fails with that error and is not sent.
 */
import type { Failure, RequestOutcome } from './outcome';

export interface User {
  readonly name: string;
  readonly password: string;
}

/** The member to authenticate with: the same member that will receive the request. */
export interface LoginTarget {
  readonly endpoint: string;
  /** Sends one Authenticate request. It has no token, because etcd 3.4 would reject a stale one. */
  readonly authenticate: (user: User, timeoutMs: number) => Promise<RequestOutcome<string>>;
}

/** The result of a login. The token is undefined if authentication is disabled. */
export interface LoginSession {
  readonly token: string | undefined;
}

/** Timeout of a login. On a busy machine, the password check can outlast a request timeout. */
export const LOGIN_TIMEOUT_MS = 5_000;

/** Time that a member may need to learn of a token issued by another member. */
const TOKEN_PROPAGATION_MS = 50;

/** The messages with which etcd 3.4 to 3.7 reject a stale token. */
const staleTokenErrors = [
  'etcdserver: invalid auth token',
  'etcdserver: revision of auth store is old',
  'auth: revision in header is old',
];
/** The error for a request without a token once authentication is enabled. */
const MISSING_USER_ERROR = 'etcdserver: user name is empty';

/** Whether a rejection was caused by the token. `text` may wrap etcd's own message. */
export function isStale(text: string, session: LoginSession): boolean {
  if (session.token === undefined) return text.includes(MISSING_USER_ERROR);
  return staleTokenErrors.some((stale) => text.includes(stale));
}

/** Raw auth store errors, which the maintenance RPCs of etcd 3.4 return with code `unknown`. */
const rawAuthErrors = ['auth: user name is empty', 'auth: invalid auth token'];

function needsLogin(outcome: RequestOutcome<unknown>, session: LoginSession): boolean {
  if (outcome.type === 'ok') return false;
  return (
    rawAuthErrors.includes(outcome.error) ||
    (outcome.type === 'fail' && isStale(outcome.error, session))
  );
}

export class Login {
  /** The newest session; undefined before the first login. */
  current: LoginSession | undefined;
  private permanentFailure: Failure | undefined;
  private readonly pendingLogins = new Map<string, Promise<Failure | undefined>>();

  constructor(private readonly user: User) {}

  /** Sends a request with a valid token. `timeoutMs` covers the login and all attempts. */
  async send<T>(
    target: LoginTarget,
    timeoutMs: number,
    attempt: (session: LoginSession, timeoutMs: number) => Promise<RequestOutcome<T>>,
  ): Promise<RequestOutcome<T>> {
    const deadline = performance.now() + timeoutMs;
    const leftMs = (): number => deadline - performance.now();
    const session = this.current ?? (await this.renew(undefined, target, leftMs()));
    if ('error' in session) return session;
    const outcome = await attempt(session, leftMs());
    if (!needsLogin(outcome, session)) return outcome;
    const renewed = await this.renew(session, target, leftMs());
    if ('error' in renewed) return renewed;
    // If another member issued the token, this member may learn of it a moment later.
    for (;;) {
      const retry = await attempt(renewed, leftMs());
      if (!needsLogin(retry, renewed) || leftMs() < TOKEN_PROPAGATION_MS) return retry;
      await new Promise((resolve) => setTimeout(resolve, TOKEN_PROPAGATION_MS));
    }
  }

  /** Logs in if `stale` is still the current session. Returns the new session, or the failure. */
  async renew(
    stale: LoginSession | undefined,
    target: LoginTarget,
    timeoutMs: number,
  ): Promise<LoginSession | Failure> {
    const deadline = performance.now() + timeoutMs;
    // A shared login also fails if the client that started it is closed, so try twice.
    for (let tries = 0; tries < 2 && this.current === stale; tries++) {
      if (this.permanentFailure !== undefined) return this.permanentFailure;
      const shared = this.pendingLogins.get(target.endpoint);
      const leftMs = Math.max(0, deadline - performance.now());
      const failure = await new Promise<Failure | undefined>((resolve) => {
        const late = this.failure('deadlineExceeded', target, 'timed out');
        const timer = setTimeout(() => resolve(late), leftMs);
        void (shared ?? this.startLogin(target)).finally(() => clearTimeout(timer)).then(resolve);
      });
      // A login at another member may have succeeded in the meantime.
      if (failure !== undefined && this.current === stale && (!shared || tries > 0)) return failure;
    }
    return this.current!;
  }

  private startLogin(target: LoginTarget): Promise<Failure | undefined> {
    const login = this.logIn(target).finally(() => this.pendingLogins.delete(target.endpoint));
    this.pendingLogins.set(target.endpoint, login);
    return login;
  }

  private async logIn(target: LoginTarget): Promise<Failure | undefined> {
    let outcome: RequestOutcome<string>;
    try {
      outcome = await target.authenticate(this.user, LOGIN_TIMEOUT_MS);
    } catch (error) {
      // The client that sent the login was closed.
      return this.failure('cancelled', target, (error as Error).message);
    }
    if (outcome.type === 'ok' || outcome.error === 'etcdserver: authentication is not enabled') {
      this.current = { token: outcome.type === 'ok' ? outcome.value : undefined };
      return undefined;
    }
    const { code, error } = outcome;
    const failure = this.failure(code, target, error);
    if (error.includes('authentication failed') || code === 'unimplemented')
      this.permanentFailure = failure;
    return failure;
  }

  private failure(code: Failure['code'], { endpoint }: LoginTarget, cause: string): Failure {
    const error = `login of user ${this.user.name} at ${endpoint}: ${cause}`;
    return { type: 'fail', code, error };
  }
}
