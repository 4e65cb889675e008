/** Cuts and shapes the links of a Docker or Kubernetes pod through a shell in its namespace. */
import { MachineLimit, type LinkShape } from '../target';
import type { LinkCutter, PodTools } from './linkCutter';
import {
  PROBE_TC_CLASSES,
  PROBE_NETEM,
  trafficCheckCommand,
  shapeCommand,
  REMOVE_QDISC,
} from './linkShaper';
import type { PodShell } from './podShell';

export class PodLinks {
  /** Whether all or only some packets are dropped, by peer address. */
  private readonly cuts = new Map<string, 'all' | 'some'>();
  private readonly shapes = new Map<string, LinkShape>();

  constructor(
    readonly name: string,
    readonly address: string,
    private readonly shell: PodShell | undefined,
    readonly tools: PodTools = { cutter: undefined, canSlow: false, hasNetem: false },
  ) {}

  /** Cuts the link to another pod. Does nothing if it is already cut. */
  async cut(receiver: PodLinks): Promise<void> {
    const [{ name, shell, tools, cuts }, { address }] = this.endsOfCut(receiver);
    if (!shell || !tools.cutter) throw new MachineLimit(`pod ${name} cannot cut links`);
    if (cuts.get(address) === 'all') return;
    await shell.run(tools.cutter.cut(address));
    cuts.set(address, 'all');
  }

  /** Makes a link slow or lossy. Without netem, only loss and rate limits are applied. */
  async shape(receiver: PodLinks, shape: LinkShape): Promise<void> {
    if (!this.tools.hasNetem) {
      const { loss, bytesPerSecond } = shape;
      if (loss !== undefined) await receiver.lose(this.address, loss);
      if (bytesPerSecond === undefined) return;
      shape = { bytesPerSecond };
    }
    if (!this.shell) throw new MachineLimit(`pod ${this.name} cannot shape links`);
    this.shapes.set(receiver.address, shape);
    await this.shell.run(shapeCommand(this.shapes));
  }

  /** Whether packets to another pod were dropped or shaped; undefined if the link has no fault. */
  async wasHit(receiver: PodLinks): Promise<boolean | undefined> {
    const [{ shell, tools, cuts }, { address }] = this.endsOfCut(receiver);
    if (cuts.has(address)) return shell!.succeeds(tools.cutter!.dropped(address));
    if (!this.shapes.has(receiver.address)) return undefined;
    return this.shell!.succeeds(trafficCheckCommand(this.shapes, receiver.address));
  }

  async heal(): Promise<void> {
    if (!this.shell) return;
    if (this.shapes.size > 0) await this.shell.run(REMOVE_QDISC);
    this.shapes.clear();
    if (this.cuts.size > 0) await this.shell.run(this.tools.cutter!.heal([...this.cuts.keys()]));
    this.cuts.clear();
  }

  close(): void {
    this.shell?.close();
  }

  private endsOfCut(receiver: PodLinks): readonly [cutting: PodLinks, other: PodLinks] {
    return receiver.tools.cutter?.at === 'sender' ? [this, receiver] : [receiver, this];
  }

  /** Drops a fraction of the packets from an address. Needs iptables; ARP cannot do this. */
  private async lose(address: string, share: number): Promise<void> {
    const command = this.tools.cutter?.lose?.(address, share);
    if (!this.shell || !command) throw new MachineLimit(`pod ${this.name} cannot drop packets`);
    await this.shell.run(command);
    if (!this.cuts.has(address)) this.cuts.set(address, 'some');
  }
}

export function needsNetem({ delayMs, jitterMs, duplicate, reorder }: LinkShape): boolean {
  return Boolean(delayMs ?? jitterMs ?? duplicate ?? reorder);
}

/** Probes a pod's network tools, and sets up the first method of cutting links that works. */
export async function probeTools(
  shell: PodShell,
  cutters: readonly LinkCutter[],
): Promise<PodTools> {
  let cutter: LinkCutter | undefined;
  for (const next of cutters) if (!cutter && (await shell.succeeds(next.prepare))) cutter = next;
  const canSlow = await shell.succeeds(PROBE_TC_CLASSES);
  return { cutter, canSlow, hasNetem: await shell.succeeds(PROBE_NETEM) };
}
