/** Tests situations in worker processes, on real members of the reference store. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { situations } from '../fixed';
import { childrenOf, commandLine } from '../../cluster/targets/processes/processTable';
import { Workers } from './workers';

const directory = mkdtempSync(join(tmpdir(), 'crucible-workers-'));
const workers = new Workers({ kind: 'reference', runtime: 'process' });
afterAll(() => rmSync(directory, { recursive: true, force: true }));

let attempt = 0;

/** Runs a situation, and calls `onStarted` once its cluster is up. */
function run(name: string, onStarted: (controller: AbortController) => void) {
  const controller = new AbortController();
  return workers.runSituation(
    situations.find((test) => test.name === name)!,
    ++attempt,
    {
      seed: 'workers',
      directory,
      signal: controller.signal,
      makeCluster: () => Promise.reject(new Error('only the worker makes clusters')),
      onTarget: () => onStarted(controller),
    },
  );
}

const workerPids = () =>
  childrenOf(process.pid).filter((pid) => commandLine(pid)?.includes('workerMain'));

describe('a situation in a worker', () => {
  it('is inconclusive if the worker dies', async () => {
    const kill = () => workerPids().forEach((pid) => process.kill(pid, 'SIGKILL'));
    const { judgement } = await run('months-in-seconds', kill);
    expect(judgement).toEqual({
      verdict: 'unknown',
      reason: expect.stringContaining('SIGKILL') as string,
    });
  });

  it('passes in a new worker, and reports its store', async () => {
    const onStarted = jest.fn();
    expect((await run('stored-peer-urls', onStarted)).judgement.verdict).toBe('ok');
    expect(onStarted).toHaveBeenCalled();
  });

  it('stops when it is aborted', async () => {
    const { isInterrupted } = await run('months-in-seconds', (controller) => controller.abort());
    expect(isInterrupted).toBe(true);
  });

  it('leaves no process behind', async () => {
    expect(workerPids()).toHaveLength(1);
    await workers[Symbol.asyncDispose]();
    expect(workerPids()).toEqual([]);
  });
});
