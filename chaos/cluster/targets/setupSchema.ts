/** The settings that the options of `withCluster` and the fields of a cluster file share. */
import { integerUpTo, problemWith, type Schema } from './checkOptions';

/** How the members of a custom store reach each other. */
export interface PortLayout {
  /** Uses one port for clients and peers. Needs `command`. Default false. */
  readonly singlePort?: boolean;
  /** Names of additional ports of each member, all of them proxied. Needs `command`. */
  readonly ports?: readonly string[];
  /** Makes `peers[index]` the address to listen on. Needs `command`. Default false. */
  readonly listensOnOwnEntry?: boolean;
  /** Members listen at 127.0.0.2, on their proxies' ports. Needs `command`. Default false. */
  readonly samePorts?: boolean;
  /** How many ports after each one are kept free, for a store that derives its own. Default 0. */
  readonly nextPorts?: number;
}

const layoutSchema: Schema<PortLayout> = {
  singlePort: 'a boolean',
  ports: portNamesProblem,
  listensOnOwnEntry: 'a boolean',
  samePorts: 'a boolean',
  nextPorts: integerUpTo(9),
};

export const layoutNames = Object.keys(layoutSchema) as readonly (keyof PortLayout)[];

/** The number of members, or of the helpers of one kind. */
export const processCount = integerUpTo(9);

export const setupSchema = {
  name: 'a string',
  members: processCount,
  helpers: helperKindsProblem,
  ...layoutSchema,
} as const;

export function layoutOf(settings: PortLayout): PortLayout {
  return Object.fromEntries(layoutNames.map((name) => [name, settings[name]]));
}

function portNamesProblem(names: unknown): string | undefined {
  const isValid = (name: unknown, i: number, all: readonly unknown[]): boolean =>
    typeof name === 'string' && /^[A-Za-z]\w*$/.test(name) && all.indexOf(name) === i;
  if (Array.isArray(names) && names.every(isValid)) return undefined;
  return `must list distinct names such as "election", got ${JSON.stringify(names)}`;
}

function helperKindsProblem(helpers: unknown): string | undefined {
  const kind = Object.keys(helpers ?? {}).find((name) => !/^[A-Za-z]{2,}$/.test(name));
  if (kind === undefined || typeof helpers !== 'object') return problemWith(helpers, 'an object');
  return `has "${kind}": name a kind of helper with two or more letters, as in "sentinel"`;
}
