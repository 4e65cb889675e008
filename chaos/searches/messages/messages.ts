/** The scenario `messages`: plans of faults that are aimed at single Raft messages. */
import { defineCheck, findingKinds } from '../../../models';
import { Random } from '../../random';
import { peerSearch } from '../../plans/ledger/search';
import type { Testbed } from '../../plans/ledger/testbed';
import { drawMessagePlan } from './messagePlan';
import { Network } from './network';
import { runCycle } from './runCycle';

const SCENARIO = 'messages';
const PLAN_NAME = /^plan:(\d+)$/;

const survivesMessageFaults = defineCheck({
  ...findingKinds.lost,
  id: 'message-faults',
  title: 'Members keep the safety rules of Raft when single messages are late, lost or repeated',
  evidence: { faults: 1, operations: 1, 'disturbed messages': 1 },
});

async function runPlan(testbed: Testbed, network: Network, random: Random): Promise<void> {
  try {
    for (const cycle of drawMessagePlan(random, testbed.endpoints.length)) {
      await runCycle({ testbed, network, random }, cycle);
      if (network.wire.violation ?? testbed.ledger.missed) break;
    }
  } finally {
    network.trigger = undefined;
    network.rule = () => 'pass';
    testbed.stage.note('all messages pass again, the held ones too');
    for (const message of network.take()) network.deliver(message);
    await network.settled();
  }
}

export const messages = peerSearch({
  name: SCENARIO,
  promise: 'Raft stays safe when single messages are held, dropped, repeated or end in a kill',
  needs: ['messages', 'kill', 'pause', 'leader', 'ownStore'],
  cluster: { electionMs: 300, messages: true },
  seconds: 8,
  check: survivesMessageFaults,
  faultName: 'plan of message faults',
  pointName: PLAN_NAME,
  begin: ({ seed, point = '' }) => {
    const networks = new WeakMap<Testbed, Network>();
    let planCount = 0;
    return async (testbed) => {
      const network = networks.get(testbed) ?? (await Network.open(testbed));
      networks.set(testbed, network);
      const number = PLAN_NAME.exec(point)?.[1] ?? ++planCount;
      network.disturbedCount = 0;
      const random = new Random(`${seed}/${SCENARIO}/${number}`);
      const defect = await testbed.checkAfter(() => runPlan(testbed, network, random));
      const counts = { 'disturbed messages': network.disturbedCount };
      const fault = `the faults of plan ${number}`;
      // A broken rule is the cause of whatever else the check may have found.
      return { point: `plan:${number}`, fault, counts, defect: network.wire.violation ?? defect };
    };
  },
});
