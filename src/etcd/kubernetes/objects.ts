/**
 * The objects that the Kubernetes-style clients store, and their keys.
 *
 * There are few names and namespaces, so that writers conflict. "pods" and "podtemplates" share a
 * prefix, to catch sloppy key comparison. Events are written once and expire with their lease.
 */
import { pick, type Draw } from './draw';

export const resources = ['pods', 'podtemplates', 'secrets', 'leases', 'events'] as const;
export type Resource = (typeof resources)[number];

const namespaces = ['default', 'kube-system'];
const NAMES_MAX = 8;
/** Names of the large objects, whose size is close to what a store accepts by default. */
const largeNames = ['large0', 'large1'];

export const ROOT = '/registry/';
/** The key read by health checks. It need not exist. */
export const HEALTH_KEY = `${ROOT}health`;

/** The key range of a list or a watch. */
export interface Interval {
  readonly key: string;
  readonly end: string;
}

/** Returns the key range of all objects of a resource. */
export function resourceRange(resource: Resource): Interval {
  return { key: `${ROOT}${resource}/`, end: `${ROOT}${resource}0` };
}

/** The key range of one resource in one namespace. No list of Kubernetes spans two resources. */
export const namespaceRange: Interval = {
  key: `${ROOT}pods/default/`,
  end: `${ROOT}pods/default0`,
};

/** Returns a key that never exists. Reading it gives only the store's revision. */
export function absentKeyOf(resource: Resource): string {
  return `${ROOT}${resource}`;
}

export interface DrawnObject {
  readonly key: string;
  readonly bytes: number;
}

const USUAL_BYTES = 1_024;
const LARGE_BYTES = 300 * 1_024;

/** Picks a random object that any client may write. One in `largeOneIn` secrets is large. */
export function drawObject(draw: Draw, largeOneIn: number): DrawnObject {
  const resource = pick(draw, ['pods', 'pods', 'podtemplates', 'secrets', 'leases'] as const);
  const isLarge = resource === 'secrets' && draw(largeOneIn) === 0;
  const name = isLarge ? pick(draw, largeNames) : `${resource.slice(0, 3)}${draw(NAMES_MAX)}`;
  const key = `${resourceRange(resource).key}${pick(draw, namespaces)}/${name}`;
  return { key, bytes: isLarge ? LARGE_BYTES : USUAL_BYTES };
}

/** Returns the key of an apiserver heartbeat, which is rewritten with a new lease each time. */
export function heartbeatKey(name: string): string {
  return `${resourceRange('leases').key}kube-system/heartbeat.${name}`;
}

export function eventKey(draw: Draw, name: string): string {
  return `${resourceRange('events').key}${pick(draw, namespaces)}/${name}`;
}
