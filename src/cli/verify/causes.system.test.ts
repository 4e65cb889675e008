/** A store with one defect fails only the related checks; other failures are its symptoms. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { faults, runChaos, workloads, type ChaosResult } from '../../../chaos';
import { clusterFromFile } from '../../../chaos/cluster/targets/clusterFile/clusterFile';
import { sampled } from '../../../properties/setup/sample';
import { diagnose, type PropertyResult } from '../../../reports';
import { smallDefects, type SmallDefect } from '../../../chaos/testing/faultyStores/smallDefects';

/** By defect and workload: the checks that may fail as root causes. At least one must fail. */
const expectedChecks: Readonly<Record<SmallDefect, Readonly<Record<string, readonly string[]>>>> = {
  'loses-all': {
    register: ['durable', 'revisions-cluster'],
    coordination: ['durable', 'revisions-cluster'],
    kubernetes: ['kubernetes-durable', 'kubernetes-revisions'],
  },
  'loses-a-second': {
    txn: ['durable', 'revisions-cluster'],
    kubernetes: ['kubernetes-durable', 'kubernetes-revisions'],
  },
  hangs: { register: ['available'], txn: ['available'] },
  'no-past': { txn: ['serializable'], kubernetes: ['kubernetes-pages'] },
};

const expectedKinds: Readonly<Record<SmallDefect, string>> = {
  'loses-all': 'lost',
  'loses-a-second': 'lost',
  hangs: 'hang',
  'no-past': 'snapshots',
};

const CONCURRENCY = 3;
const OPERATIONS = 600;

let directory: string;
const results = new Map<string, ChaosResult>();

function run(defect: string, workload: string): Promise<ChaosResult> {
  const runDirectory = join(directory, `${defect}-${workload}`);
  const file = join(directory, `${defect}.yaml`);
  return runChaos({
    target: clusterFromFile({ file, directory: join(runDirectory, 'cluster') }),
    workload: workloads[workload]!({}),
    faults: defect.startsWith('loses') ? [faults.kill('all')] : [],
    operations: OPERATIONS,
    // Use a shorter timeout for a store that is expected to hang.
    ...(defect === 'hangs' ? { healLimitMs: 3_000 } : {}),
    seed: 'causes',
    directory: runDirectory,
    clients: 4,
  });
}

function rootFailures({ properties }: Pick<ChaosResult, 'properties'>): readonly PropertyResult[] {
  return properties.filter(({ verdict, symptomOf }) => verdict === 'fail' && !symptomOf);
}

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'crucible-causes-'));
  const script = join(directory, 'smallStore.js');
  buildSync({
    entryPoints: [join(__dirname, '../../../chaos/testing/faultyStores/smallStore.ts')],
    outfile: script,
    bundle: true,
    platform: 'node',
    format: 'cjs',
    logLevel: 'error',
  });
  for (const [defect, description] of Object.entries(smallDefects)) {
    const command = JSON.stringify([process.execPath, script, '{port}', '{data}/journal', defect]);
    writeFileSync(
      join(directory, `${defect}.yaml`),
      `name: a store that ${description}\ncommand: ${command}\n`,
    );
  }
  const queue = Object.entries(expectedChecks).flatMap(([defect, rows]) =>
    Object.keys(rows).map((workload) => [defect, workload] as const),
  );
  const worker = async (): Promise<void> => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      const [defect, workload] = next;
      results.set(`${defect} ${workload}`, await run(defect, workload));
    }
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, worker));
}, 400_000);

afterAll(() => rmSync(directory, { recursive: true, force: true }));

sampled(1, describe).each(Object.entries(expectedChecks))(
  'a store with the defect: %s',
  (defect, rows) => {
    it.each(Object.entries(rows))(
      'fails only the expected checks under %s',
      (workload, allowed) => {
        const result = results.get(`${defect} ${workload}`)!;
        const roots = rootFailures(result).map(({ id }) => id);
        expect(roots).not.toEqual([]);
        expect(allowed).toEqual(expect.arrayContaining(roots));
        expect(diagnose(result).map(({ finding }) => finding.kind)).toEqual([
          expectedKinds[defect as SmallDefect],
        ]);
        // Every symptom must refer to a root failure in the report.
        const causes = result.properties.flatMap(({ symptomOf }) => symptomOf ?? []);
        expect(roots).toEqual(expect.arrayContaining(causes));
      },
    );
  },
);
