/**
 * Fakes pods with sidecars: a kubectl on PATH serves files as pods and runs `exec` in a local
 * shell. Members are processes that get real signals. The fake iptables and tc record their
 * arguments in files, and the test decides when the watchdog's `sleep` ends.
 */
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import type { Control } from '../control';
import type { PodObject } from '../pods/podFacts';

const KUBECTL = `for last; do case $last in pod-?) export POD=$PWD/$last ;; esac; done
echo "$*" >>asked
[ ! -e "$POD/forbidden-$1" ] || { echo "Error from server (Forbidden): cannot $1" >&2; exit 1; }
case $* in
  get*) [ ! -e "$POD/pod.json" ] || cat "$POD/pod.json" ;;
  *--dry-run*) ;;
  delete*) mv "$POD/next.json" "$POD/pod.json" ;;
  exec*) PATH=$POD/bin exec /bin/sh -s "$last" ;;
esac`;

function sidecarScripts(): Readonly<Record<string, string>> {
  const [grep, sleep, rm] = ['grep', 'sleep', 'rm'].map((name) =>
    execFileSync('/bin/sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).trim(),
  );
  return {
    grep: `case $* in
      CapEff*) exec ${grep} CapEff "$POD/status" ;;
      */cgroup*) exec ${grep} "$1" "$2" "$POD"/proc/*/cgroup ;;
      *) exec ${grep} "$@" ;;
    esac`,
    sleep: `until [ -e "$POD/silence" ] || [ ! -d "$POD" ]; do ${sleep} 0.2; done`,
    iptables: `chain=$POD/chain
    [ "$2" = -N ] || [ -e "$chain" ] || exit 1
    case $2$3 in
      -NCRUCIBLE | -FCRUCIBLE) : >"$chain" ;;
      -XCRUCIBLE) ${rm} "$chain" ;;
      -ACRUCIBLE) [ ! -e "$POD/broken" ] && echo "$*" >>"$chain" ;;
      -nvxLCRUCIBLE) [ ! -e "$POD/counted" ] || ${grep} . "$POD/counted" ;;
    esac`,
    tc: `queue=$POD/queue
    case $* in
      *netem*) exit 2 ;;
      'qdisc add'*) [ ! -e "$queue" ] && echo 'qdisc htb 1: dev eth0' >"$queue" ;;
      'qdisc del'*) ${rm} "$queue" ;;
      'qdisc show') ${grep} -s . "$queue" ;;
      *' add '*) echo "$*" >>"$queue" ;;
    esac`,
  };
}

function writeScript(path: string, text: string): void {
  writeFileSync(path, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
}

interface PodState {
  readonly uid?: string;
  readonly containerId?: string;
  readonly restarts?: number;
  readonly isRunning?: boolean;
  readonly owner?: string | null;
  readonly claim?: string;
  readonly spec?: Partial<PodObject['spec']>;
}

export class FakePod {
  readonly uid = randomUUID();
  readonly address: string;
  private readonly processes: ChildProcess[] = [];

  constructor(
    readonly directory: string,
    private readonly ordinal: number,
    scripts: Readonly<Record<string, string>>,
  ) {
    this.address = `192.0.2.${10 + ordinal}`;
    mkdirSync(join(directory, 'bin'), { recursive: true });
    for (const [name, text] of Object.entries(scripts)) writeScript(this.path(`bin/${name}`), text);
    this.write('status', 'CapEff:\t0000000000001020\n');
    this.setState({});
  }

  /** Starts a process that appears to run in a container of the pod. */
  run(containerId: string): ChildProcess {
    const child = spawn('cat', { stdio: ['pipe', 'ignore', 'ignore'] });
    mkdirSync(this.path(`proc/${child.pid}`), { recursive: true });
    this.write(`proc/${child.pid}/cgroup`, `0::/../cri-containerd-${containerId}.scope\n`);
    // Remove the fake /proc entry on exit, since an unrelated process may reuse the pid.
    child.once('exit', () => this.remove(`proc/${child.pid}`));
    this.processes.push(child);
    return child;
  }

  /** Writes the pod object that kubectl returns. `next.json` takes effect after a deletion. */
  setState(state: PodState, file = 'pod.json'): void {
    const { uid = this.uid, containerId = 'a1', restarts = 0, isRunning = true } = state;
    const { owner = 'StatefulSet', claim = `data-${this.ordinal}`, spec } = state;
    const pod: PodObject = {
      metadata: {
        name: `pod-${this.ordinal}`,
        namespace: 'db',
        uid,
        ownerReferences: owner === null ? [] : [{ kind: owner, controller: true }],
      },
      spec: {
        shareProcessNamespace: true,
        subdomain: 'store',
        containers: [{ name: 'faults' }, { name: 'store', volumeMounts: [{ name: 'data' }] }],
        volumes: [{ name: 'data', persistentVolumeClaim: { claimName: claim } }],
        ...spec,
      },
      status: {
        podIP: this.address,
        conditions: [{ type: 'Ready', status: isRunning ? 'True' : 'False' }],
        containerStatuses: [
          { name: 'faults', restartCount: 0, state: { running: {} } },
          {
            name: 'store',
            containerID: `containerd://${containerId}`,
            restartCount: restarts,
            state: isRunning ? { running: {} } : {},
          },
        ],
      },
    };
    this.write(file, JSON.stringify(pod));
  }

  write(file: string, text = ''): void {
    writeFileSync(this.path(file), text);
  }

  /** Returns the file's content, or undefined if it does not exist. */
  read(file: string): string | undefined {
    try {
      return readFileSync(this.path(file), 'utf8');
    } catch {
      return undefined;
    }
  }

  remove(file: string): void {
    rmSync(this.path(file), { recursive: true, force: true });
  }

  killAll(): void {
    for (const child of this.processes) child.kill('SIGKILL');
  }

  private path(file: string): string {
    return join(this.directory, file);
  }
}

export class FakePods implements Disposable {
  readonly directory = mkdtempSync(join(tmpdir(), 'crucible-pods-'));
  readonly pods: readonly [FakePod, FakePod];
  readonly members: readonly ChildProcess[];
  readonly control: Control;
  private readonly originalPath = process.env['PATH'];

  constructor() {
    const { directory } = this;
    const scripts = sidecarScripts();
    const podAt = (i: number) => new FakePod(join(directory, `pod-${i}`), i, scripts);
    this.pods = [podAt(0), podAt(1)];
    this.members = this.pods.map((pod) => pod.run('a1'));
    const sidecars = [0, 1].map((i) => ({ pod: `--namespace db pod-${i}`, container: 'faults' }));
    this.control = { directory, commands: [], sidecars };
    writeScript(join(directory, 'kubectl'), KUBECTL);
    process.env['PATH'] = `${directory}${delimiter}${this.originalPath}`;
  }

  /** The deletions that kubectl received, excluding dry runs. */
  get deletions(): readonly string[] {
    const file = join(this.directory, 'asked');
    const calls = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
    return calls.filter((line) => line.startsWith('delete') && !line.includes('--dry-run'));
  }

  [Symbol.dispose](): void {
    process.env['PATH'] = this.originalPath;
    for (const pod of this.pods) pod.killAll();
    rmSync(this.directory, { recursive: true, force: true });
  }
}
