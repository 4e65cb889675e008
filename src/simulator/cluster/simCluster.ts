/** What the fault injectors and the invariants may use of a `SimWorld`. */
import type { HistoryRecorder } from '../../history';
import type { Marks } from '../trace/marks';
import type { SimTrace } from '../trace/trace';
import type { MemberEnvironment, SimMember } from './simMember';

export interface SimCluster extends MemberEnvironment {
  readonly members: readonly SimMember[];
  readonly leader: SimMember | undefined;
  readonly trace: SimTrace;
  readonly marks: Marks;
  readonly recorder: HistoryRecorder;
  start(member: SimMember): void;
  stop(member: SimMember, mode: 'crash' | 'kill'): void;
}
