/** A running container cluster. Disposal releases all its resources, in any member state. */
import type { MemberContainer } from './containers/memberContainer';
import type { Pod } from './containers/pod';
import { cutPodLink, needsNetem, shapeLink, wasLinkHit } from './containers/podLinks';
import { MachineLimit, type LinkShape, type MemberLimits } from '../target';
import { RunningMembers, type PlacedMember } from './runningMembers';

/** A member with its addresses, log, pod and container. */
export interface PlacedContainer extends PlacedMember<MemberContainer> {
  readonly pod: Pod;
  /** Builds the member's command for joining a running cluster. */
  readonly joinCommand: (initialCluster: string) => readonly string[];
}

export class RunningContainerCluster extends RunningMembers<MemberContainer, PlacedContainer> {
  async cut(from: string, to: string): Promise<void> {
    const sender = this.memberNamed(from).pod;
    const receiver = this.memberNamed(to).pod;
    this.assertCanCut();
    await cutPodLink(sender, receiver);
  }

  async shape(from: string, to: string, shape: LinkShape): Promise<void> {
    const sender = this.memberNamed(from).pod;
    if (needsNetem(shape) && !sender.tools.hasNetem)
      throw new MachineLimit('the kernel has no netem');
    await shapeLink(sender, this.memberNamed(to).pod, shape);
  }

  async wasHit(from: string, to: string): Promise<boolean | undefined> {
    return wasLinkHit(this.memberNamed(from).pod, this.memberNamed(to).pod);
  }

  breakConnections(): Promise<void> {
    return Promise.reject(this.notCapable('support for resetting connections'));
  }

  async mendAll(): Promise<void> {
    this.assertCanCut();
    await Promise.all(this.placed.map(({ pod }) => pod.heal()));
  }

  async limit(name: string, { memoryBytes, diskBytesPerSecond, cpus }: MemberLimits) {
    const { unit } = this.memberNamed(name);
    if (memoryBytes ?? diskBytesPerSecond) {
      throw this.notCapable('support for limiting the memory or disk of a running container');
    }
    await unit.limitCpus(cpus);
  }

  setClock(): Promise<void> {
    return Promise.reject(this.notCapable('adjustable clock'));
  }

  /** Discards the container, which holds all of the member's data. */
  async wipe(name: string): Promise<void> {
    await this.memberNamed(name).unit.discard();
  }

  async startAnew(name: string, initialCluster: string): Promise<void> {
    const { unit, joinCommand } = this.memberNamed(name);
    await unit.discard();
    unit.setCommand(joinCommand(initialCluster));
    await unit.start();
  }

  /** Closes this process's own resources: status probes, shells and log files. */
  close(): void {
    this.closeProbes();
    for (const { unit, pod } of this.placed) {
      unit.close();
      pod.close();
    }
  }

  /** Only closes local resources; `cleanUp` removes the containers afterwards. */
  protected stopAll(): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  private assertCanCut(): void {
    if (!this.capabilities.has('partition')) throw new MachineLimit('the pods cannot cut links');
  }
}
