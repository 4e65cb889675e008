/** The addresses of members and helpers, as a test and the members themselves see them. */

/** Port numbers by the names in the option `ports`. */
export type NamedPorts = Readonly<Record<string, number>>;

/** The address of a member or helper. */
export interface Address {
  /** The member's name: `m1`, `m2`, ... Helpers are named after their kind: `sentinel1`, ... */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** `http://host:port`, or `https://host:port` with TLS. */
  readonly url: string;
  /** The additional ports that the option `ports` names, on the same host. */
  readonly ports: NamedPorts;
}

/** A member or helper as a test sees it: its client address, and its place in the cluster. */
export interface MemberInfo extends Address {
  /** The member's zero-based position in `peers`, or a helper's among those of its kind. */
  readonly index: number;
  /** The client addresses of all members. */
  readonly members: readonly Address[];
  /** The peer addresses of all members, as this one was given them. */
  readonly peers: readonly Address[];
  /** The peer addresses of all helpers, as this one was given them. */
  readonly helpers: readonly Address[];
  /** The data directory on this machine; undefined unless the member runs as a process. */
  readonly dataDirectory: string | undefined;
}
