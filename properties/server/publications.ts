/** A member publishes its name and client URLs despite lost requests, and then stops retrying. */
import fc from 'fast-check';
import type { MemberRecord } from '../../src/reference/kv';
import type { Driver } from '../../src/reference/member/driver';
import { AttributesPublisher } from '../../src/reference/server/assembly/attributesPublisher';
import { TestRuntime } from '../../src/reference/server/testing/testRuntime';
import { assertTrue, assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'publications',
  sentence: 'A started member publishes its name and client URLs to the cluster.',
};
const RUNS = 20;
const WAIT_MS = 5_000;
const attributes = { id: 1, name: 'n1', clientUrls: ['http://n1.test:2379'] };

/** `outcomes` decides the fate of each publish request in order. All later requests succeed. */
const inputs = fc.record({
  outcomes: fc.array(fc.constantFrom('lost', 'applied unheard', 'applied'), { maxLength: 4 }),
  before: fc.constantFrom('', 'n1', 'old'),
  leadersAtMs: fc.array(fc.nat(1_000), { maxLength: 3 }),
});

export const checkPublications = propertyCheck(claim, inputs, run, RUNS);

function run({ outcomes, before, leadersAtMs }: ValueOf<typeof inputs>): void {
  const runtime = new TestRuntime();
  const record: MemberRecord = {
    id: 1,
    name: before,
    peerUrls: [],
    clientUrls: [],
    isLearner: false,
  };
  const cluster = { members: [record] };
  let requestCount = 0;
  let inFlight = 0;
  const propose = (command: Partial<MemberRecord>, done: () => void): void => {
    assertTrue(++inFlight === 1, 'two publish requests are in flight');
    const outcome = outcomes[requestCount++] ?? 'applied';
    runtime.after(10, () => {
      const { name, clientUrls } = command;
      if (outcome !== 'lost')
        cluster.members = [{ ...record, name: name!, clientUrls: clientUrls! }];
      inFlight--;
      done();
    });
  };
  const driver = { machine: { cluster }, propose } as unknown as Driver;
  const publisher = new AttributesPublisher(driver, runtime, attributes);
  publisher.publishIfNeeded();
  for (const atMs of leadersAtMs) runtime.after(atMs, () => publisher.publishIfNeeded());
  runtime.advance(WAIT_MS);
  const [{ name, clientUrls }] = cluster.members as [MemberRecord];
  assertSame(
    'the stored member record',
    { name, clientUrls },
    { name: attributes.name, clientUrls: attributes.clientUrls },
  );
  const { length } = outcomes;
  assertTrue(
    requestCount <= length + 1,
    `the member sent ${requestCount} publish requests, but at most ${length} needed a retry`,
  );
}
