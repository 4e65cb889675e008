/** The scenario `messages`: plans of faults that are aimed at single Raft messages. */
import { defineCheck, findingKinds } from '../../../models';
import { Random } from '../../random';
import type { RunSettings } from '../../stage';
import type { TargetOptions } from '../../targets/makeTarget';
import { scenarioOf, type Scenario } from '../scenario';
import { search, searchResults, searchSkipReason, type AttemptResult } from '../search/search';
import type { Testbed } from '../search/testbed';
import { drawMessagePlan } from './messagePlan';
import { Network } from './network';
import { runCycle } from './runCycle';

const SCENARIO = 'messages';
const PLAN_NAME = /^plan:(\d+)$/;
/** Plans mostly wait for elections, so several clusters share the CPU well. */
const CLUSTER_COUNT = 3;

const survivesMessageFaults = defineCheck({
  ...findingKinds.lost,
  id: 'message-faults',
  title: 'Members keep the safety rules of Raft when single messages are late, lost or repeated',
  evidence: { faults: 1, operations: 1, 'disturbed messages': 1 },
});

function clusterOptions({ memberCount = 3 }: RunSettings): TargetOptions {
  return { memberCount, electionMs: 300, messages: true };
}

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

export const messages: Scenario = {
  ...scenarioOf({
    name: SCENARIO,
    promise: 'Raft stays safe when single messages are held, dropped, repeated or end in a kill',
    needs: ['messages', 'kill', 'pause', 'leader', 'ownStore'],
    skipReason: (target) =>
      searchSkipReason(target) ??
      (target.description.memberCount < 3 ? 'elections need three members' : undefined),
    clusterOptions,
    seconds: 8,
    tags: ['timed', 'kubernetes', 'anySize'],
    run: async (stage, context) => {
      const networks = new Map<Testbed, Network>();
      const chosen = PLAN_NAME.exec(context.point ?? '')?.[1];
      let planCount = 0;
      let disturbedCount = 0;
      const attempt = async (testbed: Testbed): Promise<AttemptResult> => {
        const network = networks.get(testbed) ?? (await Network.open(testbed));
        networks.set(testbed, network);
        const number = chosen ?? ++planCount;
        network.disturbedCount = 0;
        const random = new Random(`${context.seed}/${SCENARIO}/${number}`);
        const defect = await testbed.checkAfter(() => runPlan(testbed, network, random));
        disturbedCount += network.disturbedCount;
        const fault = `the faults of plan ${number}`;
        // A broken rule is the cause of whatever else the check may have found.
        return { point: `plan:${number}`, fault, defect: network.wire.violation ?? defect };
      };
      const result = await search(stage, context, {
        scenario: SCENARIO,
        check: survivesMessageFaults,
        faultCount: context.point === undefined ? 4 : 1,
        faultName: 'plan of message faults',
        clusters: Array.from({ length: CLUSTER_COUNT }, () => clusterOptions(context)),
        attempt,
      });
      return searchResults(survivesMessageFaults, result, { 'disturbed messages': disturbedCount });
    },
  }),
  isPoint: (name) => PLAN_NAME.test(name),
};
