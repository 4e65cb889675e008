/** Injects and heals faults for the nemesis and for tests, records each phase, and counts them. */
import { MachineBusy } from '../../time/clock';
import type { HistoryRecorder } from '../../../src/history';
import type { Random } from '../../time/random';
import type { RunningCluster } from '../targets/target';
import { HEAL_LIMIT_MS } from '../../time/service';
import type { Fault, HealedOptions } from './fault';

export interface InjectorOptions {
  readonly cluster: RunningCluster;
  readonly recorder: Pick<HistoryRecorder, 'fault'>;
  /** The source of a fault's own random choices. Default: the fault's name is its seed. */
  readonly random?: Random;
  /** How long the cluster may take to recover after healing. Default 30,000 ms. */
  readonly healLimitMs?: number;
  /** Aborts the wait for recovery. Without this signal, only the time limit ends the wait. */
  readonly recoverySignal?: AbortSignal | undefined;
}

/** A fault from which the cluster did not recover within the limit. */
export interface UnhealedFault {
  readonly fault: string;
  readonly members: readonly string[];
  readonly reason: string;
}

export class Injector {
  /** How often each fault was injected, by name. */
  readonly counts = new Map<string, number>();
  readonly notHealed: UnhealedFault[] = [];
  /** Faults that turned out to be unsupported, mapped from name to reason. */
  readonly unsupportedFaults = new Map<string, string>();
  /** Names of faults that were injected and had no effect. They are not counted. */
  readonly ineffectiveFaults: string[] = [];
  /** Whether the run was stopped before recovery from the last fault was verified. */
  isRecoveryUnverified = false;
  readonly healOptions: HealedOptions;
  protected readonly cluster: RunningCluster;
  private readonly recorder: InjectorOptions['recorder'];
  private readonly random: Random | undefined;

  constructor({ cluster, recorder, random, healLimitMs, recoverySignal }: InjectorOptions) {
    this.cluster = cluster;
    this.recorder = recorder;
    this.random = random;
    // Use a separate signal, because recovery must be verified even after the test is aborted.
    this.healOptions = {
      limitMs: healLimitMs ?? HEAL_LIMIT_MS,
      signal: recoverySignal,
    };
  }

  /** Injects the fault and runs `work` under it. The caller must heal, even after an error. */
  async inject<T>(
    fault: Fault,
    targets: readonly string[],
    work: () => T | Promise<T>,
  ): Promise<T> {
    const { cluster, recorder, counts } = this;
    const { name } = fault;
    recorder.fault({ fault: name, phase: 'inject', targets });
    await fault.inject(cluster, targets, this.random);
    recorder.fault({ fault: name, phase: 'injected', targets });
    counts.set(name, (counts.get(name) ?? 0) + 1);
    const result = await work();
    if ((await fault.hasStruck?.(cluster, targets)) === false) {
      if (counts.get(name) === 1) counts.delete(name);
      else counts.set(name, counts.get(name)! - 1);
      this.ineffectiveFaults.push(name);
    }
    return result;
  }

  /** Heals the fault, then verifies recovery only if `isLast()` says no other fault is active. */
  async heal(fault: Fault, targets: readonly string[], isLast = () => true): Promise<void> {
    const { cluster, recorder } = this;
    recorder.fault({ fault: fault.name, phase: 'heal', targets });
    await fault.heal(cluster, targets);
    const detail = fault.outcome?.();
    try {
      if (isLast()) await fault.verifyHealed(cluster, targets, this.healOptions);
    } catch (error) {
      if (detail) (error as Error).message += `\nAfter ${fault.name}; ${detail}`;
      throw error;
    }
    recorder.fault({ fault: fault.name, phase: 'healed', targets, ...(detail && { detail }) });
  }

  /** Records an error in injecting or healing. An abort or a busy machine is no failure. */
  failed(fault: string, members: readonly string[], error: unknown, isUnsupported = false): void {
    if (this.healOptions.signal?.aborted || error instanceof MachineBusy) {
      this.isRecoveryUnverified = true;
      return;
    }
    const reason = (error as Error).message;
    this.recorder.fault({ fault, phase: 'failed', targets: members, detail: reason });
    if (isUnsupported) this.unsupportedFaults.set(fault, reason);
    else this.notHealed.push({ fault, members, reason });
  }
}
