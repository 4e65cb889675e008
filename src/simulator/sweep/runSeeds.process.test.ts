import { runSeeds, type SeedRecord } from './runSeeds';

const swarm = { members: 1, safetyMs: 1_000 };

async function sweep(options: object): Promise<readonly SeedRecord[]> {
  const records: SeedRecord[] = [];
  await runSeeds({ swarm, ...options, onSeed: (record) => void records.push(record) });
  return records;
}

it('runSeeds numbers its seeds from 1, and reproduces a run from its seed name', async () => {
  const records = await sweep({ seeds: 3 });
  expect(records.map(({ seed }) => seed)).toEqual(['1', '2', '3']);
  const [rerun, variation] = await sweep({ names: ['2', '2~1'] });
  expect(rerun!.hash).toEqual(records[1]!.hash);
  expect(variation!.hash).not.toEqual(rerun!.hash);
});
