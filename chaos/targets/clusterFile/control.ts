/**
 * Members that run already, under systemd, in containers or in pods: how a file says what stops and
 * starts them.
 *
 * A command that ends with 0 proves nothing; a fault counts when its effect was seen: a connection
 * to the member ended, or the member no longer answers.
 */
import { spawn } from 'node:child_process';
import { connect as speakHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { bareHost } from '../../../src/basics/hosts';
import { TargetError, type MemberState } from '../../target';
import { waitFor } from '../../wait';
import type { MemberUnit } from '../memberUnit';

/** What is done to a member, a line for the shell each; what is missing cannot be done. */
export interface ControlCommands {
  readonly start: string;
  readonly stop?: string;
  readonly kill?: string;
  readonly pause?: string;
  readonly resume?: string;
}

/** What a cluster file says of how its members are reached, in their order. */
export interface Control {
  /** Of the cluster file. */
  readonly directory: string;
  readonly commands: readonly ControlCommands[];
  /** Where pods have a container for faults; it does the work of the commands then. */
  readonly sidecars?: readonly Sidecar[] | undefined;
}

export interface Sidecar {
  /** Name of the pod, with options of kubectl. */
  readonly pod: string;
  readonly container: string;
}

export type ControlAction = keyof ControlCommands;

export const controlActions: readonly ControlAction[] = [
  ...(['start', 'stop', 'kill', 'pause', 'resume'] as const),
];

/** The supervisor of the members: how the commands look for a member of a given name. */
export const controllers = {
  // A member may count as started only once there is a majority, so nothing waits for that. Nor
  // does systemd start a unit a fifth time within ten seconds, unless its counter is reset.
  systemd: (unit: string): ControlCommands => ({
    start: `systemctl reset-failed ${unit} 2>/dev/null; systemctl start --no-block ${unit}`,
    stop: `systemctl stop ${unit}`,
    kill: `systemctl kill --signal=SIGKILL ${unit}`,
    pause: `systemctl kill --signal=SIGSTOP ${unit}`,
    resume: `systemctl kill --signal=SIGCONT ${unit}`,
  }),
  container: (name: string): ControlCommands => ofDocker('docker', name),
  compose: (service: string): ControlCommands => ofDocker('docker compose', service),
  // A StatefulSet makes the pod anew, with its volume; until then kubectl has nothing to wait for.
  // `kill` is the shortest grace there is. By force the next pod could mount the volume while this
  // one still writes to it.
  pod: (pod: string): ControlCommands => ({
    start:
      `for _ in $(seq 60); do kubectl get pod ${pod} >/dev/null 2>&1 && break; sleep 1; done; ` +
      `kubectl wait --for=condition=Ready --timeout=100s pod ${pod}`,
    stop: `kubectl delete pod ${pod}`,
    kill: `kubectl delete pod --now ${pod}`,
  }),
} as const;

function ofDocker(program: string, name: string): ControlCommands {
  return {
    start: `${program} start ${name}`,
    stop: `${program} stop ${name}`,
    kill: `${program} kill ${name}`,
    pause: `${program} pause ${name}`,
    resume: `${program} unpause ${name}`,
  };
}

const commandLimitMs = 180_000;
const effectLimitMs = 15_000;

export interface ControlledMember {
  readonly name: string;
  readonly clientUrl: string;
  readonly perform: (action: ControlAction) => Promise<void>;
  /** Whether it answers within the time. */
  readonly answers: (timeoutMs: number) => Promise<boolean>;
}

export class ControlledUnit implements MemberUnit {
  readonly pid = undefined;
  readonly unexpectedExits = [];
  private current: MemberState = 'running';

  constructor(private readonly member: ControlledMember) {}

  get state(): MemberState {
    return this.current;
  }

  async start(): Promise<void> {
    await this.member.perform('start');
    this.current = 'running';
  }

  kill(): Promise<void> {
    return this.end('kill');
  }

  stop(): Promise<void> {
    return this.end('stop');
  }

  async pause(): Promise<void> {
    await this.member.perform('pause');
    this.current = 'paused';
    await this.untilSeen('pause', async () => !(await this.member.answers(300)));
  }

  async resume(): Promise<void> {
    await this.member.perform('resume');
    this.current = 'running';
  }

  allowExit(): void {
    // The supervisor of the member sees its end; here it is not noticed.
  }

  /** A supervisor may start the member again at once, so a connection tells of its end. */
  private async end(action: 'kill' | 'stop'): Promise<void> {
    // A Service of Kubernetes refuses connections for a moment when probes of its pod were late.
    const connection = await waitFor(() => open(this.member.clientUrl), {
      what: `${this.member.name} to take a connection`,
      limitMs: effectLimitMs,
      intervalMs: 200,
    });
    try {
      await this.member.perform(action);
      this.current = 'down';
      await this.untilSeen(action, () => connection.destroyed);
    } finally {
      connection.destroy();
    }
  }

  private async untilSeen(
    action: ControlAction,
    isSeen: () => Promise<boolean> | boolean,
  ): Promise<void> {
    await waitFor(async () => ((await isSeen()) ? true : undefined), {
      what: `an effect of "${action}" on ${this.member.name}`,
      limitMs: effectLimitMs,
      intervalMs: 50,
    });
  }
}

/** @param directory where the commands are run: beside the cluster file. */
export function byCommands(
  name: string,
  commands: ControlCommands,
  directory: string,
): ControlledMember['perform'] {
  return async (action) => {
    const command = commands[action];
    if (command === undefined) {
      throw new TargetError('notCapable', `the cluster file has no "${action}" for ${name}`);
    }
    const { code, output } = await runCommand(command, directory);
    if (code === 0) return;
    throw new TargetError('wrongState', `${name}: "${command}" ended with ${code}: ${output}`);
  };
}

/**
 * Members that are down or paused run again, all at once: one may need the others to be ready.
 * Resolves with what could not be done, in words.
 */
export async function bringBack(
  units: Iterable<Pick<MemberUnit, 'state' | 'start' | 'resume'>>,
): Promise<readonly string[]> {
  const tried = await Promise.allSettled(
    [...units].map(async (unit) => {
      if (unit.state === 'paused') await unit.resume();
      else if (unit.state === 'down') await unit.start();
    }),
  );
  return tried.flatMap((one) => (one.status === 'rejected' ? [(one.reason as Error).message] : []));
}

const outputMax = 500;

function runCommand(
  command: string,
  directory: string,
): Promise<{ readonly code: number | string; readonly output: string }> {
  return new Promise((resolve, reject) => {
    const child = spawn('/bin/sh', ['-c', command], {
      cwd: directory,
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: commandLimitMs,
    });
    let output = '';
    const keep = (chunk: Buffer): void => {
      output = (output + chunk.toString()).slice(-outputMax);
    };
    child.stdout.on('data', keep);
    child.stderr.on('data', keep);
    child.once('error', reject);
    child.once('close', (code, signal) => {
      resolve({ code: code ?? signal ?? 1, output: output.trim() });
    });
  });
}

/**
 * A connection that only waits for its end. Without TLS it must greet: etcd does not end in order
 * while it waits for the first bytes of a connection, and its supervisor kills it in the end.
 */
function open(url: string): Promise<{ readonly destroyed: boolean; destroy(): void }> {
  const { hostname, port, protocol } = new URL(url);
  return new Promise((resolve, reject) => {
    const socket = connect({ host: bareHost(hostname), port: Number(port) });
    socket.once('connect', () => {
      socket.on('error', () => undefined);
      const options = { createConnection: () => socket };
      if (protocol === 'http:') resolve(speakHttp2(url, options).on('error', () => undefined));
      else resolve(socket.resume());
    });
    socket.once('error', reject);
  });
}
