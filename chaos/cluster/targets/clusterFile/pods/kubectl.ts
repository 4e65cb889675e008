/**
 * Reads a pod, deletes it and opens a shell in it: the three permissions that
 * `chaos/stores/etcd-pods/rights.yaml` grants. Each kubectl runs in its own process group, so that
 * Ctrl-C does not kill the commands that heal faults.
 */
import {
  spawn,
  type ChildProcessWithoutNullStreams,
  type SpawnOptionsWithoutStdio,
} from 'node:child_process';
import { runProgram } from '../../../../../src/base/runtime/runProgram';
import { podInfoOf, type PodInfo, type PodObject } from './podFacts';
import type { Sidecar } from '../control';

const REQUEST_LIMIT_MS = 60_000;

export class Kubectl {
  constructor(
    readonly sidecar: Sidecar,
    private readonly directory: string,
  ) {}

  /** Reads the pod; undefined if it does not currently exist. */
  async read(): Promise<PodInfo | undefined> {
    const json = await this.run('get pod --ignore-not-found --output json');
    if (json.trim() === '') return undefined;
    return podInfoOf(JSON.parse(json) as PodObject, this.sidecar.container);
  }

  /** Deletes the pod without force, so its successor starts only after the node has stopped it. */
  async delete(): Promise<void> {
    await this.run('delete pod --wait=false');
  }

  /** Does a dry run of `delete`, and rejects if the real one would be denied. */
  async tryDelete(): Promise<void> {
    await this.run('delete pod --wait=false --dry-run=server');
  }

  /** Opens a shell in the sidecar. `marker` is an argument by which other shells find it. */
  shell(marker: string): ChildProcessWithoutNullStreams {
    const { container, pod } = this.sidecar;
    const line = `exec kubectl exec --stdin --container ${container} ${pod} -- sh -s ${marker}`;
    return spawn('/bin/sh', ['-c', `${line} 2>&1`], this.options);
  }

  private get options(): SpawnOptionsWithoutStdio {
    return { cwd: this.directory, env: process.env, detached: true };
  }

  private async run(args: string): Promise<string> {
    const argv = ['-c', `exec kubectl ${args} ${this.sidecar.pod}`];
    const options = { ...this.options, limitMs: REQUEST_LIMIT_MS };
    const { exit, stdout, stderr, error } = await runProgram('/bin/sh', argv, options);
    if (exit === 0) return stdout;
    if (exit === 127) throw new Error('there is no kubectl on PATH');
    const reason = stderr.trim().split('\n').at(-1) || error?.message || `exited with ${exit}`;
    throw new Error(`kubectl ${args.split(' ')[0]}: ${reason}`);
  }
}
