/** After a lease or a request has failed, the same lease id, key and stream must work again. */
import type { FindingKind } from '../../../models';
import type { RequestOutcome } from '../../../src/client';
import { op } from '../../../src/history';
import { Undecided, type Stage } from '../../stage';
import { caseFailure, verdictOfCases, type Mismatch } from '../cases';
import type { Situation } from '../situation';
import { renewal, Renewals } from './renewals';

interface Attempt {
  readonly stage: Stage;
  readonly renewals: Renewals;
  readonly lease: string;
  readonly key: string;
}

interface LeaseError {
  readonly name: string;
  /** Completes the title "A lease or its key did not work after ...". */
  readonly what: string;
  /** Causes the error. Afterwards, neither the lease nor the key exists. */
  readonly cause: (attempt: Attempt) => Promise<unknown>;
}

const SHORT_SECONDS = 2;
const LONG_SECONDS = 600;
const FIRST_LEASE = 8_100;
/** Time after which the timers of a short lease have fired, even those of the gRPC proxy. */
const TIMERS_MS = 2_500;

/** Grants a short lease and attaches the key. On a busy machine, the lease may expire at once. */
async function grantShort({ stage, lease, key }: Attempt): Promise<void> {
  await stage.done(stage.client.leaseGrant({ lease, ttlSeconds: SHORT_SECONDS }));
  await stage.responseTo(stage.client.put({ key, value: 'old', lease }));
}

const errors: readonly LeaseError[] = [
  {
    name: 'not-found',
    what: 'requests for a lease that did not exist',
    cause: async ({ stage, lease, key }) => {
      await stage.responseTo(stage.client.put({ key, value: 'old', lease }));
      await stage.responseTo(stage.client.txn({ success: [op.put(key, 'old', { lease })] }));
      await stage.responseTo(stage.client.leaseTimeToLive({ lease, keys: true }));
      await stage.responseTo(stage.client.leaseRevoke(lease));
    },
  },
  {
    name: 'rejected',
    what: 'rejected requests',
    cause: async ({ stage, lease, key }) => {
      const { client } = stage;
      const tooLarge = Number.MAX_SAFE_INTEGER;
      await stage.responseTo(client.leaseGrant({ lease, ttlSeconds: tooLarge }));
      await stage.responseTo(client.leaseGrant({ lease, ttlSeconds: LONG_SECONDS }));
      await stage.responseTo(client.leaseGrant({ lease, ttlSeconds: SHORT_SECONDS }));
      await stage.responseTo(client.put({ key, value: '', lease, ignoreValue: true }));
      await stage.responseTo(client.range({ key, revision: tooLarge }));
      await stage.responseTo(client.compact({ revision: tooLarge }));
      await stage.done(client.leaseRevoke(lease));
    },
  },
  {
    name: 'revoked',
    what: 'a lease was revoked between renewals',
    cause: async (attempt) => {
      const { stage, renewals, lease } = attempt;
      await grantShort(attempt);
      await renewals.renew(lease);
      await stage.responseTo(stage.client.leaseRevoke(lease));
    },
  },
  {
    name: 'expired',
    what: 'a lease had expired',
    cause: async (attempt) => {
      const { stage, lease } = attempt;
      await grantShort(attempt);
      await stage.sleep(SHORT_SECONDS * 1_000);
      const isGone = async () =>
        !(await stage.done(stage.client.leaseLeases())).value.leases.includes(lease);
      await stage.until(`lease ${lease} to expire`, isGone);
    },
  },
];

function differenceOf(actual: string, expected: string): Mismatch | undefined {
  return actual === expected ? undefined : { actual, expected };
}

/** Sends a request that must succeed, and compares the description of its response. */
async function expectResponse<T>(
  stage: Stage,
  request: Promise<RequestOutcome<T>>,
  expected = 'ok',
  describe: (value: T) => string = () => 'ok',
): Promise<Mismatch | undefined> {
  const step = await stage.responseTo(request);
  // An overloaded store may reject any request.
  if (step.type !== 'ok' && step.code === 'resourceExhausted') throw new Undecided(step.error);
  const difference = differenceOf(step.type === 'ok' ? describe(step.value) : step.error, expected);
  return difference && { ...difference, step };
}

async function tryError(stage: Stage, error: LeaseError, lease: string) {
  const { client } = stage;
  const key = `leased/${error.name}`;
  using renewals = new Renewals(stage);
  const expectRenewal = async (ttlSeconds: number): Promise<Mismatch | undefined> => {
    const actual = await renewals.renew(lease);
    // A store that cannot reach its leader in time ends the stream, as on a busy machine.
    if (/timed out|leader/.test(renewals.end ?? '')) throw new Undecided(actual);
    return differenceOf(actual, renewal(lease, ttlSeconds));
  };
  const expectKey = (expected: string) =>
    expectResponse(stage, client.range({ key }), expected, ({ kvs: [kv] }) =>
      kv === undefined ? 'no key' : `"${kv.value}" with lease ${kv.lease}`,
    );
  await error.cause({ stage, renewals, lease, key });
  return (
    (await expectRenewal(0)) ??
    (await expectKey('no key')) ??
    (await expectResponse(stage, client.leaseGrant({ lease, ttlSeconds: LONG_SECONDS }))) ??
    (await expectResponse(stage, client.put({ key, value: 'new', lease }))) ??
    (await expectRenewal(LONG_SECONDS)) ??
    (await stage.sleep(TIMERS_MS).then(() => expectKey(`"new" with lease ${lease}`))) ??
    (await expectResponse(stage, client.leaseRevoke(lease))) ??
    (await expectKey('no key'))
  );
}

function kindOf({ name, what }: LeaseError): FindingKind {
  return {
    kind: `lease-after-${name}`,
    category: 'locks',
    failureTitle: `A lease or its key did not work after ${what}`,
    effect: 'A client that has lost its lock or registration cannot get it back.',
  };
}

export const leasesAfterErrors: Situation = {
  name: 'leases-after-errors',
  promise: 'After a lease is lost or rejected, its id, key and keep-alive stream work again',
  failureTitle: 'A lease or its key did not work after an earlier lease had failed',
  category: 'locks',
  trigger: 'client',
  isSentByKubernetes: false,
  needs: ['ownStore'],
  clusterOptions: { memberCount: 1 },
  seconds: 7,
  run: async (stage) => {
    const results = errors.map(async (error, i) =>
      caseFailure(kindOf(error), await tryError(stage, error, String(FIRST_LEASE + i))),
    );
    return verdictOfCases(await Promise.all(results), { errors: errors.length });
  },
};
