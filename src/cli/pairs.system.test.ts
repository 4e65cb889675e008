/**
 * Plants pairs of defects in real members. The first is accepted, and the job must then pass with
 * that one and fail with both. `CASES=all` runs the first pair of each kind, and `PAIRS=all` all.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { Step } from '../../chaos/plans/format/plan';
import { planText } from '../../chaos/plans/format/planFile';
import { programEnvironment } from '../../chaos/cluster/targets/processes/programEnvironment';
import { beyondSample } from '../../properties/setup/sample';
import { op } from '../history';

const MAIN = join(__dirname, '../../dist/src/cli/main.js');
const PLANT = join(__dirname, 'testing/pairs/plant.cjs');
const SCRATCH = mkdtempSync(join(tmpdir(), 'crucible-pairs-'));
afterAll(() => rmSync(SCRATCH, { recursive: true, force: true }));

const stepsByName: Record<string, readonly Step[]> = {
  restart: [{ f: 'kill' }, { f: 'recover' }],
  compact: [{ f: 'compact', value: { revision: -1 } }],
  leaseGrant: [{ f: 'leaseGrant', value: { lease: '7', ttlSeconds: 600 } }],
  deleteRange: [op.delete('z')],
  txn: [op.txn({ success: [op.put('y', '1'), op.put('z', '1')] })],
  put: [op.put('a', '1')],
  limit: [op.range('a', { end: 'c', limit: 5 })],
  keysOnly: [op.range('a', { keysOnly: true })],
  countOnly: [op.range('a', { countOnly: true })],
  minModRevision: [op.range('a', { minModRevision: 1 })],
  red: [op.range('red')],
  blue: [op.range('blue')],
};

function stepsOf(defect: string): readonly Step[] {
  return defect
    .split(':')[0]!
    .split('+')
    .flatMap((name) => stepsByName[name]!);
}

const equalSymptoms = [
  ['restart+limit:count', 'compact+limit:count'],
  ['restart+limit:count', 'restart+keysOnly:count'],
  ['restart+compact+limit:count', 'compact+limit:count'],
  ['compact+restart+limit:more', 'restart+leaseGrant+limit:more'],
  ['leaseGrant+compact+limit:count', 'compact+leaseGrant+limit:count'],
  ['red:count', 'blue:count'],
  ['restart+red:exit', 'compact+red:exit'],
  ['deleteRange+countOnly:count', 'txn+countOnly:count'],
  ['restart+restart+keysOnly:more', 'restart+keysOnly:more'],
  ['limit:exit', 'minModRevision:exit'],
];
const otherSymptoms = [
  ['restart+red:panicInRead', 'restart+blue:panicInApply'],
  ['limit:count', 'keysOnly:more'],
  ['restart+limit:count', 'restart+limit:exit'],
  ['restart+limit:more', 'restart+limit:count'],
  ['restart+limit:exit', 'compact+limit:count'],
  ['restart+keysOnly:panicInRead', 'restart+limit:count'],
  ['compact+red:count', 'compact+red:panicInRead'],
  ['leaseGrant+limit:exit', 'leaseGrant+limit:panicInRead'],
  ['deleteRange+limit:more', 'deleteRange+countOnly:count'],
  ['restart+compact+limit:exit', 'restart+limit:more'],
];
const pairs = [equalSymptoms, otherSymptoms].flatMap((all) =>
  process.env['PAIRS'] === 'all' ? all : all.slice(0, 1),
);

beyondSample(it.concurrent.each(pairs))(
  'a job that accepts %s fails for %s',
  async (accepted, added) => {
    const cwd = mkdtempSync(join(SCRATCH, 'pair-'));
    const exitCodeOf = (planted: string, steps: readonly Step[], ...flags: string[]) => {
      const urls =
        '--listen-client-urls http://127.0.0.1:{port} --listen-peer-urls http://127.0.0.1:0';
      const node = `env PLANTED=${planted} "${process.execPath}" -r "${PLANT}"`;
      const command = `${node} "${MAIN}" serve --data-dir {data}/db --election-timeout 500 ${urls}`;
      writeFileSync(join(cwd, 'store.yaml'), JSON.stringify({ name: 'planted', command }));
      writeFileSync(join(cwd, 'plan.json'), planText({ cluster: { members: 1 }, steps }));
      const words = 'chaos explore --plan plan.json --target cluster:store.yaml --known known.yaml';
      const argv = [MAIN, ...words.split(' '), ...flags];
      return new Promise((resolve) => {
        execFile(process.execPath, argv, { cwd, env: programEnvironment() }, (error, stdout) =>
          resolve({ code: error?.code ?? 0, stdout }),
        );
      });
    };
    const [first, second] = [stepsOf(accepted), stepsOf(added)];
    const setup = stepsByName['put']!;
    // This plan has the whole accepted trigger by the time of its last step, beside the new one.
    const mixed = [...setup, ...first.slice(0, -1), ...second];
    const longer = [...setup, op.put('b', '2'), ...first];
    expect(await exitCodeOf(accepted, [...setup, ...first], '--update-known')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('1 known failure') as string,
    });
    expect(await exitCodeOf(accepted, longer)).toMatchObject({ code: 0 });
    expect(await exitCodeOf(`${added},${accepted}`, mixed)).toMatchObject({ code: 1 });
  },
  1_200_000,
);
