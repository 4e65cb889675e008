/** The fixed edge-case calls cover every RPC, every enum value and every unusual field. */
import { enumSizes, messageTraits } from '../../../plans/calls/text';
import { edgeCaseCalls } from './edgeCases';
import { rpcs } from '../../../plans/calls/rpcs';
import { describePlanned } from '../../../plans/format/describe';

const calls = edgeCaseCalls()
  .flat()
  .filter((step) => step.f === 'call');
const traits = new Set(calls.flatMap(({ rpc, request }) => messageTraits(request, rpc)));

/** Returns all values of the fields with this name, at any depth. */
function valuesOf(name: string, message: unknown): readonly unknown[] {
  if (typeof message !== 'object' || message === null || Buffer.isBuffer(message)) return [];
  return Object.entries(message).flatMap(([field, value]: [string, unknown]) =>
    field === name ? value : valuesOf(name, value),
  );
}

it('the edge-case requests cover every RPC of the etcd API', () => {
  expect(new Set(calls.map(({ rpc }) => rpc))).toEqual(new Set(Object.keys(rpcs)));
});

it.each(Object.entries(enumSizes))('edge cases cover all values of: %s', (name, size) => {
  const expected = Array.from({ length: size + 2 }, (_, i) => i - 1);
  expect(valuesOf(name, calls)).toEqual(expect.arrayContaining(expected));
});

it.each([
  'put.key empty',
  'put.key huge',
  'put.lease huge',
  'range.rangeEnd huge',
  'range.limit below 0',
  'txn.success huge',
  'txn.success.request absent',
  'txn.compare.targetUnion absent',
  'txn.success.request.requestPut.value.key huge',
  'txn.success.request.requestRange.value.sortTarget outside its enum',
  'txn.failure.request.requestTxn.value.compare.targetUnion.lease',
  'txn.failure.request.requestTxn.value.success.request.requestRange',
  'watch.requests.requestUnion absent',
  'watch.requests.requestUnion.createRequest.value.filters outside its enum',
  'resign.leader absent',
  'memberUpdate.peerURLs huge',
  'roleGrantPermission.perm absent',
  'roleGrantPermission.perm.key huge',
  'userAdd.name empty',
  'userAdd.password huge',
])('the edge-case requests set this field: %s', (trait) => expect(traits).toContain(trait));

it.each(['success', 'failure'])('a range in the %s branch has every edge case', (branch) => {
  const inBranch = [...traits]
    .filter((trait) => trait.startsWith('range.'))
    .map((trait) => trait.replace('range', `txn.${branch}.request.requestRange.value`));
  expect(inBranch.length).toBeGreaterThan(30);
  expect(inBranch.filter((trait) => !traits.has(trait))).toEqual([]);
});

it('the description of a request abbreviates a huge string to its length', () => {
  expect(calls.map(describePlanned)).toContainEqual(
    expect.stringMatching(/^put .{0,20}"<70000 times a>".{0,20}$/),
  );
});
