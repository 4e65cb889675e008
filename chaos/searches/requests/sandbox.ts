/**
 * Lets a request sequence run in a used store as if the store were empty, by mapping its keys,
 * leases and revisions. Keys get a fresh prefix. The sequence counts only the revisions that it
 * created itself, whatever other clients write in between.
 */
import type { Namespace } from '../../../src/client';
import { mapFields } from '../../../src/history';
import { isModelStep, type SequenceStep } from '../../plans/draw/sequences';

/** Offset for future revisions, so large that other clients cannot reach them meanwhile. */
const FUTURE_OFFSET = 1_000_000;

const TIMEOUT_MS = 5_000;

export interface SandboxOptions {
  readonly prefix: string;
  /** Added to the sequence's lease ids. The next 255 ids must be free in the store. */
  readonly leaseBase: bigint;
  /** Each member's current revision. They differ if earlier requests made the members diverge. */
  readonly revisions: readonly number[];
  /** Whether other clients write meanwhile. Default false. */
  readonly isShared?: boolean;
}

export class Sandbox {
  /** Maps each revision as the sequence numbers it (from 1) to the store's actual revision. */
  private readonly revisions: number[];

  constructor(private options: SandboxOptions) {
    this.revisions = [0, options.revisions[0]!];
  }

  /** Returns the member's revision after the latest write of the request sequence. */
  newestRevision(member: number): number {
    return this.revisions.at(-1)! + this.memberOffset(member);
  }

  /** Records the revision that a member returned for a write of the request sequence. */
  recordWrite(revision: number, member: number): void {
    this.revisions.push(revision - this.memberOffset(member));
  }

  /** Raw calls send their keys unchanged, so the reads after them must do that too. */
  dropPrefix(): void {
    this.options = { ...this.options, prefix: '' };
  }

  /** Returns request options that map keys, leases and revisions for a member. */
  optionsFor(endpoint: number) {
    const { prefix, leaseBase } = this.options;
    const namespace: Namespace = {
      toStore: {
        // An empty key and an open range end have special meanings, so they get no prefix.
        key: (key) => (key === '' ? '' : prefix + key),
        end: (end) => (end === '\0' ? end : prefix + end),
        lease: (id) => String(BigInt(id) + leaseBase),
        revision: (rev) => (rev < 0 ? 0 : this.revisionAt(rev, endpoint)),
      },
      fromStore: {
        key: (key) =>
          key.startsWith(prefix) ? key.slice(prefix.length) : `${key} (outside the test prefix)`,
        lease: (id) => String(BigInt(id) - leaseBase),
      },
    };
    return { endpoint, timeoutMs: TIMEOUT_MS, namespace };
  }

  /**
   * Adds the offset that future revisions got when the step was sent, so that replaying the
   * returned step in an empty store sends an equivalent request.
   */
  withSentRevisions(step: SequenceStep): SequenceStep {
    const revision = (rev: number): number => (rev <= 0 ? 0 : rev + this.futureOffset(rev));
    return isModelStep(step) ? mapFields(step, { revision }) : step;
  }

  /** Maps a response's revisions to an empty store's. For a write, call `recordWrite` first. */
  unmapRevisions<Output extends object>(output: Output, member: number): Output {
    return mapFields(output, { revision: (rev) => this.toSequenceRevision(rev, member) });
  }

  /** Converts a store revision to the sequence's numbering; negative if another client made it. */
  private toSequenceRevision(revision: number, member: number): number {
    const mapped = this.revisions.lastIndexOf(revision - this.memberOffset(member));
    return mapped >= 0 ? mapped : -revision;
  }

  private revisionAt(revision: number, member: number): number {
    const mapped = this.revisions[revision];
    if (mapped !== undefined) return mapped + this.memberOffset(member);
    const revisionsAhead = revision - (this.revisions.length - 1);
    return this.newestRevision(member) + revisionsAhead + this.futureOffset(revision);
  }

  /** Returns the offset that keeps a future revision ahead of other clients' writes, or 0. */
  private futureOffset(revision: number): number {
    const isCreated = this.revisions[revision] !== undefined;
    return isCreated || this.options.isShared !== true ? 0 : FUTURE_OFFSET;
  }

  private memberOffset(member: number): number {
    const { revisions } = this.options;
    return revisions[member]! - revisions[0]!;
  }
}
