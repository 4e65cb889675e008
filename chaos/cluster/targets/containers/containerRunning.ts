/** A running container cluster. Disposal releases all its resources, in any member state. */
import type { MemberContainer } from './memberContainer';
import { needsNetem, type PodLinks } from './podLinks';
import { MachineLimit, type LinkShape, type MemberLimits } from '../target';
import { RunningMembers, type PlacedMember } from '../runningMembers';

/** A member with its addresses, links and container. */
export interface PlacedContainer extends PlacedMember<MemberContainer> {
  readonly links: PodLinks;
  /** Builds the member's command for joining a running cluster. */
  readonly joinCommand: (initialCluster: string) => readonly string[];
}

export class RunningContainerCluster extends RunningMembers<PlacedContainer> {
  breakConnections = (): Promise<void> => this.reject('support for resetting connections');
  setClock = (): Promise<void> => this.reject('adjustable clock');
  async cut(from: string, to: string): Promise<void> {
    this.assertCanCut();
    await this.memberNamed(from).links.cut(this.memberNamed(to).links);
  }

  async shape(from: string, to: string, shape: LinkShape): Promise<void> {
    const sender = this.memberNamed(from).links;
    if (needsNetem(shape) && !sender.tools.hasNetem)
      throw new MachineLimit('the kernel has no netem');
    await sender.shape(this.memberNamed(to).links, shape);
  }

  async wasHit(from: string, to: string): Promise<boolean | undefined> {
    return this.memberNamed(from).links.wasHit(this.memberNamed(to).links);
  }

  async mendAll(): Promise<void> {
    this.assertCanCut();
    await Promise.all(this.parts.placed.map(({ links }) => links.heal()));
  }

  async limit(name: string, { memoryBytes, diskBytesPerSecond, cpus }: MemberLimits) {
    const { unit } = this.memberNamed(name);
    if (memoryBytes ?? diskBytesPerSecond)
      this.lack('support for limiting the memory or disk of a running container');
    await unit.limitCpus(cpus);
  }

  dataBytes(name: string): Promise<number | undefined> {
    return this.memberNamed(name).unit.writtenBytes();
  }

  /** Discards the container, which holds all of the member's data. */
  async wipe(name: string): Promise<void> {
    await this.memberNamed(name).unit.discard();
  }

  async startAnew(name: string, initialCluster: string): Promise<void> {
    const { unit, joinCommand } = this.memberNamed(name);
    await unit.discard();
    unit.command = joinCommand(initialCluster);
    await unit.start();
  }

  /** Closes this process's own resources: status probes, shells and log files. */
  close(): void {
    this.closeProbes();
    for (const { unit, links } of this.parts.placed) {
      unit.close();
      links.close();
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
