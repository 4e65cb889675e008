/** Records every injected fault, so that each is undone exactly once. */
import type { NodeId } from '../../reference/raft';
import type { SimCluster } from '../cluster/simCluster';
import type { SimMember } from '../cluster/simMember';
import { type SimFault, faultKinds, type FaultTarget } from '../plan/faults';
import { TraceKind } from '../trace/trace';

type Undo = () => void;

export class InjectedFaults {
  isHealed = false;
  private readonly active = new Set<Undo>();

  constructor(readonly world: SimCluster) {}

  /** Records a fault and calls `apply`, which may return the function to call after `forMs`. */
  inject(
    fault: SimFault,
    targets: readonly NodeId[],
    forMs: number,
    apply?: () => Undo | void,
  ): void {
    const { trace, recorder } = this.world;
    const code = faultKinds.indexOf(fault.kind);
    const mask = targets.reduce((bits, id) => bits | (1 << id), 0);
    const names = targets.map((id) => `n${id}`);
    const end = (): void => {
      if (!this.active.delete(end)) return;
      trace.record(TraceKind.heal, targets[0] ?? 0, code, mask);
      undo?.();
      recorder.fault({ fault: fault.kind, phase: 'healed', targets: names });
    };
    this.active.add(end);
    trace.record(TraceKind.fault, targets[0] ?? 0, code, mask);
    recorder.fault({ fault: fault.kind, phase: 'injected', targets: names });
    const undo = apply?.();
    this.unlessHealed(forMs, end);
  }

  /** Calls `run` after the delay, unless all faults were healed by then. */
  unlessHealed(delayMs: number, run: () => void): void {
    this.world.scheduler.after(delayMs * 1000, () => {
      if (!this.isHealed) run();
    });
  }

  undoAll(): void {
    this.isHealed = true;
    for (const end of this.active) end();
  }

  /** Cuts the power of the members, or kills their processes, and restarts them later. */
  takeDown(fault: Extract<SimFault, { downMs: number }>, members: readonly SimMember[]): void {
    const ids = members.map(({ id }) => id);
    const mode = fault.kind === 'kill' ? 'kill' : 'crash';
    this.inject(fault, ids, fault.downMs, () => {
      for (const member of members) this.world.stop(member, mode);
      return () => members.forEach((member) => this.restart(member));
    });
  }

  restart(member: SimMember): void {
    if (!member.isUp && member.canStart) this.world.start(member);
  }

  /** Resolves a target. Numbers wrap around, so a plan stays valid when its cluster is shrunk. */
  find(target: FaultTarget): SimMember | undefined {
    const { members, leader } = this.world;
    if (typeof target === 'number') return members[(target - 1) % members.length];
    if (target === 'leader') return leader;
    if (target === 'next') return leader && members[leader.id % members.length];
    return members.find((member) => member.isUp && member !== leader);
  }
}
