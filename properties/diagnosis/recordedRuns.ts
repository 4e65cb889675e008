/** Loads recorded runs of correct stores, and checks a run after a defect was injected. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';

import { checkChaosRun } from '../../chaos/stage/checks/checkChaosRun';
import type { MemberFinalState } from '../../chaos/stage/checks/readBack/finalPhase';
import type { Cluster, UnexpectedExit } from '../../chaos/cluster/targets/target';
import { workloads } from '../../chaos/stage/workloads';
import { packageDirectory, requireEvidence, type CheckResult } from '../../reports';
import { readHistory, type History } from '../../src/history';

/** What a run observed: its history, and the state of the members at its end. */
export interface RecordedRun {
  readonly workload: string;
  readonly history: History;
  readonly finalStates: readonly MemberFinalState[];
  readonly exits: readonly UnexpectedExit[];
  /** Keys, watches and members affected by an injected defect, which later defects must avoid. */
  readonly touched: readonly string[];
}

export const members = ['m1', 'm2', 'm3'];

export const RECORDINGS_DIRECTORY = join(packageDirectory(), 'properties/diagnosis/recorded');

export function checkerMetaOf({ meta }: History) {
  return meta['judge'] as { firstFinalProcess: number; readUpTo: number; openWatches: string[] };
}

export function recordedRuns(): readonly RecordedRun[] {
  return readdirSync(RECORDINGS_DIRECTORY)
    .filter((file) => file.endsWith('.jsonl.gz'))
    .sort()
    .map((file) => {
      const text = gunzipSync(readFileSync(join(RECORDINGS_DIRECTORY, file))).toString();
      const history = readHistory(text);
      const healthy = { answeredMs: 1, hasReadAll: true, fingerprint: 'hash 1' };
      const replay = { reason: "only one member's change history was recorded" };
      const finalStates = members.map((member) => ({ member, ...healthy, replay }));
      const workload = String(history.meta['workload']);
      return { workload, history, finalStates, exits: [], touched: [] };
    });
}

const target = { description: { target: 'etcd', how: '', memberCount: members.length } } as Cluster;

/** Checks a run exactly as `crucible verify` does at the end of a workload. */
export function resultsOf(
  { workload, history, finalStates, exits }: RecordedRun,
  limits: { readonly checkLimitMs?: number } = {},
): readonly CheckResult[] {
  const directory = mkdtempSync(join(tmpdir(), 'crucible-diagnosis-'));
  const counts = new Map([['kill leader', 1]]);
  const { readUpTo: revision } = checkerMetaOf(history);
  try {
    const options = {
      target,
      workload: workloads[workload]!({}),
      faults: [],
      directory,
      ...limits,
    };
    const results = checkChaosRun(options, workload, {
      history,
      nemesis: { counts, notHealed: [], isRecoveryUnverified: false, unsupportedFaults: new Map() },
      finalPhase: { finalStates, revision, comparedBy: 'HashKV', isAborted: false },
      exits,
      workedSeconds: 1,
      refusal: undefined,
      members: undefined,
    });
    return requireEvidence(results, history);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
