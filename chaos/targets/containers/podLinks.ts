/** Cuts and shapes the links of a Docker or Kubernetes pod through a shell in its namespace. */
import { MachineLimit, type LinkShape } from '../../target';
import type { LinkCutter } from './linkCutter';
import {
  PROBE_TC_CLASSES,
  PROBE_NETEM,
  trafficCheckCommand,
  shapeCommand,
  REMOVE_QDISC,
} from './linkShaper';
import type { PodShell } from './podShell';

/** The network fault tools that work in a pod. */
export interface PodTools {
  /** How the pod's links can be cut; undefined if they cannot. */
  readonly cutter: LinkCutter | undefined;
  readonly canSlow: boolean;
  readonly hasNetem: boolean;
}

export const noTools: PodTools = { cutter: undefined, canSlow: false, hasNetem: false };

export class PodLinks {
  /** Whether all or only some packets are dropped, by peer address. */
  private readonly cuts = new Map<string, 'all' | 'some'>();
  private readonly shapes = new Map<string, LinkShape>();

  constructor(
    readonly name: string,
    readonly address: string,
    private readonly shell: PodShell | undefined,
    readonly tools: PodTools,
  ) {}

  get cutter(): LinkCutter | undefined {
    return this.tools.cutter;
  }

  /** Cuts the link for one address. Does nothing if it is already cut. */
  async cut(address: string): Promise<void> {
    if (!this.shell || !this.cutter) {
      throw new MachineLimit(`pod ${this.name} cannot cut links`);
    }
    if (this.cuts.get(address) === 'all') return;
    await this.shell.run(this.cutter.cut(address));
    this.cuts.set(address, 'all');
  }

  /** Drops a fraction of the packets from an address. Needs iptables; ARP cannot do this. */
  async lose(address: string, share: number): Promise<void> {
    if (!this.shell || !this.cutter?.lose) {
      throw new MachineLimit(`pod ${this.name} cannot drop packets`);
    }
    await this.shell.run(this.cutter.lose(address, share));
    if (!this.cuts.has(address)) this.cuts.set(address, 'some');
  }

  /** Makes the traffic to an address slow or unreliable. */
  async shape(address: string, shape: LinkShape): Promise<void> {
    if (!this.shell) throw new MachineLimit(`pod ${this.name} cannot shape links`);
    this.shapes.set(address, shape);
    await this.shell.run(shapeCommand(this.shapes));
  }

  /** Whether the cut for an address has dropped packets; undefined if there is no such cut. */
  async hasDropped(address: string): Promise<boolean | undefined> {
    if (!this.shell || !this.cutter || !this.cuts.has(address)) return undefined;
    return succeeds(this.shell, this.cutter.dropped(address));
  }

  /** Whether any packets to an address were shaped by tc; undefined if it has no tc class. */
  async hasShaped(address: string): Promise<boolean | undefined> {
    if (!this.shell || !this.shapes.has(address)) return undefined;
    return succeeds(this.shell, trafficCheckCommand(this.shapes, address));
  }

  async heal(): Promise<void> {
    if (!this.shell) return;
    if (this.shapes.size > 0) await this.shell.run(REMOVE_QDISC);
    this.shapes.clear();
    if (!this.cutter || this.cuts.size === 0) return;
    await this.shell.run(this.cutter.heal([...this.cuts.keys()]));
    this.cuts.clear();
  }

  close(): void {
    this.shell?.close();
  }
}

export function cutPodLink(sender: PodLinks, receiver: PodLinks): Promise<void> {
  const isAtSender = receiver.cutter?.at === 'sender';
  return isAtSender ? sender.cut(receiver.address) : receiver.cut(sender.address);
}

/** Makes a link slow or lossy. Without netem, only loss and rate limits are applied. */
export async function shapeLink(
  sender: PodLinks,
  receiver: PodLinks,
  shape: LinkShape,
): Promise<void> {
  if (sender.tools.hasNetem) return sender.shape(receiver.address, shape);
  const { loss, bytesPerSecond } = shape;
  if (loss !== undefined) await receiver.lose(sender.address, loss);
  if (bytesPerSecond !== undefined) await sender.shape(receiver.address, { bytesPerSecond });
}

export function needsNetem({ delayMs, jitterMs, duplicate, reorder }: LinkShape): boolean {
  return Boolean(delayMs ?? jitterMs ?? duplicate ?? reorder);
}

export async function wasLinkHit(
  sender: PodLinks,
  receiver: PodLinks,
): Promise<boolean | undefined> {
  const [cuttingEnd, otherEnd] =
    receiver.cutter?.at === 'sender' ? [sender, receiver] : [receiver, sender];
  return (await cuttingEnd.hasDropped(otherEnd.address)) ?? sender.hasShaped(receiver.address);
}

/** Probes a pod's network tools, and sets up the first method of cutting links that works. */
export async function probeTools(
  shell: PodShell,
  cutters: readonly LinkCutter[],
): Promise<PodTools> {
  return {
    cutter: await firstThatWorks(shell, cutters),
    canSlow: await succeeds(shell, PROBE_TC_CLASSES),
    hasNetem: await succeeds(shell, PROBE_NETEM),
  };
}

/** Whether a command succeeds. It fails without the program, kernel module or permission. */
export async function succeeds(shell: PodShell, command: string): Promise<boolean> {
  try {
    await shell.run(command);
    return true;
  } catch {
    return false;
  }
}

async function firstThatWorks(
  shell: PodShell,
  cutters: readonly LinkCutter[],
): Promise<LinkCutter | undefined> {
  for (const cutter of cutters) if (await succeeds(shell, cutter.prepare)) return cutter;
  return undefined;
}
