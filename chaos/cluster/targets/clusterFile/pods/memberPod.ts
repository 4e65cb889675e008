/**
 * Kills, pauses and restarts one member that runs in a pod with a sidecar.
 *
 * The kubelet restarts a killed container at once the first time, then after 10 s, 20 s and so on
 * up to five minutes. To avoid that backoff, the pod is deleted instead, and the StatefulSet
 * creates a new one on the same volume.
 */
import { waitFor, WaitTimeout } from '../../../../time/wait';
import type { Kubectl } from './kubectl';
import type { PodInfo } from './podFacts';
import { SidecarShell } from './sidecarShell';

const POD_LIMIT_MS = 180_000;
const POLL_MS = 500;

export class MemberPod {
  /** The pod as last observed while the member was running. */
  private facts: PodInfo | undefined;
  private shellPromise: Promise<SidecarShell> | undefined;
  private isKilled = false;

  constructor(private readonly kubectl: Kubectl) {}

  /** Whether a shell was ever opened in the pod's sidecar, so that there may be faults to heal. */
  get hasOpenedShell(): boolean {
    return this.shellPromise !== undefined;
  }

  /** Returns the open shell in the pod's sidecar, or opens a new one. */
  shell(): Promise<SidecarShell> {
    const previousShell = this.shellPromise?.catch(() => undefined);
    this.shellPromise = (async () => {
      const shell = await previousShell;
      if (shell?.hasEnded === false) return shell;
      await shell?.close();
      const facts = await this.until('to run', (pod) => pod?.isUp === true);
      if (facts!.unusableReason !== undefined) throw new Error(facts!.unusableReason);
      // After a kill, keep the old state: `start` needs the killed container's id to see a restart.
      if (!this.isKilled) this.facts = facts;
      return SidecarShell.open(this.kubectl, facts!);
    })();
    return this.shellPromise;
  }

  async kill(): Promise<void> {
    await this.signal('KILL');
    this.isKilled = true;
  }

  pause(): Promise<void> {
    return this.signal('STOP');
  }

  resume(): Promise<void> {
    return this.signal('CONT');
  }

  async stop(): Promise<void> {
    this.facts = await this.until('to run', (pod) => pod?.isUp === true);
    await this.delete();
  }

  /** Waits until the member runs and its pod is ready. Returns whether the pod is new. */
  async start(): Promise<boolean> {
    const previous = this.facts;
    const isRestarted = (pod: PodInfo | undefined): boolean =>
      pod?.isUp === true && pod.containerId !== previous?.containerId;
    if (this.isKilled && previous!.restarts > 0) {
      const pod = await this.until('to be read', () => true);
      if (pod?.uid === previous!.uid && !isRestarted(pod)) await this.delete();
    }
    this.facts = await this.until('to be ready again', (pod) => isRestarted(pod) && pod!.isReady);
    this.isKilled = false;
    return this.facts!.uid !== previous?.uid;
  }

  async close(): Promise<void> {
    const shell = this.shellPromise?.catch(() => undefined);
    this.shellPromise = undefined;
    await (await shell)?.close();
  }

  private async delete(): Promise<void> {
    await this.close();
    await this.kubectl.delete();
    await this.until('to end', (pod) => pod?.uid !== this.facts!.uid);
  }

  private async signal(name: 'KILL' | 'STOP' | 'CONT'): Promise<void> {
    const shell = await this.shell();
    const id = this.facts!.containerId!;
    if (await shell.signal(name, id)) return;
    // The kubelet has replaced the container, for example after a failed probe.
    const goal = `to replace container ${id}, in which the sidecar sees no process`;
    this.facts = await this.until(goal, (pod) => pod?.isUp === true && pod.containerId !== id);
    if (await (await this.shell()).signal(name, this.facts!.containerId!)) return;
    throw new Error('the sidecar sees no process of the member');
  }

  private async until(
    goal: string,
    condition: (pod: PodInfo | undefined) => boolean,
  ): Promise<PodInfo | undefined> {
    const poll = async () => {
      const pod = await this.kubectl.read();
      return condition(pod) ? { seen: pod } : undefined;
    };
    try {
      const { pod } = this.kubectl.sidecar;
      const options = { what: `pod ${pod} ${goal}`, limitMs: POD_LIMIT_MS, intervalMs: POLL_MS };
      return (await waitFor(poll, options)).seen;
    } catch (error) {
      if (!(error instanceof WaitTimeout && error.cause instanceof Error)) throw error;
      throw new Error(`${error.message}: ${error.cause.message}`, { cause: error });
    }
  }
}
