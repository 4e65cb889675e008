/**
 * Changes of roles, users and members during the crash sweep. A store keeps those apart from its
 * keys. One change is sent at a time, so each member must list the names from either before or
 * after the last one.
 */
import { findingKinds, findingOf } from '../../../models';
import { AuthService } from '../../../src/api';
import type { EtcdClient, RequestOptions, RequestOutcome } from '../../../src/etcd/client';
import { mapOutcome } from '../../../src/etcd/client/outcome';
import type { Testbed } from './testbed';
import { comeback } from '../format/kinds';

type Send<T> = (client: EtcdClient, options: RequestOptions) => Promise<RequestOutcome<T>>;

/** A list of names that a store keeps. */
export interface Registry {
  readonly what: string;
  readonly nameOf: (number: number) => string;
  readonly add: (name: string) => Send<unknown>;
  readonly remove: (name: string) => Send<unknown>;
  readonly list: Send<readonly string[]>;
}

const TIMEOUT_MS = 2_000;
/** An odd number, so that the last change leaves a name that can be lost. */
const CHANGES = 9;

export const roles: Registry = {
  what: 'roles',
  nameOf: (number) => `crash-${number}`,
  add: (name) => (client, options) => client.call(AuthService.roleAdd, { name }, options),
  remove: (role) => (client, options) => client.call(AuthService.roleDelete, { role }, options),
  list: async (client, options) =>
    mapOutcome(await client.call(AuthService.roleList, {}, options), (value) => value.roles),
};

const noPassword = { password: '', hashedPassword: '', options: { noPassword: true } };

export const users: Registry = {
  what: 'users',
  nameOf: roles.nameOf,
  add: (name) => (client, options) =>
    client.call(AuthService.userAdd, { name, ...noPassword }, options),
  remove: (name) => (client, options) => client.call(AuthService.userDelete, { name }, options),
  list: async (client, options) =>
    mapOutcome(await client.call(AuthService.userList, {}, options), (value) => value.users),
};

/** These learners never start, so they leave the quorum as it is. */
export const learners: Registry = {
  what: 'learners',
  // Port 9 is the discard port, so no store listens there.
  nameOf: (number) => `http://127.0.0.${2 + (number % 250)}:9`,
  add: (url) => (client, options) =>
    client.memberAdd({ peerUrls: [url], isLearner: true }, options),
  remove: (url) => async (client, options) => {
    const list = await client.memberList({}, options);
    if (list.type !== 'ok') return list;
    const member = list.value.members.find(({ peerURLs }) => peerURLs.includes(url));
    return client.memberRemove(member?.ID ?? 0n, options);
  },
  list: async (client, options) =>
    mapOutcome(await client.memberList({ linearizable: true }, options), ({ members }) =>
      members.flatMap(({ peerURLs }) => peerURLs),
    ),
};

/** Adds and removes names in turn, until a request fails. The next check compares the members. */
export async function administer(
  testbed: Testbed,
  endpoint: number,
  { what, nameOf, add, remove, list }: Registry,
): Promise<RequestOutcome<unknown> | void> {
  const { ledger } = testbed;
  const options = { endpoint, timeoutMs: TIMEOUT_MS };
  const first = ledger.rounds.length * CHANGES;
  const names = Array.from({ length: CHANGES }, (_, i) => nameOf(first + Math.floor(i / 2)));
  const ownOf = (all: readonly string[]): string =>
    all.filter((name) => names.includes(name)).join(' and ') || 'none';

  const added = await add(names[0]!)(ledger.client, options);
  const listed = added.type === 'ok' ? await list(ledger.client, options) : added;
  if (listed.type !== 'ok') return listed;
  // Some stores acknowledge these requests without implementing them.
  if (ownOf(listed.value) !== names[0])
    return { type: 'fail', code: 'unimplemented', error: `the store does not list new ${what}` };

  let possible = [names[0]];
  testbed.expectOnce(async (at) => {
    const send = (timeoutMs: number) => list(ledger.client, { endpoint: at, timeoutMs });
    const actual = ownOf((await testbed.served(at, send)).value);
    if (possible.includes(actual)) return undefined;
    const observed =
      `of the new ${what}, ${testbed.stage.names[at]} lists ${actual}, ` +
      `but the requests leave ${possible.join(', or else ')}`;
    const lacksNothing = possible.some((one) => one === 'none' || actual.includes(one));
    const kind = { ...findingKinds.lost, ...(lacksNothing && comeback) };
    const finding = findingOf(kind, { observed, signature: `lost:${what}` });
    return { finding, lines: [observed] };
  });
  for (const [i, name] of names.slice(1).entries()) {
    // Raft drops a membership change while the leader has not applied the previous one.
    const write = await ledger.write(endpoint);
    if (write.type !== 'ok') return write;
    const [change, next] = i % 2 === 0 ? [remove, 'none'] : [add, name];
    possible.push(next);
    const outcome = await change(name)(ledger.client, options);
    if (outcome.type !== 'ok') return outcome;
    possible = [next];
  }
}
