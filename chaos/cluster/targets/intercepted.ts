/** The file system calls and Raft messages that a test can intercept on their way. */
import type { CrashState } from '../../../src/base/disk/crashState';

/** The calls that change a file. `sync` stands for fsync and all related calls. */
export const fileCallKinds = [
  'create',
  'write',
  'sync',
  'truncate',
  'allocate',
  'rename',
  'link',
  'delete',
  'mkdir',
] as const;

export type FileCallKind = (typeof fileCallKinds)[number];

/** A call that a member is about to make. Its thread waits until `proceed` or `fail` is called. */
export interface FileCall {
  readonly call: FileCallKind;
  /** Path within the data directory. For a rename or a link, this is the new name. */
  readonly file: string;
  /**
   * The crash point: the call, the file name with its numbers masked, and the previous call on that
   * file, as in `sync:member/wal/N-N.wal:write`.
   */
  readonly point: string;
  /** Whether the call would make a change durable that this state loses. */
  readonly prevents: (state: CrashState) => boolean;
  readonly proceed: () => void;
  /** Makes the call return this error without being executed. */
  readonly fail: (error: 'EIO' | 'ENOSPC') => void;
}

export type FileCallHandler = (call: FileCall) => void;

export const messageKinds = [
  'append',
  'appendResponse',
  'heartbeat',
  'heartbeatResponse',
  'preVote',
  'preVoteResponse',
  'vote',
  'voteResponse',
  'propose',
  'readIndex',
  'readIndexResponse',
] as const;

export type MessageKind = (typeof messageKinds)[number];

/** The fields of a Raft message, with the meanings that they have in etcd's Raft library. */
export interface MessageFields<Member = string> {
  readonly kind: MessageKind;
  readonly from: Member;
  readonly to: Member;
  readonly term: number;
  /** Term of the entry at `index`. */
  readonly logTerm: number;
  /** The entry before an append, the last one that a response confirms, or a candidate's last. */
  readonly index: number;
  readonly commit: number;
  readonly isRejection: boolean;
}

/** A Raft message on its way. It is dropped unless `deliver` is called. */
export interface RaftMessage extends MessageFields {
  /** Sends the original bytes to the receiver. It can be called later, and more than once. */
  readonly deliver: () => void;
}

export type MessageHandler = (message: RaftMessage) => void;

/**
 * Whether Raft tolerates a duplicate of this kind. Followers forward the requests of clients at
 * most once, and a duplicate would rightly be executed twice.
 */
export function isRepeatable(kind: MessageKind): boolean {
  return kind !== 'propose' && kind !== 'readIndex';
}
