/**
 * Probes the pods before any fault. A missing permission or tool is an error. A fault that the
 * kernel does not support, or that would destroy data, is skipped with the reason.
 */
import { isIPv4 } from 'node:net';
import { TargetError } from '../../target';
import { lacking, onThisMachine } from '../../abilities';
import type { MissingReason, Reasons } from '../../clusterOptions';
import type { PodTools } from '../../containers/linkCutter';
import type { Control } from '../control';
import { Kubectl } from './kubectl';
import { unsafeDeletionReason, type PodInfo } from './podFacts';
import { SidecarShell } from './sidecarShell';

/** Cache of pod probes. A run probes only once, as probing fails while faults are injected. */
const probeCache = new WeakMap<Control, Promise<Reasons>>();

/** Probes which faults the pods support. @throws TargetError if a permission or tool is missing. */
export function podAbilities(control: Control, urls: readonly string[]): Promise<Reasons> {
  if (!probeCache.has(control)) probeCache.set(control, probe(control, urls));
  return probeCache.get(control)!;
}

async function probe(
  { sidecars = [], directory }: Control,
  urls: readonly string[],
): Promise<Reasons> {
  const kubectls = sidecars.map((pod) => new Kubectl(pod, directory));
  const pods = await forEachPod(kubectls, readUsablePod);
  if (new Set(pods.map(({ uid }) => uid)).size < pods.length) {
    throw new TargetError('notReady', '"pod" names one pod for several members: use {ordinal}');
  }
  const deletionBlocker = unsafeDeletionReason(pods, urls);
  if (deletionBlocker === undefined) await forEachPod(kubectls, (kubectl) => kubectl.tryDelete());
  const tools = await forEachPod(kubectls, (kubectl, i) => toolsIn(kubectl, pods[i]!));
  const noIPv4 = pods.every(({ address }) => isIPv4(address)) ? undefined : 'the pods use IPv6';
  const unless = (has: (pod: PodTools) => unknown, reason: string): MissingReason =>
    onThisMachine(noIPv4 ?? (tools.every(has) ? undefined : reason));
  const noNetem = unless((pod) => pod.hasNetem && pod.canSlow, 'the kernel of a node has no netem');
  const noFilter = unless((pod) => pod.cutter, 'iptables cannot drop packets in the pods');
  return {
    // Kills and stops need pod deletion: Kubernetes restarts a repeatedly killed container late.
    kill: deletionBlocker,
    stop: deletionBlocker,
    pause: undefined,
    partition: noFilter,
    loss: noFilter,
    bandwidth: unless(
      (pod) => pod.canSlow,
      'a pod has its own qdisc, or its kernel has no traffic classes (htb, u32)',
    ),
    ...lacking(['delay', 'duplicate', 'reorder'], noNetem),
    reset: 'there is no proxy between pods that could reset their connections',
  };
}

async function readUsablePod(kubectl: Kubectl): Promise<PodInfo> {
  const podInfo = await kubectl.read();
  if (podInfo === undefined) throw new Error('there is no such pod');
  if (podInfo.unusableReason !== undefined) throw new Error(podInfo.unusableReason);
  if (!podInfo.isUp) throw new Error('the member or the sidecar is not running');
  return podInfo;
}

async function toolsIn(kubectl: Kubectl, podInfo: PodInfo): Promise<PodTools> {
  const shell = await SidecarShell.open(kubectl, podInfo);
  try {
    // Test signalling with SIGCONT: it is harmless, and resumes a member that was left paused.
    if (await shell.signal('CONT', podInfo.containerId!)) return shell.links.tools;
    throw new Error('the sidecar sees no process of the member');
  } finally {
    await shell.close();
  }
}

/** Runs `work` on all pods and waits for each before throwing, so that no shell stays open. */
async function forEachPod<Result>(
  kubectls: readonly Kubectl[],
  work: (kubectl: Kubectl, i: number) => Promise<Result>,
): Promise<readonly Result[]> {
  const settled = await Promise.allSettled(kubectls.map(work));
  return settled.map((result, i) => {
    if (result.status === 'fulfilled') return result.value;
    const message = `pod ${kubectls[i]!.sidecar.pod}: ${(result.reason as Error).message}`;
    throw new TargetError('notReady', message, { cause: result.reason });
  });
}
