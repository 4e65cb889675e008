/** A timeout of a situation is a finding only if it recurs while no other situation runs. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { findingKinds } from '../../../models';
import type { CheckResult } from '../../../reports';
import { pass, violation, type TestVerdict } from '../../stage';
import { stubCluster } from '../../stage/testing';
import { pause } from '../../time/wait';
import { runSituations } from '../../run/testing/parts';
import type { Situation } from './situation';

const directory = mkdtempSync(join(tmpdir(), 'crucible-timeouts-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const timedOut = { type: 'info', code: 'deadlineExceeded', error: 'after 5 s' } as const;
const hang = violation('silence', 'a response', { kind: findingKinds.hang, isShared: true });
const timeouts = [
  ['a hang', hang],
  ['a request without a response', violation('no response', 'a key', { step: timedOut })],
] as const;

/** Decides a run from its number, and from whether another situation was running meanwhile. */
type Script = (run: number, wasAlone: boolean) => TestVerdict;

function runAll(...scripts: readonly Script[]): Promise<readonly CheckResult[]> {
  const running = new Set<{ isAlone: boolean }>();
  const situations = scripts.map((script, i): Situation => {
    let runs = 0;
    const run = async (): Promise<TestVerdict> => {
      const state = { isAlone: true };
      running.add(state);
      for (const one of running) one.isAlone &&= running.size === 1;
      await pause(5);
      running.delete(state);
      return script(++runs, state.isAlone);
    };
    const meaning = { failureTitle: 'It failed', category: 'api', trigger: 'client' } as const;
    return { name: `s${i}`, promise: 'It works', needs: [], seconds: 1, ...meaning, run };
  });
  const makeCluster = () => Promise.resolve(stubCluster('http://127.0.0.1:1'));
  return runSituations({ situations, seed: 'test', directory, makeCluster });
}

const works = (): TestVerdict => pass({ things: 1 });
const verdictsOf = (results: readonly CheckResult[]): readonly string[] => [
  ...new Set(results.map(({ verdict }) => verdict)),
];

describe.each(timeouts)('%s', (_, timeout) => {
  it('is no finding if it occurs once', async () => {
    const [result] = await runAll((run) => (run === 1 ? timeout : works()));
    expect(result).toMatchObject({ verdict: 'ok', evidence: { counts: { inconclusive: 1 } } });
  });

  it('is no finding if it recurs only beside other work, which is then all done', async () => {
    const underLoad: Script = (run, wasAlone) => (run === 1 || !wasAlone ? timeout : works());
    const results = await runAll(...Array<Script>(8).fill(underLoad));
    expect([results.length, verdictsOf(results)]).toEqual([8, ['ok']]);
  });

  it.each([2, 3])('is a finding if it recurs in run %d', async (again) => {
    const [result] = await runAll((run) => (run === 1 || run === again ? timeout : works()));
    expect(result).toMatchObject({ verdict: 'fail', evidence: { counts: { failed: 2 } } });
  });
});
