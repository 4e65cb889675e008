/** Tests an interrupted `verify` on the embedded reference store, and `--target` parsing. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defaultAmounts, nothing } from '../../../chaos';
import { readHistory } from '../../history';
import type { FinishedRun } from '../runWithReport';
import { ProgressLine } from '../../runtime/command/progress';
import { parseTarget } from './target';
import { runVerify } from './verify';
import { childrenOf, commandLine } from '../../../chaos/targets/processTable';

let runsDirectory: string;
let result: FinishedRun;

/** Interrupts the run as soon as its clients are running under a fault. */
async function interruptedRun(): Promise<FinishedRun> {
  const controller = new AbortController();
  const write = (text: string): void => {
    if (/register: working[^;]* operations, \w/.test(text)) controller.abort();
  };
  return runVerify({
    target: parseTarget('reference'),
    amounts: {
      ...defaultAmounts,
      simulation: { count: 1 },
      requests: nothing,
      cases: 0,
      situations: nothing,
    },
    workloads: ['register'],
    clients: 4,
    seed: 'interrupted',
    runsDirectory,
    invocation: { name: 'verify', operands: [], options: [] },
    progress: new ProgressLine({ isTTY: true, columns: 200, write }),
    signal: controller.signal,
  });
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
  const { report } = await runVerify({
    target: parseTarget('reference'),
    amounts: { ...defaultAmounts, simulation: nothing, requests: nothing, cases: 0 },
    hasTable: false,
    profile: 'kubernetes',
    situations: ['stored-leases'],
    workloads: [],
    clients: 4,
    seed: 'named',
    runsDirectory,
    invocation: { name: 'verify', operands: [], options: [] },
    progress: new ProgressLine({ isTTY: true, columns: 200, write: () => undefined }),
    signal: new AbortController().signal,
  });
  expect(report.properties.filter(({ verdict }) => verdict !== 'skipped')).toMatchObject([
    { verdict: 'unknown', reason: 'it is not in the profile kubernetes' },
  ]);
});
