/** Who sends a call, by which way, and in which state of the cluster. Facts hold these words. */

export const callers = {
  nobody: 'without a login',
  forger: 'with a forged token',
  guest: 'for a user without roles',
  reader: 'for a user who may only read',
  writer: 'for a user who may only write',
  editor: 'for a user who may use all keys',
  root: 'for root',
  laggard: 'with a stale token',
} as const;

export const logins = {
  bearer: 'with "Bearer" before the token',
  jwt: 'with JWT tokens',
  certificate: 'with a client certificate as the login',
} as const;

export const ways = {
  follower: 'at a follower',
  learner: 'at a learner',
  gateway: 'through the JSON gateway',
  proxy: 'through the gRPC proxy',
  peer: 'at the peer port',
} as const;

export const states = {
  NOSPACE: 'during a NOSPACE alarm',
  CORRUPT: 'during a CORRUPT alarm',
  restart: 'after a restart',
  snapshot: 'after a catch-up by snapshot',
  securedSnapshot: 'after a snapshot has brought the users',
  noQuorum: 'without a quorum',
} as const;

export type Caller = keyof typeof callers;
export type Login = keyof typeof logins;
export type Way = keyof typeof ways;
export type State = keyof typeof states;

/** The defaults are: authentication is off, or uses plain tokens; the leader; a healthy cluster. */
export interface Setting {
  readonly caller?: Caller | undefined;
  readonly login?: Login | undefined;
  readonly way?: Way | undefined;
  readonly state?: State | undefined;
}

export function conditionsOf({ caller, login, way, state }: Setting): readonly string[] {
  const all = [
    caller && callers[caller],
    login && logins[login],
    way && ways[way],
    state && states[state],
  ];
  return all.filter((one) => one !== undefined);
}

export function namesIn<Name extends string>(
  table: Readonly<Record<Name, unknown>>,
): readonly Name[] {
  return Object.keys(table) as Name[];
}
