/** The order of member URLs is irrelevant, and membership requests reject invalid URLs. */
import fc from 'fast-check';
import type { Driver } from '../../src/reference/member/driver';
import { MembershipOperations } from '../../src/reference/server/assembly/membershipOperations';
import { parseCluster } from '../../src/reference/server/config/clusterConfig';
import { sameAddress } from '../../src/reference/transport/peerEndpoint';
import { assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';
import { settlePromises } from '../checks/settle';

const claim = {
  check: 'memberUrls',
  sentence: 'Member ids do not depend on the order of URLs, and invalid URLs are rejected.',
};
const RUNS = 20;

const validUrls = ['http://a:1', 'https://b.test:2380', 'http://[::1]:5', 'http://c:80'];
const invalidUrls = ['', 'a:1', 'http://a', 'ftp://a:1', 'http://a:1/path', 'http://:1'];

/** The addresses of one member. */
const addresses = fc.array(fc.record({ host: fc.constantFrom('a', 'b'), port: fc.nat(1) }), {
  minLength: 1,
  maxLength: 2,
});
const inputs = fc.record({
  flags: fc
    .uniqueArray(fc.tuple(fc.constantFrom('x', 'y', 'z'), fc.nat(30)), {
      minLength: 1,
      maxLength: 6,
      selector: ([, port]) => port,
    })
    .chain((all) =>
      fc.tuple(fc.constant(all), fc.shuffledSubarray(all, { minLength: all.length })),
    ),
  addresses: fc.tuple(addresses, addresses),
  urls: fc.array(fc.constantFrom(...validUrls, ...validUrls, ...invalidUrls), { maxLength: 3 }),
});

export const checkMemberUrls = propertyCheck(claim, inputs, run, RUNS);

function run({ flags: [all, shuffled], urls, addresses: pair }: ValueOf<typeof inputs>): void {
  const idsIn = (flags: typeof all): unknown => {
    const text = flags.map(([name, port]) => `${name}=http://${name}:${port + 1}`).join(',');
    const { members, clusterId } = parseCluster(all[0]![0], text, 'token');
    return [clusterId, members.map(({ id, name }) => `${name} ${id}`)];
  };
  assertSame('the id list after reordering the members', idsIn(shuffled), idsIn(all));

  const [a, b] = pair.map(([first, ...others]) => ({ id: 1, ...first!, others }));
  const isSame = JSON.stringify(pair[0]) === JSON.stringify(pair[1]);
  assertSame('whether the addresses of a member differ', !sameAddress(a!, b!), !isSame);

  const driver = {
    calls: { handle: () => undefined },
    changeMembership: (_: unknown, done: (outcome: unknown) => void) => done([]),
  };
  const parts = { driver: driver as unknown as Driver, clusterId: 7, self: 1 };
  const operations = new MembershipOperations({
    ...parts,
    strictReconfigCheck: false,
    healthyAfterMs: 0,
    connectedForMs: () => undefined,
    wallMs: () => 0,
  });
  const isValid = urls.length > 0 && urls.every((url) => validUrls.includes(url));
  assertSame(`adding ${urls.join()}`, isAccepted(operations.add(urls, false)), isValid);
  assertSame(`updating to ${urls.join()}`, isAccepted(operations.update(5n, urls)), isValid);
}

function isAccepted(change: Promise<unknown>): boolean {
  let accepted: boolean | undefined;
  change.then(
    () => (accepted = true),
    () => (accepted = false),
  );
  settlePromises();
  return accepted === true;
}
