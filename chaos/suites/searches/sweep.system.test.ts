/** Each search passes on the reference store, and finds a defect of its kind that is planted. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { beyondSample } from '../../../properties/setup/sample';
import { diagnose, requireEvidence } from '../../../reports';
import { parsePlan } from '../../plans/format/planFile';
import { LedgerExecutor } from '../../plans/execute/ledgerExecutor';
import type { EarlierDefects } from '../../plans/triage/earlier';
import { Random } from '../../time/random';
import { runTest, type MakeCluster, type RunTestOptions } from '../../stage';
import { fileGateSkipReason } from '../../cluster/targets/fileCalls/fileGate';
import { makeTarget } from '../../cluster/targets/makeTarget';
import { canIdentifySockets } from '../../cluster/targets/network/socketTable';
import { crashes, shrunkPowerFailures } from './crashes/crashes';
import { corruption } from './corruption/corruption';
import { exploreScenario } from './explore/explore';
import { drawMessageSteps } from './messages/drawMessages';
import { messages } from './messages/messages';
import { runScenarioList } from '../../run/testing/parts';
import { scenarioOf, type Scenario } from '../harness/scenario';
import { clusterWithDefect, type PlantedDefect } from '../fixed/testing/plants';

/** A search for a planted defect ends at its first finding, so only a failure takes so long. */
const SEARCH_SECONDS = 150;
const SEED = 'search';
// One test may use up the time for shrinking twice, so only a hang reaches this limit.
jest.setTimeout(1_200_000);

let directory: string;
beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'crucible-search-'))));
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const reference: MakeCluster = (place, options) =>
  makeTarget({ kind: 'reference', runtime: 'process' }, place, options);

function planted(defect: PlantedDefect): MakeCluster {
  return (place, { memberCount, electionMs = 1_000, ...rest }) => {
    const { fileCalls = false, messages = false, disks = 'shared' } = rest;
    const timings = { electionMs, heartbeatMs: electionMs / 10 };
    const options = { ...timings, fileCalls, messages, disks, directory: place };
    return Promise.resolve(clusterWithDefect(defect, directory, memberCount, options));
  };
}

async function results(scenario: Scenario, options: Omit<RunTestOptions<EarlierDefects>, 'seed'>) {
  const run = await runTest(scenario.tests[0]!, { seed: SEED, directory, ...options });
  if (run.stop !== undefined) throw run.stop.error;
  return requireEvidence(run.result);
}

function referenceResults(scenario: Scenario, point: string) {
  return results(scenario, { makeCluster: reference, point });
}

describe('the crash sweep', () => {
  const skipReason = fileGateSkipReason();
  if (skipReason !== undefined) {
    it.todo(`skipped: ${skipReason}`);
    return;
  }
  /** The member responds once its log entry is in a buffer, which it writes a moment later. */
  const writesLate: PlantedDefect = {
    module: 'storage/fileDisk',
    className: 'FileDisk',
    method: 'open',
    first: `const fs = require('node:fs');
      const file = right.apply(this, given);
      if (!given[0].endsWith('.wal')) return file;
      const buffered = [];
      file.write = (parts) => {
        const bytes = Buffer.concat(parts);
        buffered.push([bytes, 0, bytes.length, file.end]);
        file.end += bytes.length;
        setTimeout(flush, 50);
      };
      const flush = () => buffered.splice(0).forEach((one) => fs.writeSync(file.fd, ...one));
      return file;`,
  };
  const point = 'writes:kill:write:member/wal/N.wal:sync';

  it('finds a write that is acknowledged before it is logged, and names the point', async () => {
    const options = { makeCluster: planted(writesLate), memberCount: 1, point };
    const properties = await results(crashes, { ...options, seconds: SEARCH_SECONDS });
    const invocation = { name: 'verify', operands: [], options: [{ flag: '--seeds', value: '9' }] };
    const { attempt, counts, planFile } = properties[0]!.finding!;
    expect(attempt?.point).toBe(point);
    expect(diagnose({ properties, invocation })).toMatchObject([
      {
        title: 'Acknowledged writes were lost',
        when: 'after a kill at a call to write member/wal/N.wal during writes',
        // The defect is a race, so its plan is offered only if a replay has failed too.
        again: counts?.['reproduced']
          ? `crucible replay ${planFile}`
          : `crucible chaos crashes --members 1 --point ${point}`,
      },
    ]);
  });

  it('finds keys that a restart takes back to their state at a compaction', async () => {
    const makeCluster = planted({
      module: 'kv/stateMachine',
      className: 'StateMachine',
      method: 'startRange',
      first: `if (wasKilled && given[0].key.includes('/past/'))
        given[0] = { ...given[0], revision: this.compactedRevision };`,
    });
    const [found] = await results(crashes, { makeCluster, memberCount: 1, point: 'writes:kill' });
    expect(found!.finding?.signature).toBe('crashes:lost:overwrite');
  });

  it('joins the plans that a used cluster has run, and replays them as one', async () => {
    const { signal } = new AbortController();
    await using executor = new LedgerExecutor({
      makeCluster: reference,
      isKubernetes: false,
      directory,
      signal,
    });
    const cluster = { members: 1, ledger: { hasChurn: true, hasPast: true } };
    const steps = [
      { f: 'activity', name: 'compaction' },
      { f: 'activity', name: 'writes', fault: { f: 'kill' } },
    ] as const;
    await executor.run({ cluster, steps: [steps[0]] }, { mayReuse: true });
    const second = await executor.run({ cluster, steps: [steps[1]] }, { mayReuse: true });
    expect(second.stepsOnCluster).toMatchObject(steps);
    const { failure, doubt, stepCount } = await executor.run({ cluster, steps }, {});
    expect([failure, doubt, stepCount]).toEqual([undefined, undefined, 2]);
  });

  const neverSyncs = {
    ...writesLate,
    first: 'return Object.assign(right.apply(this, given), { sync: setImmediate });',
  };

  beyondSample(it)('gives the power scenario one failure with a named state', async () => {
    const scenario = scenarioOf({
      ...crashes.tests[0]!,
      run: (_, own) => shrunkPowerFailures(own),
    });
    const found = await results(scenario, { makeCluster: planted(neverSyncs), memberCount: 1 });
    expect(found.map(({ finding }) => finding?.attempt?.point)).toEqual([
      expect.stringMatching(/:power.*@\w+:/),
    ]);
    expect(parsePlan(found[0]!.finding!.plan!).shows).toMatchObject({
      signature: found[0]!.finding!.signature,
    });
  });

  beyondSample(it)(
    'gives a plan that `explore` replays on this build and on a correct one',
    async () => {
      // What a missing sync loses depends on timing, but this member loses all at every restart.
      const makeCluster = planted({
        ...writesLate,
        method: 'createDirectory',
        first: `if (!globalThis.isWiped)
          require('node:fs').rmSync(given[0], { recursive: true, force: true });
        globalThis.isWiped = true;`,
      });
      const [found] = await results(crashes, { makeCluster, memberCount: 1, point: 'writes:kill' });
      const { planFile, signature } = found!.finding!;
      expect(signature).toBe('crashes:lost:newest');
      const replayed = await results(exploreScenario, { makeCluster, planFile });
      expect(replayed[0]!.finding?.signature ?? replayed[0]!.reason).toBe(signature);
      expect(replayed[0]!.id).toBe('crash-points');
      const [onReference] = await results(exploreScenario, { makeCluster: reference, planFile });
      expect([onReference!.verdict, onReference!.reason]).toEqual(['ok', undefined]);
    },
  );

  it('rebuilds a crash state, and says what it lost', async () => {
    const state = 'recovery:power@append:member/wal/N.wal';
    const options = { makeCluster: planted(neverSyncs), memberCount: 1, point: state };
    const [result] = await results(crashes, { ...options, seconds: SEARCH_SECONDS });
    expect(result!.finding?.attempt?.point).toBe(state);
    expect(result!.counterexample!.lines.join()).toContain('lost: append member/wal/N.wal');
  });

  it('only warns of a crash in a state that POSIX allows', async () => {
    const needsLockText = {
      ...writesLate,
      method: 'createDirectory',
      first: `const fs = require('node:fs'), lock = given[0] + '/lock';
        if (fs.existsSync(lock) && fs.statSync(lock).size === 0) process.exit(3);`,
    };
    const options = { makeCluster: planted(needsLockText), memberCount: 1, seed: SEED, directory };
    const [result] = await runScenarioList({
      ...options,
      scenarios: [crashes],
      point: 'writes:power@posix,append:member/lock',
    });
    expect(result!.notes.join()).toContain('Portability warning');
    expect(result!.properties.filter(({ verdict }) => verdict === 'fail')).toEqual([]);
  });

  it('finds nothing in the reference store at the same point', async () => {
    const properties = await results(crashes, { makeCluster: reference, point });
    expect(properties[0]).toMatchObject({ id: 'crash-points', verdict: 'ok' });
  });
});

beyondSample(describe)('message faults', () => {
  if (!canIdentifySockets()) {
    it.todo('skipped: links between processes need Linux');
    return;
  }
  const forgetsVote: PlantedDefect = {
    module: 'storage/logStore',
    className: 'LogStore',
    method: 'append',
    first: 'if (given[0].hard) given[0] = { ...given[0], hard: { ...given[0].hard, vote: 0 } };',
  };
  const killsVoter = (number: number): boolean => {
    const [step, ...others] = drawMessageSteps(new Random(`${SEED}/messages/${number}`), 3);
    if (step?.f !== 'elect' || others.length > 0 || step.candidates !== 'rivals') return false;
    return step.trigger?.f === 'killSender' && step.trigger.kinds.includes('voteResponse');
  };
  const point = `plan:${[...Array(1_000).keys()].find(killsVoter)}`;

  it('find a vote that is not persisted', async () => {
    const options = { makeCluster: planted(forgetsVote), point, seconds: SEARCH_SECONDS };
    const [result] = await results(messages, options);
    expect(result!.finding).toMatchObject({ kind: 'two-votes', attempt: { point } });
  });

  it('find nothing in the reference store with the same plan', async () => {
    const [result] = await referenceResults(messages, point);
    expect([result!.verdict, result!.reason]).toEqual(['ok', undefined]);
  });
});

beyondSample(describe)('file corruption', () => {
  const point = 'flip:member/state/N.mdb';
  /** The member skips the verification of its state, by listing no keys to verify. */
  const trustsFiles: PlantedDefect = {
    module: 'stateStore/stateDirectory',
    className: 'StateDirectory',
    method: 'open',
    first: "require(path.replace('stateDirectory', 'tableChecksum')).verifiedChecksum = () => 0;",
  };

  it('finds a member that serves flipped bits', async () => {
    const options = { makeCluster: planted(trustsFiles), point, seconds: SEARCH_SECONDS };
    const properties = await results(corruption, options);
    expect(properties.map(({ finding }) => finding?.kind)).toContain('serves-damaged-data');
  });

  it('finds nothing in the reference store, and replaces the damaged members', async () => {
    const [result] = await referenceResults(corruption, point);
    expect(result).toMatchObject({ verdict: 'ok' });
    expect(result!.evidence.counts!['replacements']).toBe(result!.evidence.faults);
  });
});
