import { linearizable } from '../../src/property';
import { propertyFailureOf } from '../../src/property/testing';
import { sampled } from '../setup/sample';
import { classicBugs } from './classics';
import { chain, raftTest } from './protocols';

sampled(5).each(classicBugs)('finds and shrinks a bug in $store: $bug', async ({ test }) => {
  const { message, plan } = await propertyFailureOf(test(true, { seed: 1 }));
  expect(message).not.toMatch(/\(\d+ steps\)/);
  expect(plan.operations.length).toBeLessThanOrEqual(5);
  expect(plan.faults.length).toBeLessThanOrEqual(2);
  const replay = { examples: [JSON.parse(JSON.stringify(plan)) as typeof plan], shrinks: false };
  expect((await propertyFailureOf(test(true, { ...replay, numRuns: 1 }))).plan).toEqual(plan);
  // Without the bug, the same plan and other generated plans pass.
  await test(false, { ...replay, seed: 2, numRuns: 100 });
});

it("finds Raft's single-server membership bug even if leaders append a no-op", async () => {
  const bug = 'a new leader changes the membership before its first commit';
  const size = { count: 4, spares: 1 };
  const search = { seed: 1, shrinks: false };
  await propertyFailureOf(linearizable({ ...raftTest({ bug, hasNoOp: true }, size), ...search }));
  await linearizable({ ...raftTest({ hasNoOp: true }, size), ...search, numRuns: 100 });
});

it('chain replication is not linearizable when links reorder messages', async () => {
  await propertyFailureOf(chain.test(undefined, { seed: 1, links: 'unordered', shrinks: false }));
});
