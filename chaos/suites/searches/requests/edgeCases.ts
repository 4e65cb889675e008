/**
 * Every RPC with an edge case in each field in turn: every enum value and its neighbours, an absent
 * message, an empty and a huge string, a huge list, and the extreme numbers. Random calls hit each
 * case about once in a hundred, and a short run sends fewer than that.
 */
import fc from 'fast-check';
import { plainMessage } from '../../../../src/etcd/client';
import { rpcs } from '../../../plans/calls/rpcs';
import { extremeMessages, messageTraits, simplerMessages } from '../../../plans/calls/text';
import { restart, type Step } from '../../../plans/format/plan';
import { alarmNames } from '../../../plans/format/requestShapes';
import type { Sequence } from '../../../plans/format/sequence';

type Call = Extract<Step, { readonly f: 'call' }>;

const BATCH_SIZE = 150;
/** Maximum nesting depth of the fields to vary; deeper levels only repeat the structure. */
const DEPTH_MAX = 5;
/** A case of a `oneof` adds no depth, so a nested transaction has every operation and operand. */
const FINAL_CASE = /\.(?:request|\w+Union)\.\w+$/;

/** Returns this RPC's edge-case calls: the simplest request for each unusual field value. */
function callsOf(rpc: string): readonly Call[] {
  const sample = (numRuns: number, seed: number) =>
    fc.sample(rpcs[rpc]!.requests, { numRuns, seed });
  const byTrait = new Map<string, object>([['', simplest(sample(1, 1)[0]!, () => true)]]);
  const isNew = (trait: string): boolean =>
    !byTrait.has(trait) && trait.replace(FINAL_CASE, '').split('.').length <= DEPTH_MAX + 1;
  // A larger message has rarer values, so sampling goes on until a batch shows no new one.
  for (let seed = 1, sizeBefore = 0; byTrait.size > sizeBefore; seed++) {
    sizeBefore = byTrait.size;
    for (const request of sample(BATCH_SIZE, seed)) {
      for (const trait of messageTraits(request, '').filter(isNew)) {
        const hasTrait = (message: object): boolean => messageTraits(message, '').includes(trait);
        byTrait.set(trait, simplest(request, hasTrait));
      }
    }
  }
  for (const [label, request] of [...byTrait.values()].flatMap((message) =>
    extremeMessages(message),
  )) {
    if (isNew(`extreme ${label}`)) byTrait.set(`extreme ${label}`, request);
  }
  const byText = new Map(
    [...byTrait.values()].map((request) => [JSON.stringify(plainMessage(request)), request]),
  );
  return [...byText.values()].map((request) => ({ f: 'call', rpc, request }));
}

function simplest(request: object, accepts: (request: object) => boolean): object {
  const next = simplerMessages(request).find(accepts);
  return next === undefined ? request : simplest(next, accepts);
}

/** Matches the kinds of field value that servers often forget to validate. */
const RISKY_TRAIT = / (?:outside its enum|absent|empty|huge)$/;
const usualLease = { TTL: 600n, ID: 1n };

/** Returns the edge-case calls as two sequences that end in a restart, the riskier one first. */
export function edgeCaseCalls(): readonly Sequence[] {
  const byRpc = new Map(Object.keys(rpcs).map((rpc) => [rpc, callsOf(rpc)]));
  // First create a key, lease, role and user; otherwise most calls would just get "not found".
  const setup: readonly Call[] = [
    ...['put', 'roleAdd', 'userAdd'].map((rpc) => byRpc.get(rpc)![0]!),
    { f: 'call', rpc: 'leaseGrant', request: usualLease },
  ];
  const deletionRank = ({ rpc }: Call): number => Number(/Delete$|^leaseRevoke$/.test(rpc));
  const allCalls = [...byRpc.values()].flat().sort((a, b) => deletionRank(a) - deletionRank(b));
  const isRisky = ({ request }: Call): boolean =>
    messageTraits(request, '').some((trait) => RISKY_TRAIT.test(trait));
  return [allCalls.filter(isRisky), allCalls.filter((call) => !isRisky(call))].map((calls) => [
    ...setup,
    ...calls,
    // An alarm that a call has raised would reject the later requests.
    ...alarmNames.map((alarm): Step => ({ f: 'alarmDisarm', value: { alarm } })),
    // A call without a response may still take effect. After a first restart, it no longer can.
    ...restart,
    // Put the key again: the calls have deleted it, and the restart needs data to preserve.
    setup[0]!,
    ...restart,
  ]);
}
