/** A round trip that does not yet know its way in, and the ways with which it is combined. */
import { roleNames } from '../findings';
import type { Amounts, Role } from '../meters';
import type { RoundTrip } from '../roundTrip';
import { inBatches, type Port } from './port';

export interface Script extends Omit<RoundTrip, 'repeat' | 'way' | 'reachedShare'> {
  /** Whether it can take a way. Default: it can take any. */
  readonly canTake?: (way: Way) => boolean;
  /** Set if it takes only the first way that it can, because its cost is the same at any other. */
  readonly takesOneWay?: boolean;
  /** Set if it runs first, since a store may permanently stop its events after abandoned calls. */
  readonly comesFirst?: boolean;
  /**
   * May return how many repetitions have ended as `what` says. Default: all of them.
   *
   * @throws Unsupported if the store lacks a part of it.
   */
  readonly repeat: (port: Port, count: number) => Promise<number | void>;
}

export interface Way {
  readonly role: Role;
  readonly port: Port;
  /** Its share of the repetitions of a script. */
  readonly weight: number;
  /** Runs some repetitions, and returns how many have ended as intended, if not all have. */
  readonly run: (what: string, work: () => Promise<number | void>) => Promise<number | void>;
}

export const counts = {
  usual: { count: 1_000 },
  rare: { count: 300 },
  costly: { count: 100 },
  slow: { count: 8, proofCount: 100 },
} as const;

/** A store must remember each member that it has removed, and etcd keeps its metrics too. */
export const removedMember: Amounts = { objects: 200, bytes: 16_384, goroutines: 1 };

export function batched(batch: Script['repeat'], sizeMax?: number): Script['repeat'] {
  return (port, count) => inBatches(count, (size) => batch(port, size), sizeMax);
}

export function isOfGrpc({ port }: Way): boolean {
  return port.entrance.isHttp !== true;
}

export function tripsOf(scripts: readonly Script[], ways: readonly Way[]): readonly RoundTrip[] {
  return scripts.flatMap((script) => {
    const possible = ways.filter((way) => script.canTake?.(way) ?? true);
    return possible.slice(0, script.takesOneWay ? 1 : undefined).map((way) => tripOf(script, way));
  });
}

function tripOf(script: Script, way: Way): RoundTrip {
  const { port, weight } = way;
  const tally = { sent: 0, reached: 0 };
  const repeat = async (count: number): Promise<void> => {
    const reached = await way.run(script.what, () => port.use(() => script.repeat(port, count)));
    tally.sent += count;
    tally.reached += reached ?? count;
  };
  return {
    ...script,
    way: describeWay(way),
    count: Math.ceil(weight * script.count),
    reachedShare: () => tally.reached / Math.max(1, tally.sent),
    repeat,
  };
}

function describeWay({ role, port: { entrance } }: Way): string {
  const login = entrance.user === undefined ? [] : ['with a login'];
  return [`sent to ${roleNames[role]}`, ...(entrance.isHttp ? ['over HTTP'] : []), ...login].join(
    ' ',
  );
}
