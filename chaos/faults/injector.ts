/**
 * The steps of one fault, each recorded (`inject`, `injected`, `heal`, `healed`, or `failed`), and
 * the tally of all faults of a test. Plans and scripts both inject and heal through this.
 */
import type { HistoryRecorder } from '../../src/history';
import { chaosDefaults } from '../options';
import type { RunningCluster } from '../target';
import type { Fault, HealedOptions } from './fault';

export interface InjectorOptions {
  readonly cluster: RunningCluster;
  readonly recorder: Pick<HistoryRecorder, 'fault'>;
  /** How long a healed cluster may take until it works. Default 30 000 ms. */
  readonly healLimitMs?: number;
  /** Ends the waiting for what was healed. Default: nothing does but the limit. */
  readonly patience?: AbortSignal | undefined;
}

/** A fault after which the cluster did not work again within the limit. */
export interface NotHealed {
  readonly fault: string;
  readonly members: readonly string[];
  readonly reason: string;
}

export class Injector {
  /** How often each fault was injected, by name. */
  readonly counts = new Map<string, number>();
  readonly notHealed: NotHealed[] = [];
  /** Faults that turned out to be impossible here, with the reason; by name. */
  readonly impossible = new Map<string, string>();
  /** Names of faults that were injected and had no effect. They are not counted. */
  readonly missed: string[] = [];
  /** The run was ended before the last fault was seen to be healed. */
  isUnseen = false;
  readonly healing: HealedOptions;
  protected readonly cluster: RunningCluster;
  private readonly recorder: InjectorOptions['recorder'];

  constructor({ cluster, recorder, healLimitMs, patience }: InjectorOptions) {
    this.cluster = cluster;
    this.recorder = recorder;
    // Healing is verified after an abort as well, so it is not the test's signal that ends it.
    this.healing = { limitMs: healLimitMs ?? chaosDefaults.healLimitMs, signal: patience };
  }

  /** Injects the fault and does the work under it. Whatever is thrown, the caller heals. */
  async inject<T>(
    fault: Fault,
    targets: readonly string[],
    work: () => T | Promise<T>,
  ): Promise<T> {
    const { cluster, recorder, counts } = this;
    const { name } = fault;
    recorder.fault({ fault: name, phase: 'inject', targets });
    await fault.inject(cluster, targets);
    recorder.fault({ fault: name, phase: 'injected', targets });
    counts.set(name, (counts.get(name) ?? 0) + 1);
    const result = await work();
    if ((await fault.hasStruck?.(cluster, targets)) === false) {
      if (counts.get(name) === 1) counts.delete(name);
      else counts.set(name, counts.get(name)! - 1);
      this.missed.push(name);
    }
    return result;
  }

  /** `isLast` is asked once it is undone: the cluster need not work while another fault lasts. */
  async heal(fault: Fault, targets: readonly string[], isLast = () => true): Promise<void> {
    const { cluster, recorder } = this;
    recorder.fault({ fault: fault.name, phase: 'heal', targets });
    await fault.heal(cluster, targets);
    if (isLast()) await fault.verifyHealed(cluster, targets, this.healing);
    recorder.fault({ fault: fault.name, phase: 'healed', targets });
  }

  /** A step has thrown. That is not the store's fault when the run did not wait for it. */
  failed(fault: string, members: readonly string[], error: unknown, isImpossible = false): void {
    if (this.healing.signal?.aborted) {
      this.isUnseen = true;
      return;
    }
    const reason = (error as Error).message;
    this.recorder.fault({ fault, phase: 'failed', targets: members, detail: reason });
    if (isImpossible) this.impossible.set(fault, reason);
    else this.notHealed.push({ fault, members, reason });
  }
}
