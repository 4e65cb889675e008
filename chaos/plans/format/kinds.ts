/** The kinds of finding that only plans have. `models/findingKinds.ts` has the general ones. */
import type { FindingKind } from '../../../models';
import { changedByRestart } from '../../stage/restartCheck';

/** The words for a loss of which only deletions are proven. It keeps its kind and its names. */
export const comeback = {
  failureTitle: 'Deleted data came back',
  effect: 'Clients see data again whose deletion the store had acknowledged.',
};

export const kinds = {
  unauthorized: {
    kind: 'unauthorized',
    failureTitle: 'A request was served although the roles of its user do not permit it',
    category: 'access',
  },
  denied: {
    kind: 'wrongly-denied',
    failureTitle: 'A request was denied although the roles of its user permit it',
    category: 'api',
    effect: 'Clients cannot use permissions that they were granted.',
  },
  broken: {
    kind: 'broken-feature',
    failureTitle: 'A request kept failing although its member served reads',
    category: 'outage',
    effect: 'Clients of that member cannot use this part of the API.',
  },
  hashes: {
    kind: 'different-hashes',
    failureTitle: 'Members have the same keys, but different hashes of their history',
    category: 'other',
    effect: 'A corruption check can raise its alarm, and reads of old revisions may differ.',
  },
  tokens: {
    kind: 'rejected-tokens',
    failureTitle: 'A member rejects the token of every new login',
    category: 'outage',
    effect: 'No client can use that member.',
  },
  uneven: {
    kind: 'uneven-members',
    failureTitle: 'One member rejected a request that another one served',
    category: 'api',
    effect: 'The result of a request depends on the member that a client is connected to.',
  },
  unrepeatable: {
    kind: 'unrepeatable-read',
    failureTitle: 'The same read gave two results at one revision',
    category: 'api',
  },
  reusedRevision: {
    kind: 'reused-revision',
    failureTitle: 'A write got a revision that the store had already used',
    category: 'data',
    effect: 'An earlier write was lost, or two writes share one revision and confuse watches.',
  },
  uncausedChange: {
    kind: 'uncaused-change',
    failureTitle: 'A watch delivered a change that no request and no lease explains',
    category: 'events',
    effect: 'Keys change without a cause, or watchers receive changes that never happened.',
  },
  blocked: {
    kind: 'blocked-member',
    failureTitle: 'A member stopped serving while another party was silent',
    category: 'outage',
    effect: 'One client or peer that hangs can stop the member for all other clients.',
  },
  lingering: {
    kind: 'lingering-key',
    failureTitle: 'A key that should be gone still existed',
    category: 'api',
  },
  members: {
    kind: 'wrong-members',
    failureTitle: 'The member list does not match the changes that were acknowledged',
    category: 'outage',
  },
  wrongResponse: {
    kind: 'wrong-response',
    failureTitle: 'A request got a wrong response',
    category: 'api',
  },
  accepted: {
    kind: 'wrongly-accepted',
    failureTitle: 'The store accepted a request that it must reject',
    category: 'api',
  },
  rejected: {
    kind: 'wrongly-rejected',
    failureTitle: 'The store rejected a valid request',
    category: 'api',
  },
  wrongField: {
    kind: 'wrong-field',
    failureTitle: 'A field of a response contradicts the documentation of the API',
    category: 'api',
  },
  writtenTwice: {
    kind: 'written-twice',
    failureTitle: 'A transaction changed one key twice, which the API forbids',
    category: 'api',
    effect: 'Watchers get two events for one key in one revision.',
  },
  needlessToken: {
    kind: 'needless-token',
    failureTitle: 'A request was rejected for its token although authentication is off',
    category: 'api',
    effect: 'Clients that have logged in fail after authentication is disabled.',
  },
  hangingRequest: {
    kind: 'hanging-request',
    failureTitle: 'A request got no response from a healthy member',
    category: 'outage',
    effect: 'The client waits until it times out.',
  },
  endlessStop: {
    kind: 'endless-stop',
    failureTitle: 'A member did not exit after the signal for a graceful stop',
    category: 'outage',
    effect: 'A rolling restart stalls until the member is killed.',
  },
  silentSafeguard: {
    kind: 'silent-safeguard',
    failureTitle: 'A safeguard of the store missed what it guards against',
    category: 'other',
    effect: 'Operators rely on a check that does not warn them.',
  },
  noisySafeguard: {
    kind: 'noisy-safeguard',
    failureTitle: 'A safeguard of the store objected without a cause',
    category: 'other',
    effect: 'Operators and probes act on a warning about a healthy cluster.',
  },
  changedByRestart,
  servesDamage: {
    kind: 'serves-damaged-data',
    failureTitle: 'A member with a damaged file served wrong data instead of refusing to serve',
    category: 'data',
    effect: 'After a disk error, clients of that member get wrong data without any warning.',
  },
} as const satisfies Readonly<Record<string, FindingKind>>;
