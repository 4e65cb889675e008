/**
 * Client and operator requests to nodes, retried on one node after another until one responds.
 *
 * Invariant: the caller knows only the response; a crash during a request is indeterminate.
 */

import type { Member } from './members';
import type { StoreEnvironment } from './storeEnvironment';

/** A response to the request `id`. `refused` means no effect, and another node is tried. */
export type NodeAnswer =
  | { readonly id: number; readonly value?: unknown }
  | { readonly id: number; readonly refused: string };

export interface NodeRequest<Node> {
  readonly sender: string;
  /** The node to try first. It differs by client, so that a stale leader also gets requests. */
  readonly first: number;
  readonly isOpen: () => boolean;
  readonly submit: (member: Member<Node>, id: number) => void;
  readonly onResponse: (value: unknown) => void;
  readonly onRefused?: (node: number, reason: string) => void;
  /** Called when the outcome of the request is indeterminate. */
  readonly onIndeterminate: (error: string) => void;
}

/** Delay before retrying a rejected request on the next node, since there may be no leader. */
const RETRY_DELAY_MS = 2;

export class NodeRequests<Node> {
  private readonly open = new Map<number, (answer: NodeAnswer) => void>();
  private readonly rejected = new Set<number>();
  private nextId = 0;

  constructor(
    private readonly world: StoreEnvironment,
    private readonly members: readonly Member<Node>[],
  ) {}

  send(request: NodeRequest<Node>, tries = 0): void {
    const { world, open } = this;
    const { sender, first, isOpen } = request;
    const to = (first + tries) % this.members.length;
    const id = this.nextId++;
    const member = this.members[to]!;
    const retry = (): void => {
      if (isOpen()) world.after(RETRY_DELAY_MS, () => this.send(request, tries + 1));
    };
    const label = world.trace.isRecording ? `request of ${sender}` : '';
    world.send({ label, to, isNeverDuplicated: true }, () => {
      if (!member.isUp) {
        retry();
        return;
      }
      open.set(id, (answer) => {
        unsubscribe();
        if (!('refused' in answer)) return request.onResponse(answer.value);
        request.onRefused?.(to, answer.refused);
        retry();
      });
      // A crash breaks the client's connection, which makes the outcome indeterminate.
      const unsubscribe = member.onCrash(() => {
        if (open.delete(id)) request.onIndeterminate(`node ${to} crashed`);
      });
      const noteIfAccepted = (): void => {
        if (this.rejected.has(id)) return;
        if (world.trace.isRecording) world.log(`node ${to} accepts the request from ${sender}`, to);
        // A node that accepts a request is the leader, or forwards to the leader.
        world.leaders.reportSign(to, 'request');
      };
      member.bound(() => {
        request.submit(member, id);
        // The output of an async method is queued behind the first task.
        world.whenIdle(() => world.whenIdle(noteIfAccepted));
      })();
    });
  }

  answer(member: Member<Node>, answer: NodeAnswer): void {
    if ('refused' in answer) this.rejected.add(answer.id);
    const end = this.open.get(answer.id);
    if (end === undefined) return;
    // A response in flight is delivered even if its node crashes now.
    this.open.delete(answer.id);
    const label = 'refused' in answer ? 'rejection' : 'response';
    this.world.send({ label, from: member.id, isNeverDuplicated: true }, () => end(answer));
  }
}
