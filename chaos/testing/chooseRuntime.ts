/**
 * Jest's global setup for the kill, lag and memory tests. With Docker, it builds the image and the
 * tests use Testcontainers. Otherwise it prints a notice and they run as processes.
 * CHAOS_RUNTIME=container or CHAOS_RUNTIME=process turns the fallback off.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

import { providePodImage } from '../cluster/targets/containers/images';
import { connectContainerRuntime } from '../cluster/targets/containers/runtime';
import type { MemberRuntime } from '../cluster/targets/makeTarget';

const ROOT = join(__dirname, '..', '..');

function print(line: string): void {
  process.stderr.write(`\n${line}\n`);
}

/** Prints an error and exits, since Jest would add a useless stack trace to a thrown one. */
function fail(message: string): never {
  print(`error: ${message}`);
  process.exit(64);
}

async function dockerProblem(): Promise<string | undefined> {
  const { error, status } = spawnSync('docker', ['info'], { timeout: 30_000, env: process.env });
  if ((error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT') {
    return 'Docker is not installed';
  }
  if (status !== 0) return '"docker info" fails';
  return connectContainerRuntime().then(
    () => undefined,
    () => 'Testcontainers cannot find the engine that "docker info" uses (set DOCKER_HOST)',
  );
}

function build(image: string): void {
  print(`Building the image raft-crucible/${image}. The first build can take a few minutes.`);
  const { status } = spawnSync(join(ROOT, '.ci', 'dockerImages'), [image], { stdio: 'inherit' });
  if (status !== 0) fail('the image was not built. CHAOS_RUNTIME=process runs without Docker.');
}

/** Returns the runtime that the environment demands (container or process), if it demands one. */
function demandedRuntime(target: string): MemberRuntime | undefined {
  const { CHAOS_RUNTIME: value } = process.env;
  if (!/^(?:reference|etcd|(?:etcd|image):.+)$/.test(target)) {
    fail(`CHAOS_TARGET is "${target}"; expected reference, etcd, etcd:PATH or image:REF`);
  }
  if (value && value !== 'container' && value !== 'process') {
    fail(`CHAOS_RUNTIME is "${value}"; expected container or process`);
  }
  if (!target.includes(':')) return (value || undefined) as MemberRuntime | undefined;
  const required = target.startsWith('image:') ? 'container' : 'process';
  if (value && value !== required) fail(`CHAOS_TARGET=${target} needs CHAOS_RUNTIME=${required}`);
  return required;
}

export default async function chooseRuntime(): Promise<void> {
  const target = process.env['CHAOS_TARGET'] || 'reference';
  const runtime = demandedRuntime(target);
  const dockerError = runtime === 'process' ? undefined : await dockerProblem();
  if (runtime === 'container' && dockerError) fail(`cannot run in containers: ${dockerError}`);
  if (runtime === 'process' || dockerError) {
    process.env['CHAOS_RUNTIME'] = 'process';
    const reasonText = dockerError ? `, because ${dockerError}` : '';
    print(`Running ${target} on local processes, not in containers${reasonText}.`);
    return;
  }
  if (!target.includes(':')) build(target);
  // Each member's network lives in a helper container, which is built if it cannot be pulled.
  await providePodImage(await connectContainerRuntime()).catch(() => build('pod'));
  process.env['CHAOS_RUNTIME'] = 'container';
  print(`Running ${target} in containers, through Testcontainers.`);
}
