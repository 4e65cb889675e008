/** Runs plans on members of the reference store, with or without a planted defect. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { MakeCluster } from '../../../../stage';
import { makeTarget } from '../../../../cluster/targets/makeTarget';
import { clusterWithDefect, type PlantedDefect } from '../../../fixed/testing/plants';
import type { Plan } from '../../../../plans/format/plan';
import { Executor } from '../../../../plans/execute/executor';

const SCRATCH = mkdtempSync(join(tmpdir(), 'crucible-explore-'));
afterAll(() => rmSync(SCRATCH, { recursive: true, force: true }));

export const { signal } = new AbortController();

export function executorOf(makeCluster: MakeCluster): Executor {
  const directory = mkdtempSync(join(SCRATCH, 'run-'));
  const store = { live: undefined, hasOwnKeys: false, fixedFlags: [], isKubernetes: false };
  return new Executor({ ...store, makeCluster, directory, signal });
}

export function run(plan: Plan, makeCluster: MakeCluster, patienceMs = 20_000) {
  return executorOf(makeCluster).run(plan, { isKnown: () => false, patienceMs });
}

export const plantedWith =
  (defect: PlantedDefect): MakeCluster =>
  (directory, { electionMs = 1_000, memberCount = 3 }) =>
    Promise.resolve(
      clusterWithDefect(defect, directory, memberCount, {
        directory: join(directory, 'cluster'),
        electionMs,
        heartbeatMs: electionMs / 10,
      }),
    );

export const reference: MakeCluster = (directory, options) =>
  makeTarget({ kind: 'reference', runtime: 'process' }, directory, options);
