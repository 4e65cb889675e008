/**
 * Stops and starts members that already run under systemd, in containers or in pods.
 *
 * Exit code 0 proves nothing. A fault counts only once its effect is observed: a connection to the
 * member closes, or the member stops responding.
 */
import { once } from 'node:events';
import { connect as speakHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { bareHost } from '../../../../src/base/helpers/hosts';
import { runProgram } from '../../../../src/base/runtime/runProgram';
import { TargetError, type MemberState } from '../target';
import { waitFor, waitUntil } from '../../../time/wait';
import { MemberUnit, type UnitAction } from '../memberUnit';

/** The shell command for each action on a member. Omitted actions are unsupported. */
export type ControlCommands = Readonly<Partial<Record<UnitAction, string>> & { start: string }>;

/** How to stop and start the members of a running cluster. Each list has one item per member. */
export interface Control {
  /** Directory of the cluster file. */
  readonly directory: string;
  readonly commands: readonly ControlCommands[];
  /** Sidecar containers that inject faults into the pods, used instead of the commands. */
  readonly sidecars?: readonly Sidecar[] | undefined;
}

export interface Sidecar {
  /** Name of the pod, with options of kubectl. */
  readonly pod: string;
  readonly container: string;
}

/** For each supported supervisor, the commands that control a member with a given name. */
export const controllers = {
  // Start without blocking, as a member may count as started only once it has a quorum. Reset the
  // unit's counter first, since systemd refuses a fifth start within ten seconds.
  systemd: (unit: string): ControlCommands => ({
    start: `systemctl reset-failed ${unit} 2>/dev/null; systemctl start --no-block ${unit}`,
    stop: `systemctl stop ${unit}`,
    kill: `systemctl kill --signal=SIGKILL ${unit}`,
    pause: `systemctl kill --signal=SIGSTOP ${unit}`,
    resume: `systemctl kill --signal=SIGCONT ${unit}`,
  }),
  container: (name: string): ControlCommands => dockerCommands('docker', name),
  compose: (service: string): ControlCommands => dockerCommands('docker compose', service),
  // A StatefulSet recreates the pod with its volume; until then kubectl has nothing to wait for.
  // `kill` uses the shortest grace period, since a forced deletion could let the next pod mount the
  // volume while this one still writes to it.
  pod: (pod: string): ControlCommands => ({
    start:
      `for _ in $(seq 60); do kubectl get pod ${pod} >/dev/null 2>&1 && break; sleep 1; done; ` +
      `kubectl wait --for=condition=Ready --timeout=100s pod ${pod}`,
    stop: `kubectl delete pod ${pod}`,
    kill: `kubectl delete pod --now ${pod}`,
  }),
} as const;

function dockerCommands(program: string, name: string): ControlCommands {
  return {
    start: `${program} start ${name}`,
    stop: `${program} stop ${name}`,
    kill: `${program} kill ${name}`,
    pause: `${program} pause ${name}`,
    resume: `${program} unpause ${name}`,
  };
}

const COMMAND_LIMIT_MS = 180_000;
const OUTPUT_MAX = 500;
const EFFECT_LIMIT_MS = 15_000;

export interface ControlledMember {
  readonly name: string;
  readonly clientUrl: string;
  readonly perform: (action: UnitAction) => Promise<void>;
  /** Whether the member responds within the timeout. */
  readonly responds: (timeoutMs: number) => Promise<boolean>;
}

/** A member under another supervisor, whose exits are not monitored. */
export class ControlledUnit extends MemberUnit {
  override state: MemberState = 'running';
  readonly pid = undefined;

  constructor(private readonly member: ControlledMember) {
    super(member.name);
  }

  async start(): Promise<void> {
    await this.member.perform('start');
    this.state = 'running';
  }

  kill(): Promise<void> {
    return this.terminate('kill');
  }

  stop(): Promise<void> {
    return this.terminate('stop');
  }

  async pause(): Promise<void> {
    await this.member.perform('pause');
    this.state = 'paused';
    await this.untilEffect('pause', async () => !(await this.member.responds(300)));
  }

  async resume(): Promise<void> {
    await this.member.perform('resume');
    this.state = 'running';
  }

  /** Kills or stops the member. A closed connection proves the exit, even after a restart. */
  private async terminate(action: 'kill' | 'stop'): Promise<void> {
    // Retry: a Kubernetes Service briefly refuses connections after slow readiness probes.
    const connection = await waitFor(() => openConnection(this.member.clientUrl), {
      what: `${this.member.name} to accept a connection`,
      limitMs: EFFECT_LIMIT_MS,
      intervalMs: 200,
    });
    try {
      await this.member.perform(action);
      this.state = 'down';
      await this.untilEffect(action, () => connection.destroyed);
    } finally {
      connection.destroy();
    }
  }

  private untilEffect(action: UnitAction, isSeen: () => Promise<boolean> | boolean): Promise<void> {
    const what = `an effect of "${action}" on ${this.name}`;
    return waitUntil(what, EFFECT_LIMIT_MS, isSeen, { intervalMs: 50 });
  }
}

/** Runs one of a member's control commands in the cluster file's `directory`. */
export async function runCommand(
  name: string,
  action: UnitAction,
  commands: ControlCommands,
  directory: string,
): Promise<void> {
  const command = commands[action];
  if (command === undefined) {
    throw new TargetError('notCapable', `the cluster file has no "${action}" for ${name}`);
  }
  const options = { cwd: directory, limitMs: COMMAND_LIMIT_MS };
  const { exit, stdout, stderr, error } = await runProgram('/bin/sh', ['-c', command], options);
  if (exit === 0) return;
  if (exit === null) throw error!;
  const output = (stdout + stderr).slice(-OUTPUT_MAX).trim();
  throw new TargetError('wrongState', `${name}: "${command}" exited with ${exit}: ${output}`);
}

/** Starts or resumes the members in parallel, since one may need the others. Returns any errors. */
export async function restoreMembers(
  units: Iterable<Pick<MemberUnit, 'state' | 'start' | 'resume'>>,
): Promise<readonly string[]> {
  const results = await Promise.allSettled(
    [...units].map(async (unit) => {
      if (unit.state === 'paused') await unit.resume();
      else if (unit.state === 'down') await unit.start();
    }),
  );
  return results.flatMap((result) =>
    result.status === 'rejected' ? [(result.reason as Error).message] : [],
  );
}

/**
 * Opens a connection only to watch it close. Without TLS it must send the HTTP/2 preface, since
 * etcd cannot shut down gracefully while it waits for a connection's first bytes.
 */
async function openConnection(url: string): Promise<{ destroyed: boolean; destroy(): void }> {
  const { hostname, port, protocol } = new URL(url);
  const socket = connect({ host: bareHost(hostname), port: Number(port) });
  socket.on('error', () => undefined);
  await once(socket, 'connect');
  if (protocol !== 'http:') return socket.resume();
  return speakHttp2(url, { createConnection: () => socket }).on('error', () => undefined);
}
