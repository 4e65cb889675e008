/** Marks this member as started by proposing its name and client URLs until they are applied. */
import { findMember } from '../../kv';
import type { NodeId } from '../../raft/types';
import type { Runtime, Timer } from '../../../base/runtime/runtime';
import type { Driver } from '../../member/driver';

export interface MemberAttributes {
  readonly id: NodeId;
  readonly name: string;
  readonly clientUrls: readonly string[];
}

const RETRY_MS = 200;
/**
 * A forwarded proposal is lost without a response if the link to the leader is down, as it can be
 * just after a snapshot. The command is idempotent, so it need not wait for the request's timeout.
 */
const RESEND_MS = 500;

export class AttributesPublisher {
  private timer: Timer | undefined;
  private stopped = false;
  private isProposing = false;

  constructor(
    private readonly driver: Driver,
    private readonly runtime: Runtime,
    private readonly attributes: MemberAttributes,
  ) {}

  /** Proposes the name and client URLs if needed. Call after a leader or membership change. */
  publishIfNeeded(): void {
    if (this.stopped || this.isProposing || this.isPublished) return;
    this.timer?.cancel();
    this.timer = this.runtime.after(RESEND_MS, () => {
      this.isProposing = false;
      this.publishIfNeeded();
    });
    this.isProposing = true;
    this.driver.propose({ kind: 'memberAttributes', ...this.attributes }, () => {
      this.isProposing = false;
      this.timer?.cancel();
      if (!this.stopped) this.timer = this.runtime.after(RETRY_MS, () => this.publishIfNeeded());
    });
  }

  stop(): void {
    this.stopped = true;
    this.timer?.cancel();
  }

  /** Whether the name and client URLs are already stored, or this member is not listed yet. */
  private get isPublished(): boolean {
    const { id, name, clientUrls } = this.attributes;
    const member = findMember(this.driver.machine.cluster, id);
    if (member === undefined) return true;
    return member.name === name && member.clientUrls.join() === clientUrls.join();
  }
}
