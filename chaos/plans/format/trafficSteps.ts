/** The steps with concurrent traffic, and with a client, a peer or a database that is silent. */
import { streamingRpcs } from '../calls/rpcs';
import { count, few, flag, listOf, memberOr, oneOf, record, within } from './shapes';

export const trafficKinds = [
  'reads',
  'lists',
  'writes',
  'transactions',
  'leases',
  'creations',
] as const;
export type TrafficKind = (typeof trafficKinds)[number];

/** A client stops within the preface of HTTP/2, a gRPC request, or a request to the gateway. */
export const halfRequests = ['preface', 'request', 'gateway'] as const;
/** A client that never reads its responses is named after the stream that it has opened. */
export const silentClients: readonly string[] = [...streamingRpcs.keys(), ...halfRequests];
export const silentServers = ['peer', 'learner', 'database'] as const;
export type Party = (typeof silentServers)[number] | (string & {});

export const choreNames = [
  'compact',
  'compactPhysically',
  'defragment',
  'snapshot',
  'hashKv',
  'grow',
  'lead',
  'remove',
] as const;
export type ChoreName = (typeof choreNames)[number];

/** With `isUnderLoad`, the clients of the last `workload` run before, during and after a step. */
export const loaded = { isUnderLoad: flag };

/** A request can end a hang, so a plan says which kind each member gets first after a fault. */
export const firstProgress = { first: oneOf('writes', 'reads') };

export const trafficSteps = {
  /** Clients at every member send `requests` of these kinds, and do so again under each load. */
  workload: record(
    { kinds: listOf(oneOf(...trafficKinds)) },
    { clients: within('a number from 1 to 20', 1, 20), requests: few, seed: count },
  ),
  /**
   * These parties go silent at one member, which first gets `bytes` of data to fill their buffers.
   * The chores begin meanwhile. The silence lasts for `ms`, and then until progress was judged.
   */
  silence: record(
    { of: listOf(oneOf<Party>(...silentClients, ...silentServers)) },
    {
      ...loaded,
      ...firstProgress,
      member: memberOr('leader', 'recovered'),
      chores: listOf(
        record({ f: oneOf(...choreNames) }, { atMs: within('at most 60,000', 0, 6e4) }),
      ),
      bytes: count,
      ms: count,
    },
  ),
};
