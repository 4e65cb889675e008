/**
 * The peer handshake, through its wire encoding. A member rejects a dialer that is from another
 * cluster, is looking for another member, was removed, or is the member itself.
 */
import fc from 'fast-check';
import {
  decodeHelloReply,
  decodeHello,
  encodeHelloReply,
  encodeHello,
  rejectionOf,
} from '../../src/reference/transport/handshake';
import { assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'handshakes',
  sentence: 'A member accepts connections only from the members of its cluster.',
};
const RUNS = 50;

const ids = fc.constantFrom(1, 2, 3, 2 ** 52 - 1);
const clusters = fc.constantFrom('blue', 'blue', 'blue', 'red', 'ü');
const inputs = fc.record({
  hello: fc.record({
    clusterId: clusters,
    from: ids,
    to: ids,
    endpoints: fc.constantFrom([], [{ host: 'n1.test', port: 2380 }]),
  }),
  id: ids,
  clusterId: clusters,
  removed: fc.subarray([1, 2, 3]),
  voters: fc.subarray([1, 2, 3, 2 ** 52 - 1]),
});

export const checkHandshakes = propertyCheck(claim, inputs, run, RUNS);

function run({ hello, id, clusterId, removed, voters }: ValueOf<typeof inputs>): void {
  const decoded = decodeHello(encodeHello(hello));
  const fields = [decoded.clusterId, decoded.from, decoded.to, decoded.endpoints.length];
  assertSame('the decoded hello', fields, [
    hello.clusterId,
    hello.from,
    hello.to,
    hello.endpoints.length,
  ]);
  const votersByRemovedId = new Map(removed.map((removedId) => [removedId, voters]));
  const rejection = decodeHelloReply(
    encodeHelloReply(rejectionOf(decoded, { clusterId, id, removed: votersByRemovedId })),
  );
  const isAddressed = hello.clusterId === clusterId && hello.to === id;
  const isPeer = isAddressed && hello.from !== id && !votersByRemovedId.has(hello.from);
  assertSame('whether the dialer was accepted', rejection === undefined, isPeer);
  // A removed member is sent the list of voters, and exits once enough of those have rejected it.
  const expectedVoters = isAddressed && votersByRemovedId.has(hello.from) ? voters : [];
  if (!isPeer) assertSame('the list of voters', rejection?.voters, expectedVoters);
}
