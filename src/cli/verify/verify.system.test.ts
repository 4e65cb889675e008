/** Tests an interrupted `verify` on the embedded reference store, and `--target` parsing. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { thisMachine } from '../../../chaos/time/machine';
import { buildOf } from '../../../chaos/run/build';
import { situationsTest } from '../../../chaos/run/kinds/situations';
import { run } from '../../../chaos/run/run';
import { select } from '../../../chaos/run/select';
import { silence } from '../../../chaos/run/test';
import { runSuite } from '../../../chaos/run/testing/parts';
import { simulationCheck } from '../../simulator/sweep/simulationCheck';
import { readHistory } from '../../history';
import { runWithReport, type FinishedRun } from '../runWithReport';
import { parseTarget } from './target';
import { childrenOf, commandLine } from '../../../chaos/cluster/targets/processes/processTable';

let runsDirectory: string;
let result: FinishedRun;

/** Interrupts the run as soon as its clients are running under a fault. */
async function interruptedRun(): Promise<FinishedRun> {
  const controller = new AbortController();
  const { signal } = controller;
  const update = (_: string, parts: readonly string[] = []): void => {
    if (parts.some((text) => /register: working[^;]* operations, \w/.test(text)))
      controller.abort();
  };
  const [seed, profile] = ['interrupted', 'etcd'] as const;
  const flags = { profile, only: ['simulation', 'register'], seeds: 1, clients: 4 };
  const invocation = { name: 'verify', operands: [], options: [] };
  const plan = { title: 'verify', target: 'reference', invocation, seed, runsDirectory, signal };
  await using build = buildOf(parseTarget('reference'), signal);
  return await runWithReport(plan, (directory, { command }) =>
    run(select('full', flags, simulationCheck), {
      build,
      command,
      settings: { seed, profile, directory, signal },
      progress: { ...silence, update },
      machine: thisMachine(),
    }),
  );
}

beforeAll(async () => {
  runsDirectory = mkdtempSync(join(tmpdir(), 'crucible-verify-'));
  result = await interruptedRun();
});
afterAll(() => rmSync(runsDirectory, { recursive: true, force: true }));

describe('an interrupted `crucible verify`', () => {
  it('checks the history so far, but passes no check that lacks its work', () => {
    const verdicts = new Map(result.report.properties.map(({ id, verdict }) => [id, verdict]));
    expect(verdicts.get('simulation')).toBe('ok');
    expect([...verdicts.values()]).not.toContain('fail');
    const linearizable = result.report.properties.find(({ id }) => id === 'linearizable')!;
    expect(linearizable.evidence.operations).toBeGreaterThan(0);
    expect(linearizable.verdict).toBe('unknown');
    expect(linearizable.reason).toMatch(/ of the 2,000 operations that a pass needs.*interrupted$/);
  });

  it('writes all report files and a readable history', () => {
    for (const name of ['index.html', 'result.json', 'junit.xml', 'summary.md']) {
      expect(existsSync(join(result.directory, name))).toBe(true);
    }
    const text = readFileSync(join(runsDirectory, 'latest', 'history.jsonl'), 'utf8');
    const operationCount = readHistory(text).operations.length;
    expect(operationCount).toBeGreaterThan(0);
    expect(operationCount).toBe(result.report.histories[0]!.history.operations.length);
  });

  it('leaves no member process running', () => {
    const commands = childrenOf(process.pid).flatMap((pid) => commandLine(pid) ?? []);
    expect(commands.filter((command) => command.includes('initial-cluster'))).toEqual([]);
  });
});

describe('--target', () => {
  it.each(['reference', 'etcd', 'etcd:/opt/etcd', 'image:etcd:3.6', 'endpoints:http://a:1'])(
    'accepts %s',
    (text) => expect(text).toContain(parseTarget(text).kind),
  );

  it.each(['endpoints:ftp://a:1', 'endpoints:a', 'endpoints:,', 'endpoints:a:1,http://'])(
    'rejects the malformed endpoint in "%s"',
    (text) => expect(() => parseTarget(text)).toThrow('is not host:port'),
  );

  it('accepts a list of binaries only if it has two existing files', () => {
    expect(() => parseTarget('etcd:a,b,c')).toThrow('must name one binary or two: etcd:OLD,NEW');
    expect(() => parseTarget('etcd:/no/a,/no/b')).toThrow('there is no executable file /no/a');
  });

  it.each(['', 'nothing', 'reference:x', 'etcd:', 'image:', 'endpoints:'])(
    'rejects "%s" and lists the valid forms',
    (text) => expect(() => parseTarget(text)).toThrow('expected reference, etcd,'),
  );
});

it('a named situation that the profile leaves out makes the run inconclusive', async () => {
  const report = await runSuite(
    { tests: [situationsTest(['stored-leases'])] },
    { target: parseTarget('reference') },
    { seed: 'named', profile: 'kubernetes', directory: runsDirectory },
  );
  expect(report.properties.filter(({ verdict }) => verdict !== 'skipped')).toMatchObject([
    { verdict: 'unknown', reason: 'it is not in the profile kubernetes' },
  ]);
});
