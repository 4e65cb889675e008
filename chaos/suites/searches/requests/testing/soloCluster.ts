/** An in-process, one-member cluster with configurable defects, which restarts in milliseconds. */
import { withoutLogin, type Applied, type Command } from '../../../../../src/reference/kv';
import type { UserCommand } from '../../../../../src/reference/kv/types';
import {
  startGrpcServer,
  type ReadView,
  type RunningGrpcServer,
} from '../../../../../src/reference/server/services';
import { SoloBackend } from '../../../../../src/reference/server/services/testing/soloBackend';
import type { MakeCluster } from '../../../../stage';
import { stubCluster, stubStatus } from '../../../../stage/testing';
import type {
  Capability,
  RunningCluster,
  UnexpectedExit,
} from '../../../../cluster/targets/target';
import { pause } from '../../../../time/wait';

export interface SoloDefects {
  /** Whether the member loses its data at a restart. */
  readonly losesDataOnRestart?: boolean;
  /** Makes a command panic, also on log replay, by returning a line number for the stack trace. */
  readonly panicsAt?: (command: UserCommand) => number | undefined;
  /** When the member hangs on a restart: always, or only after a crash. */
  readonly hangs?: 'after a crash' | 'always';
  /** How long after a restart the member serves reads from an empty state. */
  readonly catchUpMs?: number;
  readonly ignoresCompaction?: boolean;
  readonly losesDataInCompaction?: boolean;
  /** Whether a transaction succeeds if another one is still in progress. */
  readonly comparesEarly?: boolean;
  /** Whether reads of several keys return none of them. */
  readonly returnsEmptyRanges?: boolean;
  /** Whether the member responds to the fatal request before it panics. */
  readonly answersFirst?: boolean;
  /** Whether historical reads return the current state. */
  readonly ignoresReadRevision?: boolean;
  /** After this many writes, further writes get no response. */
  readonly writesMax?: number;
}

const NAME = 'm1';
const capabilities = new Set<Capability>(['kill', 'compaction']);

class SoloMember extends SoloBackend {
  caughtUpAtMs = 0;
  private openTxnCount = 0;
  /** The line of a panic whose request has had its response. */
  private dueLine: number | undefined;

  constructor(
    private readonly faults: SoloDefects,
    private readonly onEnd: (line: number) => void,
  ) {
    super();
  }

  override get view(): ReadView {
    this.panicIfDue();
    const view = super.view;
    if (performance.now() < this.caughtUpAtMs) return new SoloBackend().view;
    if (this.faults.returnsEmptyRanges === true) {
      return {
        ...view,
        range: (request, options) => view.range({ ...request, rangeEnd: '' }, options),
      };
    }
    if (this.faults.ignoresReadRevision !== true) return view;
    return {
      ...view,
      range: (request, options) => view.range({ ...request, revision: 0 }, options),
    };
  }

  override async propose(command: Command): Promise<Applied> {
    const { panicsAt, answersFirst, ignoresCompaction, writesMax = Infinity } = this.faults;
    if (this.proposalCount >= writesMax) await new Promise(() => undefined);
    const userCommand = withoutLogin(command);
    if (userCommand.kind === 'compact' && ignoresCompaction === true) {
      return { result: { kind: 'compact' }, revision: this.machine.revision, events: [] };
    }
    if (userCommand.kind === 'compact' && this.faults.losesDataInCompaction)
      this.caughtUpAtMs = Infinity;
    if (userCommand.kind === 'txn' && this.faults.comparesEarly) {
      const compare = this.openTxnCount++ > 0 ? [] : userCommand.request.compare;
      await pause(100);
      this.openTxnCount -= 1;
      return super.propose({ ...userCommand, request: { ...userCommand.request, compare } });
    }
    const line = panicsAt?.(userCommand);
    if (line !== undefined && answersFirst !== true) this.onEnd(line);
    const applied = await super.propose(command);
    if (line !== undefined && answersFirst === true)
      setImmediate(() => {
        this.dueLine = line;
        setTimeout(() => this.panicIfDue(), 20);
      });
    return applied;
  }

  /** A fast machine ends a whole plan before the timer, so the next read brings the panic on. */
  private panicIfDue(): void {
    const line = this.dueLine;
    this.dueLine = undefined;
    if (line !== undefined) this.onEnd(line);
  }
}

class SoloCluster {
  readonly access = {};
  readonly capabilities = capabilities;
  readonly description = stubCluster('').description;
  readonly exits: UnexpectedExit[] = [];
  private server: RunningGrpcServer | undefined;
  private backend: SoloMember | undefined;
  private port = 0;
  private panicLine: number | undefined;

  constructor(private readonly faults: SoloDefects) {}

  members() {
    const state = this.server === undefined ? 'down' : 'running';
    return [{ name: NAME, clientUrl: `http://127.0.0.1:${this.port}`, pid: undefined, state }];
  }

  unexpectedExits(): readonly UnexpectedExit[] {
    return this.exits;
  }

  status() {
    return Promise.resolve(stubStatus);
  }

  log(): undefined {
    return undefined;
  }

  async start(): Promise<void> {
    const { hangs, catchUpMs = 0 } = this.faults;
    const isRestart = this.backend !== undefined;
    if (hangs === 'always' ? isRestart : hangs && this.panicLine !== undefined) return;
    if (this.panicLine !== undefined) {
      this.end(this.panicLine);
      return;
    }
    if (this.backend === undefined || this.faults.losesDataOnRestart === true) {
      this.backend = new SoloMember(this.faults, (line) => this.end(line));
    }
    if (isRestart) this.backend.caughtUpAtMs = performance.now() + catchUpMs;
    this.server = await startGrpcServer(this.backend, { host: '127.0.0.1', port: this.port });
    this.port = this.server.port;
  }

  async kill(): Promise<void> {
    const { server } = this;
    this.server = undefined;
    await server?.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill();
  }

  private end(line: number): void {
    this.panicLine = line;
    const logTail = `panic: it broke\n\ngoroutine 1 [running]:\nmain.apply()\n\tapply.go:${line}\n`;
    this.exits.push({ member: NAME, exitCode: 2, signal: null, logTail });
    void this.kill();
  }
}

/** Describes in-process clusters with these defects. */
export function soloClusters(faults: SoloDefects): MakeCluster {
  const start = async (): Promise<RunningCluster> => {
    const cluster = new SoloCluster(faults);
    await cluster.start();
    return cluster as unknown as RunningCluster;
  };
  return () => Promise.resolve({ ...stubCluster(''), capabilities, start });
}
