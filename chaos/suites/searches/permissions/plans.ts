/** Plans of `explore` that test one area of access control, so that one defect masks no other. */
import fc from 'fast-check';
import { weighted } from '../../../../models/oracle/requests';
import { op, type TxnOperation } from '../../../../src/history';
import { LONG_TTL_SECONDS, type Plan, type Step } from '../../../plans/format/plan';
import * as drawn from '../../../plans/draw/requests';
import { inspections } from '../../../plans/format/requestShapes';

type Requests = fc.Arbitrary<Step>;

const put = fc
  .tuple(drawn.plainPut, fc.boolean(), fc.option(drawn.lease, { freq: 2, nil: '0' }))
  .map(([{ key, value }, prevKv, lease]) => op.put(key, value.value, { prevKv, lease }));
const deletion = fc
  .tuple(drawn.span, fc.boolean())
  .map(([{ key, end }, prevKv]) => op.delete(key, { end, prevKv }));
const comparison = drawn.span.map(({ key, end }) => op.compare(key, 'version', 0, { end }));

function transactionsOf(operation: fc.Arbitrary<TxnOperation>): fc.Arbitrary<TxnOperation> {
  const compare = fc.array(comparison, { maxLength: 1 });
  return fc
    .tuple(compare, operation, fc.option(operation, { freq: 2 }), fc.boolean())
    .map(([conditions, first, second, isSwapped]) => {
      const branches = [[first], second === null ? [] : [second]] as const;
      const [success, failure] = isSwapped ? branches.toReversed() : branches;
      return op.txn({ compare: conditions, success, failure });
    });
}

const onLease = (...requests: readonly ('leaseRevoke' | 'leaseKeepAlive')[]): Requests =>
  fc
    .tuple(fc.constantFrom(...requests), drawn.lease)
    .map(([f, lease]) => ({ f, value: { lease } }));

export const areas = {
  keys: fc.oneof(drawn.plainOperation, put, deletion),
  transactions: transactionsOf(drawn.plainOperation),
  nestedTransactions: transactionsOf(transactionsOf(drawn.plainOperation)),
  putsInTransactions: transactionsOf(put),
  watches: drawn.watchRequests,
  keysOfLeases: drawn.lease.map((lease): Step => ({
    f: 'leaseTimeToLive',
    value: { lease, keys: true },
  })),
  leases: weighted<Step>(
    [4, onLease('leaseKeepAlive', 'leaseKeepAlive', 'leaseRevoke')],
    [
      2,
      drawn.lease.map((lease) => ({
        f: 'leaseGrant',
        value: { lease, ttlSeconds: LONG_TTL_SECONDS },
      })),
    ],
    [1, fc.constant({ f: 'leaseLeases', value: {} })],
  ),
  administration: fc.oneof(
    drawn.accessRequests,
    drawn.compactions,
    fc.constantFrom<Step>(...inspections.map((f) => ({ f })), drawn.access({ change: 'disable' })),
    fc.constantFrom<Step>(
      ...(['alarmRaise', 'alarmDisarm'] as const).map(
        (f) => ({ f, value: { alarm: 'NOSPACE' } }) as const,
      ),
    ),
  ),
  deletions: fc.oneof(deletion, onLease('leaseRevoke'), drawn.grants),
} satisfies Readonly<Record<string, Requests>>;

export type Area = keyof typeof areas;

const ROUNDS = 5;
const REQUESTS_PER_ROUND = 10;

const exactly = <T>(count: number, item: fc.Arbitrary<T>) =>
  fc.array(item, { minLength: count, maxLength: count });

/** Gives a role one more permission. Each range is revoked first, which another test depends on. */
const grant = drawn.grants.map((step): readonly Step[] =>
  step.f === 'access' ? [drawn.access({ ...step.value, change: 'revokePermission' }), step] : [],
);

function requestsOfUsers(area: Area, member = 0): fc.Arbitrary<readonly Step[]> {
  // Some versions serve any lookup of a lease without a login, which is a defect of its own.
  const user = weighted([9, drawn.userNames], [area === 'keysOfLeases' ? 0 : 1, fc.constant('')]);
  const request = fc.tuple<[Step, string]>(areas[area], user);
  return exactly(
    REQUESTS_PER_ROUND,
    request.map(([step, name]) => ({ ...step, user: name, member })),
  );
}

const enable = drawn.access({ change: 'enable' });

/** Rounds in which root writes a key and changes a role, and then users send requests. */
export function permissionPlans(area: Area, before: readonly Step[] = []): fc.Arbitrary<Plan> {
  const round = fc.tuple(drawn.leasedPut(drawn.lease), grant, requestsOfUsers(area));
  return fc.noBias(
    exactly(ROUNDS, round).map(([first, ...others]) => {
      const [write, ...rest] = first!;
      const steps = [enable, write, ...before, ...rest.flat(), ...others.flat(2)];
      return { cluster: { members: 1 }, steps };
    }),
  );
}

/** Plans in which roles change while a follower is down, and users then send requests to it. */
export function downtimePlans(bySnapshot: boolean): fc.Arbitrary<Plan> {
  const parts = fc.tuple(
    exactly(2, grant),
    exactly(4, grant),
    exactly(3, requestsOfUsers('keys', 1)),
  );
  return fc.noBias(
    parts.map(([before, meanwhile, requests]) => ({
      cluster: { members: 3 },
      steps: [
        enable,
        ...before.flat(),
        { f: 'kill', member: 1 },
        ...meanwhile.flat(),
        { f: 'recover', ...(bySnapshot && { bySnapshot }) },
        ...requests.flat(),
      ],
    })),
  );
}
