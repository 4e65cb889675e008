/** Arbitrary state machine commands, converted from the naive model's arbitrary requests. */
import fc from 'fast-check';
import * as drawn from '../../models/oracle/requests';
import type { KeyCommand, PutRequest } from '../../src/reference/kv';
import {
  toCommand,
  toKvCompare,
  toStoreKey,
  toRangeRequest,
} from '../../src/simulator/plan/commands';

export const keys = drawn.keys.map(toStoreKey);
export const rangeEnds = drawn.rangeEnds.map(toStoreKey);
export const everything = toRangeRequest(drawn.rangeOfAllKeys.key, drawn.rangeOfAllKeys.value);
export const rangeRequests = drawn.rangeRequests.map(({ key, value }) =>
  toRangeRequest(key, value),
);
export const compares = drawn.compares.map(toKvCompare);
export const putRequests = drawn.putRequests.map(
  (put) => (toCommand(put) as { readonly request: PutRequest }).request,
);

/** Lease checkpoints come from the leader, not from clients, so they are generated here. */
const checkpoint = fc.record({ id: fc.constantFrom(1n, 2n, 3n), remainingSeconds: fc.nat(60) });
const checkpoints = fc.record({
  kind: fc.constant('leaseCheckpoint'),
  checkpoints: fc.array(checkpoint, { maxLength: 3 }),
});

export const commands: fc.Arbitrary<KeyCommand> = fc.oneof(
  ...Object.values(drawn.writeRequests).map((entry) => ({
    ...entry,
    arbitrary: entry.arbitrary.map(toCommand),
  })),
  { weight: 1, arbitrary: checkpoints },
);
