/**
 * Records all that is done to a cluster of processes: each call with its messages, and each start
 * and signal. The record is bounded, and ends at the first thing that a shell script cannot repeat.
 */
import { sum } from '../../src/base/helpers/lists';
import { MIB } from '../../src/base/helpers/sizes';
import type { Failure, TlsOptions } from '../../src/etcd/client';
import { rpcOf, type WireTap } from '../../src/etcd/client/wireTap';
import type { TlsPaths } from './targets/certificates';

export type Message = Readonly<Record<string, unknown>>;

export interface TimedMessage {
  readonly atMs: number;
  readonly message: Message;
}

export interface RecordedCall {
  readonly member: string;
  /** The name of the gRPC method, such as `Put`. */
  readonly rpc: string;
  readonly token: string | undefined;
  readonly requests: TimedMessage[];
  readonly responses: TimedMessage[];
  endMs: number;
  error?: Failure | undefined;
}

export interface Program {
  readonly command: string;
  readonly argv: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** The variables of `environment` that the user wrote with placeholders. Default none. */
  readonly variableTemplates?: readonly Template[] | undefined;
  /** It is created if missing. Default: that of this process. */
  readonly workingDirectory?: string | undefined;
  /** Set if the user wrote the command. Any part of it may be secret, so reports only name it. */
  readonly template?: Template | undefined;
}

export type Action =
  | { readonly type: 'start'; readonly program: Program }
  | { readonly type: 'signal'; readonly signal: NodeJS.Signals }
  | { readonly type: 'wipe' };

export type RecordedAction = Action & { readonly member: string; readonly atMs: number };

interface RecordedProcess {
  readonly name: string;
  readonly dataDirectory: string;
  /** Each port by its use, followed by the ports of its proxies. */
  readonly ports: Readonly<Record<string, readonly number[]>>;
}

/** A field of a cluster file, with the values of its placeholders for one process. */
export interface Template {
  readonly name: string;
  readonly text: string;
  readonly values: Readonly<Record<string, string | number>>;
}

export interface FileTemplate extends Template {
  readonly path: string;
}

export interface RecordedMember extends RecordedProcess {
  readonly clientUrl: string;
  /** The address that it listens on. A script has no proxies, so it always uses 127.0.0.1. */
  readonly host: string;
  readonly configDirectory: string;
  readonly files: readonly FileTemplate[];
  readonly isHelper: boolean;
}

export interface RecordedCompanion extends RecordedProcess {
  readonly program: Program;
  readonly prepare: Program | undefined;
  readonly ready: Program | undefined;
}

export interface RecordedTls extends Pick<TlsOptions, 'certChain' | 'privateKey'> {
  /** Set if the run made the members' certificates, as a script then must. */
  readonly paths?: TlsPaths | undefined;
}

const MESSAGES_MAX = 4_000;
const BYTES_MAX = 16 * MIB;

function sizeOf(value: unknown): number {
  if (typeof value === 'string' || Buffer.isBuffer(value)) return value.length;
  return typeof value === 'object' && value !== null ? sum(Object.values(value).map(sizeOf)) : 8;
}

export class Transcript {
  readonly members: RecordedMember[] = [];
  readonly companions: RecordedCompanion[] = [];
  /** Whether each member starts after the one before listens, and what then sets up the store. */
  startup: { readonly isOneByOne?: boolean; readonly init?: Program | undefined } = {};
  /** How many ports after each one the members may use too. */
  nextPortCount = 0;
  /** How clients connect, if not in plain text. */
  tls: RecordedTls | undefined;
  readonly calls = new Set<RecordedCall>();
  readonly actions: RecordedAction[] = [];
  /** When the record ended, and what the test used then. Times are those of `performance`. */
  end: { readonly atMs: number; readonly cause: string } | undefined;
  closedMs = Infinity;
  private readonly size = { messages: 0, bytes: 0 };

  /** `hasGateway` says whether the store is known to serve etcd's API as JSON over HTTP. */
  constructor(public hasGateway: boolean) {}

  /** Ends the record, because the test uses something like `a network fault`. */
  endAt(cause: string): void {
    this.end ??= { atMs: performance.now(), cause };
  }

  /** Notes when the cluster is removed. The signals after that are no part of the test. */
  close(): void {
    this.closedMs = performance.now();
  }

  act(member: string, action: Action): void {
    // A bug report gives the flags of the first start, even if it has no script.
    if (this.end === undefined || this.actions.length === 0)
      this.actions.push({ ...action, member, atMs: performance.now() });
  }

  readonly tap: WireTap = ({ endpoint, path, token }) => {
    const member = this.members.find(({ clientUrl }) => clientUrl === endpoint)?.name;
    if (this.end !== undefined || member === undefined) return undefined;
    const rpc = rpcOf(path);
    const call: RecordedCall = { member, rpc, token, requests: [], responses: [], endMs: Infinity };
    this.calls.add(call);
    return {
      onRequest: (message) => this.add(call.requests, message),
      onResponse: (message) => this.add(call.responses, message),
      onEnd: (error, isSent) => {
        call.endMs = performance.now();
        call.error = error;
        if (!isSent) this.calls.delete(call);
      },
    };
  };

  private add(list: TimedMessage[], message: unknown): void {
    if (this.end !== undefined) return;
    this.size.bytes += sizeOf(message);
    if (++this.size.messages > MESSAGES_MAX) this.endAt('thousands of messages');
    else if (this.size.bytes > BYTES_MAX) this.endAt(`more than ${BYTES_MAX / MIB} MiB of data`);
    else list.push({ atMs: performance.now(), message: message as Message });
  }
}
