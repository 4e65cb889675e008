/** A run, `crucible check` and the simulator give the same verdicts on stored histories. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { modelCheckResult } from '../../../chaos/stage/checks/linearizable';
import { ruleCheckResults } from '../../../chaos/stage/checks/rules';
import { judge } from '../../../models';
import type { PropertyResult } from '../../../reports';
import { checkHistoryFile as checked } from './judgeHistory';
import { judgeHistory as simulated } from '../../simulator/sweep/judge';
import { readHistory, type History } from '../../history';
import { storedBy } from '../../../properties/stored/testing/versions';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-stored-judge-'));
const read = (file: string): string => readFileSync(join(DIRECTORY, file), 'utf8');

beforeAll(() => {
  const archive = storedBy('d8153c1', 'run.tgz');
  execFileSync('tar', ['xzf', archive, '--strip-components=1', '-C', DIRECTORY]);
});
afterAll(() => rmSync(DIRECTORY, { recursive: true }));

const isFailed = ({ verdict }: { readonly verdict: string }): boolean => verdict === 'fail';

/** Checks a history as a run does, and asserts that `crucible check` and the simulator agree. */
async function checkEverywhere(history: History): Promise<readonly PropertyResult[]> {
  const context = { history, name: 'h', promise: '', racing: 0, replay: '', directory: DIRECTORY };
  const { models, rules } = judge(history);
  const run = [
    ...models.map((model) => modelCheckResult(model, context)),
    ...ruleCheckResults(rules, context),
  ];
  const request = { file: 'h', history, needsModel: false, limits: { threads: 0 } };
  const check = await checked(request, { now: () => 0 });
  expect([
    ...check.models.filter(({ verdict }) => isFailed(verdict)).map(({ id }) => id),
    ...check.rules.filter(isFailed).map(({ rule }) => rule),
  ]).toEqual(run.filter(isFailed).map(({ id }) => id));
  expect(check.verdict).toBe(run.some(isFailed) ? 'fail' : 'ok');
  expect(simulated(history).some(isFailed)).toBe(run.some(isFailed));
  return run;
}

describe.each(['register', 'kv', 'txn', 'compaction', 'coordination'])('a %s history', (name) => {
  it('gets the verdicts that its run recorded', async () => {
    const run = await checkEverywhere(readHistory(read(`${name}/history.jsonl`)));
    const { properties } = JSON.parse(read('result.json')) as { properties: PropertyResult[] };
    const own = run.filter(({ promise }) => promise === undefined);
    const stored = own.map(({ id }) => properties.find((other) => other.id === `${name}/${id}`));
    expect(own.length).toBeGreaterThan(3);
    expect(own.map(({ verdict }) => verdict)).toEqual(stored.map((result) => result?.verdict));
  });

  it('with a stale write revision fails in a run, in `check` and in the simulator', async () => {
    const history = readHistory(read(`${name}/history.jsonl`));
    const late = history.operations.find(({ f, rev = 0 }) => /^(?:put|write)$/.test(f) && rev > 30);
    const operations = history.operations.map((op) => (op === late ? { ...op, rev: 2 } : op));
    expect((await checkEverywhere({ ...history, operations })).some(isFailed)).toBe(true);
  });
});
