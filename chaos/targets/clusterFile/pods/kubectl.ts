/**
 * All that is asked of Kubernetes about a pod: to read it, to delete it, and a shell in it. These
 * are the three rights that `chaos/stores/etcd-pods/rights.yaml` gives.
 *
 * Each kubectl has a process group of its own, so that Ctrl-C on the terminal does not end what is
 * needed to heal.
 */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { factsOf, type PodFacts, type PodObject } from './podFacts';
import type { Sidecar } from '../control';

const requestLimitMs = 60_000;

export class Kubectl {
  constructor(
    readonly sidecar: Sidecar,
    private readonly directory: string,
  ) {}

  /** Undefined while there is no such pod. */
  async read(): Promise<PodFacts | undefined> {
    const json = await this.ask('get pod --ignore-not-found --output json');
    if (json.trim() === '') return undefined;
    return factsOf(JSON.parse(json) as PodObject, this.sidecar.container);
  }

  /** Never by force: the pod's successor comes only when the node has ended it. */
  async delete(): Promise<void> {
    await this.ask('delete pod --wait=false');
  }

  /** Rejects where `delete` would be refused. */
  async tryDelete(): Promise<void> {
    await this.ask('delete pod --wait=false --dry-run=server');
  }

  /** @param mark stands among the shell's arguments, where other shells can see it. */
  shell(mark: string): ChildProcessWithoutNullStreams {
    const { container, pod } = this.sidecar;
    return this.start(`exec --stdin --container ${container} ${pod} -- sh -s ${mark} 2>&1`);
  }

  private async ask(words: string): Promise<string> {
    const child = this.start(`${words} ${this.sidecar.pod}`, requestLimitMs);
    child.stdin.end();
    const [output, said] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'close'),
    ]);
    if (child.exitCode === 0) return output;
    if (child.exitCode === 127) throw new Error('there is no kubectl on PATH');
    const why = said.trim().split('\n').at(-1) || `it ended with ${child.exitCode ?? 'no answer'}`;
    throw new Error(`kubectl ${words.split(' ')[0]}: ${why}`);
  }

  private start(line: string, timeout?: number): ChildProcessWithoutNullStreams {
    const options = { cwd: this.directory, env: process.env, detached: true, timeout };
    return spawn('/bin/sh', ['-c', `exec kubectl ${line}`], options);
  }
}
