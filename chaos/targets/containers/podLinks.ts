/**
 * The links of a network namespace in which a shell is open, be it Docker's or a pod of Kubernetes:
 * what was done to them, and whether traffic met it.
 */
import { TargetError, type LinkShape } from '../../target';
import type { LinkCutter } from './linkCutter';
import { prepareClasses, prepareNetem, sentCommand, shapeCommand, unshape } from './linkShaper';
import type { PodShell } from './podShell';

/** What can be done to the links of a pod. */
export interface PodTools {
  /** How its links can be cut; undefined where they cannot. */
  readonly cutter: LinkCutter | undefined;
  readonly canSlow: boolean;
  readonly hasNetem: boolean;
}

export const noTools: PodTools = { cutter: undefined, canSlow: false, hasNetem: false };

export class PodLinks {
  /** By address: which of its packets are dropped. */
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

  /** Runs the cutter's command for one address; a second time it changes nothing. */
  async cut(address: string): Promise<void> {
    if (!this.shell || !this.cutter) {
      throw new TargetError('notCapable', `pod ${this.name} cannot cut links`);
    }
    if (this.cuts.get(address) === 'all') return;
    await this.shell.run(this.cutter.cut(address));
    this.cuts.set(address, 'all');
  }

  /** Loses a share of what arrives from an address, where the cutter can. */
  async lose(address: string, share: number): Promise<void> {
    if (!this.shell || !this.cutter?.lose) {
      throw new TargetError('notCapable', `pod ${this.name} cannot lose packets`);
    }
    await this.shell.run(this.cutter.lose(address, share));
    if (!this.cuts.has(address)) this.cuts.set(address, 'some');
  }

  /** Makes what is sent to an address slow or unreliable. */
  async shape(address: string, shape: LinkShape): Promise<void> {
    if (!this.shell) throw new TargetError('notCapable', `pod ${this.name} cannot shape links`);
    this.shapes.set(address, shape);
    await this.shell.run(shapeCommand(this.shapes));
  }

  /** Whether the cut for an address has dropped packets; undefined if there is no such cut. */
  async hasDropped(address: string): Promise<boolean | undefined> {
    if (!this.shell || !this.cutter || !this.cuts.has(address)) return undefined;
    return works(this.shell, this.cutter.dropped(address));
  }

  /** Whether packets to an address passed its shape; undefined where it has none. */
  async hasShaped(address: string): Promise<boolean | undefined> {
    if (!this.shell || !this.shapes.has(address)) return undefined;
    return works(this.shell, sentCommand(this.shapes, address));
  }

  async mend(): Promise<void> {
    if (!this.shell) return;
    if (this.shapes.size > 0) await this.shell.run(unshape);
    this.shapes.clear();
    if (!this.cutter || this.cuts.size === 0) return;
    await this.shell.run(this.cutter.mend([...this.cuts.keys()]));
    this.cuts.clear();
  }

  close(): void {
    this.shell?.close();
  }
}

export function cutLink(sender: PodLinks, receiver: PodLinks): Promise<void> {
  const isAtSender = receiver.cutter?.at === 'sender';
  return isAtSender ? sender.cut(receiver.address) : receiver.cut(sender.address);
}

/** Without netem only loss and rate are possible; the caller has seen to that. */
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
  const [cutting, other] =
    receiver.cutter?.at === 'sender' ? [sender, receiver] : [receiver, sender];
  return (await cutting.hasDropped(other.address)) ?? sender.hasShaped(receiver.address);
}

/** Tries what can be done, and leaves the first cutter that works ready for use. */
export async function toolsOf(shell: PodShell, cutters: readonly LinkCutter[]): Promise<PodTools> {
  return {
    cutter: await firstThatWorks(shell, cutters),
    canSlow: await works(shell, prepareClasses),
    hasNetem: await works(shell, prepareNetem),
  };
}

/** False where the program or the kernel's part is missing, or the right is not granted. */
export async function works(shell: PodShell, command: string): Promise<boolean> {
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
  for (const cutter of cutters) if (await works(shell, cutter.prepare)) return cutter;
  return undefined;
}
