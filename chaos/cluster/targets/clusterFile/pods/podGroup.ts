/**
 * Injects faults into members that run in pods with sidecars. A Kubernetes error is not held
 * against the store: the fault is reported as unsupported, with the reason, and no link stays cut.
 */
import { TargetError, unsupportedReason, type Capability, type LinkShape } from '../../target';
import { waitUntil } from '../../../../time/wait';
import type { Abilities } from '../../abilities';
import { needsNetem, type PodLinks } from '../../containers/podLinks';
import type { UnitAction } from '../../memberUnit';
import { noSuchMember } from '../../runningMembers';
import type { Sidecar } from '../control';
import { Kubectl } from './kubectl';
import { MemberPod } from './memberPod';

/** Cluster DNS may return a pod's old address for up to 30 s. */
const DNS_LIMIT_MS = 35_000;

export class PodGroup {
  private readonly pods: ReadonlyMap<string, MemberPod>;
  private readonly downPods = new Set<MemberPod>();

  constructor(
    sidecars: readonly Sidecar[],
    directory: string,
    private readonly abilities: Omit<Abilities, 'machineLacks'>,
    private readonly hasLeader: (name: string) => Promise<boolean>,
  ) {
    this.pods = new Map(
      sidecars.map((pod, i) => [`m${i + 1}`, new MemberPod(new Kubectl(pod, directory))]),
    );
  }

  async perform(name: string, action: UnitAction): Promise<void> {
    const pod = this.podOf(name);
    if (action === 'resume') return pod.resume();
    if (action === 'start') return this.start(name, pod);
    await this.inject(action, () => pod[action]());
    if (action !== 'pause') this.downPods.add(pod);
  }

  cut(from: string, to: string): Promise<void> {
    return this.inject('partition', async () =>
      (await this.linksOf(from)).cut(await this.linksOf(to)),
    );
  }

  shape(from: string, to: string, shape: LinkShape): Promise<void> {
    const capability = shape.bytesPerSecond === undefined ? 'loss' : 'bandwidth';
    return this.inject(needsNetem(shape) ? 'delay' : capability, async () =>
      (await this.linksOf(from)).shape(await this.linksOf(to), shape),
    );
  }

  /** Whether a link fault affected traffic. False if unknown, as after losing the shell. */
  async wasHit(from: string, to: string): Promise<boolean> {
    return (await (await this.linksOf(from)).wasHit(await this.linksOf(to))) ?? false;
  }

  async mendAll(): Promise<void> {
    const podsWithShell = [...this.pods.values()].filter(({ hasOpenedShell }) => hasOpenedShell);
    await Promise.all(
      podsWithShell.map(async (pod) => {
        const shell = await pod.shell();
        try {
          await shell.links.heal();
        } catch {
          // A new shell starts by removing the faults that an earlier one left.
          await pod.close();
          await pod.shell();
        }
      }),
    );
  }

  async close(): Promise<void> {
    await Promise.all([...this.pods.values()].map((pod) => pod.close()));
  }

  private async start(name: string, pod: MemberPod): Promise<void> {
    const isNew = await pod.start();
    this.downPods.delete(pod);
    if (!isNew) return;
    // Wait for cluster DNS, so that its delay is not counted as the store's recovery time.
    const what = `${name} to see a leader`;
    const hasLeader = (): Promise<boolean> => this.hasLeader(name);
    await waitUntil(what, DNS_LIMIT_MS, hasLeader, { intervalMs: 200 }).catch(() => undefined);
  }

  private async inject(needs: Capability, work: () => Promise<void>): Promise<void> {
    const reason = unsupportedReason([needs], this.abilities);
    if (reason !== undefined) throw new TargetError('notCapable', reason);
    try {
      // Open all shells first, so that a fault on several members hits them simultaneously.
      const runningPods = [...this.pods.values()].filter((pod) => !this.downPods.has(pod));
      if (needs !== 'stop') await Promise.all(runningPods.map((pod) => pod.shell()));
      await work();
    } catch (error) {
      await this.close();
      throw new TargetError('notCapable', (error as Error).message, { cause: error });
    }
  }

  private async linksOf(name: string): Promise<PodLinks> {
    return (await this.podOf(name).shell()).links;
  }

  private podOf(name: string): MemberPod {
    const pod = this.pods.get(name);
    if (pod !== undefined) return pod;
    throw noSuchMember(name);
  }
}
