/** Runs short tests on stub clusters. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { PropertyResult } from '../../../../reports';
import { stubCluster } from '../../../stage/testing';
import type { Cluster, UnexpectedExit } from '../../../cluster/targets/target';
import { Scheduler } from '../../../time/schedule/scheduler';
import { runSituations } from '../../../run/testing/parts';
import { SituationJobs, type SituationsOptions } from '../runSituations';
import type { Situation } from '../situation';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-situations-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));

interface StubOptions {
  readonly exits?: readonly UnexpectedExit[];
  readonly startError?: string;
  readonly onDispose?: () => unknown;
}

/** Returns a stub cluster. No server listens at its URL, since these tests need no responses. */
export function stubTarget({ exits = [], startError, onDispose }: StubOptions): Cluster {
  const cluster = stubCluster('http://127.0.0.1:1', {
    unexpectedExits: () => exits,
    [Symbol.asyncDispose]: async () => void (await onDispose?.()),
  });
  return startError === undefined
    ? cluster
    : { ...cluster, start: () => Promise.reject(new Error(startError)) };
}

export function situation(script: Situation['run'], overrides: Partial<Situation> = {}): Situation {
  const base = { name: 'one', promise: 'It holds', needs: [], seconds: 1 } as const;
  const meaning = { failureTitle: 'It failed', category: 'events', trigger: 'client' } as const;
  return { ...base, ...meaning, run: script, ...overrides };
}

export async function runAll(
  situations: readonly Situation[],
  stub: StubOptions = {},
  overrides: Partial<SituationsOptions> = {},
): Promise<readonly PropertyResult[]> {
  return runSituations(optionsOf(situations, stub, overrides));
}

/** Runs the tests with a scheduler whose deadline is reached when `reachDeadline` is called. */
export async function runToDeadline(
  tests: (reach: () => void) => Situation[],
  stub: StubOptions = {},
  overrides: Partial<SituationsOptions> = {},
) {
  const scheduler = new Scheduler();
  const reach = () => void jest.spyOn(scheduler, 'secondsLeft', 'get').mockReturnValue(0);
  const jobs = new SituationJobs(
    scheduler,
    optionsOf(tests(reach), stub, { seconds: undefined, ...overrides }),
  );
  await scheduler.run();
  return jobs.outcome();
}

function optionsOf(
  situations: readonly Situation[],
  stub: StubOptions,
  overrides: Partial<SituationsOptions>,
): SituationsOptions {
  return {
    situations,
    seconds: 100,
    seed: 'test',
    directory: DIRECTORY,
    makeCluster: () => Promise.resolve(stubTarget(stub)),
    signal: new AbortController().signal,
    ...overrides,
  };
}
