/** Checks auth tokens as time passes and root changes users. A token is valid only for its user. */
import { Metadata } from '@grpc/grpc-js';
import fc from 'fast-check';
import { noAccessControl, type AccessState } from '../../src/reference/kv/access/accessState';
import { KvError } from '../../src/reference/kv';
import type { ServiceContext } from '../../src/reference/server/services/serviceContext';
import { loginOf, makeToken } from '../../src/reference/server/services/logins';
import { assertSame } from '../checks/assertions';
import { listOf } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'logins',
  sentence: 'A token authenticates its user until it expires or the user changes.',
};
const RUNS = 20;
/** Token lifetime, the same as in etcd. */
const TTL_MS = 300_000;
const names = ['ann', 'bob', 'ü'];

const events = fc.oneof(
  fc.record({ do: fc.constant('login'), name: fc.constantFrom(...names) }),
  fc.record({ do: fc.constant('password'), name: fc.constantFrom(...names) }),
  fc.record({ do: fc.constant('delete'), name: fc.constantFrom(...names) }),
  fc.record({ do: fc.constant('enable') }),
  fc.record({ do: fc.constant('wait'), ms: fc.constantFrom(1_000, TTL_MS / 2, TTL_MS + 1) }),
);

type Event = ValueOf<typeof events>;

interface IssuedToken {
  readonly token: string;
  readonly name: string;
  readonly since: number;
  readonly secret: string;
  readonly atMs: number;
}

const inputs = listOf(events, 3, 20);

export const checkLogins = propertyCheck(claim, inputs, run, RUNS);

function run(list: readonly Event[]): void {
  const { now } = Date;
  const harness = new LoginHarness();
  Date.now = () => harness.nowMs;
  try {
    for (const event of list) {
      harness.act(event);
      harness.checkTokens();
    }
  } finally {
    Date.now = now;
  }
}

class LoginHarness {
  nowMs = 1_000_000;
  private readonly issued: IssuedToken[] = [];
  private state: AccessState = {
    ...noAccessControl,
    isEnabled: true,
    secret: 'first',
    users: names.map((name) => ({ name: toByteString(name), password: 'x', since: 1, roles: [] })),
  };

  act(event: Event): void {
    if (event.do === 'wait') this.nowMs += event.ms;
    else if (event.do === 'enable') this.change({ secret: `${this.state.revision}` });
    else if (event.do === 'login') this.login(toByteString(event.name));
    else this.replace(toByteString(event.name), event.do === 'delete');
  }

  /** Tries every token issued so far, and one token with the signature of another. */
  checkTokens(): void {
    const { issued: tokens, state, nowMs } = this;
    for (const { token, name, since, secret, atMs } of tokens) {
      const user = state.users.find((candidate) => candidate.name === name);
      const isValid = user?.since === since && secret === state.secret && nowMs <= atMs + TTL_MS;
      assertSame(`the login of ${name}`, this.authenticate(token), isValid ? name : undefined);
    }
    if (tokens.length < 2) return;
    const [[claim], [otherClaim, signature]] = [
      splitToken(tokens[0]!.token),
      splitToken(tokens.at(-1)!.token),
    ];
    if (claim === otherClaim) return;
    assertSame('the user of a forged token', this.authenticate(claim + signature), undefined);
  }

  private login(name: string): void {
    const user = this.state.users.find((candidate) => candidate.name === name);
    if (user === undefined) return;
    const token = makeToken(this.state, user, this.nowMs);
    const { since } = user;
    this.issued.push({ token, name, since, secret: this.state.secret, atMs: this.nowMs });
  }

  private replace(name: string, isDeleted: boolean): void {
    const { users, revision } = this.state;
    const others = users.filter((candidate) => candidate.name !== name);
    const newUser = { name, password: 'y', since: revision + 1, roles: [] };
    this.change({ users: isDeleted ? others : [...others, newUser] });
  }

  private change(changed: Partial<AccessState>): void {
    this.state = { ...this.state, ...changed, revision: this.state.revision + 1 };
  }

  private authenticate(token: string): string | undefined {
    const metadata = new Metadata();
    metadata.set('token', token);
    try {
      const context = { backend: { access: this.state } } as unknown as ServiceContext;
      return loginOf(context, metadata)?.user;
    } catch (error) {
      if (error instanceof KvError) return undefined;
      throw error;
    }
  }
}

function splitToken(token: string): readonly [claim: string, signature: string] {
  const at = token.lastIndexOf('.') + 1;
  return [token.slice(0, at), token.slice(at)];
}

/** Converts a name to the state machine's form: a string with one character per byte. */
function toByteString(name: string): string {
  return Buffer.from(name).toString('latin1');
}
