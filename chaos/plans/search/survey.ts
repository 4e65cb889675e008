/** Finds out what plans may use on a store: from its target, its help, and one request each. */
import { ROOT_ROLE } from '../../../models/etcd/permissions';
import { profiles } from '../../stage/workloads/profile';
import type { Stage, TestContext } from '../../stage';
import type { Cluster, FlagChoices } from '../../cluster/targets/target';
import { suits, type Scope } from '../draw/drawPlan';
import { featureNames, features } from '../draw/features';
import { offeredFlags } from '../format/flags';
import { requestOf } from '../format/plan';
import type { ExecutorOptions } from '../execute/executor';
import { Sender } from '../execute/sending/sender';
import type { FeatureName } from '../format/features';

const SAMPLE_MS = 10_000;
const clusterSizes = [1, 3, 5];

export interface Survey extends Pick<ExecutorOptions, 'hasOwnKeys' | 'fixedFlags'> {
  readonly scope: Scope;
}

export async function survey(stage: Stage, context: TestContext): Promise<Survey> {
  const { part } = stage.cluster;
  const isLive = part !== undefined;
  const isKubernetes = !profiles[context.profile].usesFullApi;
  const choices: FlagChoices = stage.target.flagChoices?.() ?? {
    helpTexts: [],
    listed: [],
    fixed: [],
  };
  const flags = offeredFlags(choices);
  const client = stage.connect({ isRecorded: false });
  const all =
    isLive || isKubernetes ? undefined : await client.range({ key: '\0', end: '\0', limit: 1 });
  const hasOwnKeys = all?.type !== 'ok' || all.value.kvs.length > 0 || all.revision > 1;
  const sender = new Sender(client, stage.storeKey('survey/'), 0n);
  const isSupported = async (name: FeatureName): Promise<boolean> => {
    if (!suits(name, { flags, isKubernetes, isLive })) return false;
    const { sample } = features[name];
    if (sample === undefined) return true;
    const { via } = sample;
    const reply = await sender.send(
      { request: requestOf(sample), user: ROOT_ROLE, via },
      0,
      SAMPLE_MS,
    );
    // A port without the gateway may not speak HTTP/1 at all.
    if (via) return reply.type === 'served';
    // Plans use a feature whose sample got no response, since a hang is a finding.
    return reply.type !== 'rejected' && !('isUnsupported' in reply);
  };
  const support = await Promise.all(featureNames.map(isSupported));
  const supported = featureNames.filter((_, i) => support[i]);
  const targets = isLive ? [stage.target] : await targetsOf(stage, context);
  const bySize = targets.map(({ description, capabilities }) => {
    const isPossible = (name: FeatureName): boolean =>
      (features[name].needs ?? []).every((need) => capabilities.has(need));
    return [description.memberCount, supported.filter(isPossible)] as const;
  });
  const scope = {
    features: new Map(bySize),
    flags,
    helpTexts: choices.helpTexts,
    exclusiveFlags: choices.exclusive,
    isKubernetes,
    isLive,
  };
  return { scope, hasOwnKeys, fixedFlags: choices.fixed };
}

/** Describes a cluster of each size. A cluster file gives the same size whatever is asked for. */
async function targetsOf({ options }: Stage, context: TestContext): Promise<readonly Cluster[]> {
  const sizes = context.memberCount === undefined ? clusterSizes : [context.memberCount];
  const forFaults = { disks: 'logged', fileCalls: true, messages: true } as const;
  const targets: Cluster[] = [];
  for (const memberCount of sizes)
    targets.push(await context.makeCluster(options.directory ?? '', { memberCount, ...forFaults }));
  return targets;
}
