/** A request is reported as it was sent, so that it can be repeated in an empty store. */
import { Sandbox } from './sandbox';
import type { SequenceStep } from '../../plans/draw/sequences';

const compact = (revision: number): SequenceStep => {
  return { f: 'compact', value: { revision, physical: true } };
};

it.each([
  ['as the only client', false],
  ['with other clients', true],
])('a future revision is as far ahead in the report as in the request sent: %s', (_, isShared) => {
  const sandbox = new Sandbox({ prefix: 'p/', leaseBase: 0n, revisions: [100], isShared });
  sandbox.recordWrite(isShared ? 105 : 101, 0);
  const reported = sandbox.withSentRevisions(compact(8)) as Extract<SequenceStep, { f: 'compact' }>;
  const distance = sandbox.optionsFor(0).namespace.toStore.revision!(8) - sandbox.newestRevision(0);
  // Two revisions exist: the initial one, and that of the write.
  expect(reported.value.revision - 2).toBe(distance);
  expect(distance).toBeGreaterThan(isShared ? 1_000 : 0);
  expect(sandbox.withSentRevisions(compact(2))).toEqual(compact(2));
  expect(sandbox.optionsFor(0).namespace.toStore.revision!(2)).toBe(sandbox.newestRevision(0));
});
