/**
 * Tests the table itself. Each row works on the reference store and fails on its planted defect,
 * and each store that the schema generates changes a row, unless it is listed with a reason.
 */
import { sampled } from '../../../properties/setup/sample';
import { FIELD } from '../../cluster/targets/flaws';
import { profileNames, type ProfileName } from '../../stage/workloads/profile';
import {
  generatedStores,
  recording,
  type GeneratedStore,
} from '../../testing/alteredStores/generatedStores';
import { RowBench } from '../../testing/alteredStores/rowBench';
import { rowsOf, type Row } from './profiles';
import { plantsOf } from './testing/plants';
import { whyUnnoticed } from './testing/unnoticed';

jest.setTimeout(1_800_000);

const benches = Array.from({ length: 4 }, () => new RowBench());
afterAll(() => Promise.all(benches.map((bench) => bench[Symbol.asyncDispose]())));

/** A bench has one member. `members.system.test.ts` plants the defects of followers. */
const rowsOnBench = (profile: ProfileName): readonly Row[] =>
  rowsOf(profile).filter(({ needsFollowers }) => !needsFollowers);

/** Returns the problems of all items. Most of the time is waiting, so the benches share them. */
async function problemsOf<T>(
  items: readonly T[],
  test: (item: T, bench: RowBench) => Promise<string | undefined>,
) {
  const queue = items.values();
  const problems: (string | undefined)[] = [];
  await Promise.all(
    benches.map(async (bench) => {
      for (const item of queue) problems.push(await test(item, bench));
    }),
  );
  return problems.filter((problem) => problem !== undefined).sort();
}

async function problemOfRow(row: Row, profile: ProfileName, bench: RowBench) {
  const { result, how, used } = await bench.run(row, profile, () => ({}), true);
  if (result !== 'works') return `${row.title}: on the correct store, ${how}`;
  const unused = row.tests?.find((one) => !one.startsWith(FIELD) && !used!.includes(one));
  if (unused) return `${row.title}: none of its requests has "${unused}"`;
  const failures = row.isOptional ? ['wrong', 'unsupported'] : ['wrong'];
  for (const plant of plantsOf(row)) {
    const planted = await bench.run(row, profile, plant);
    if (failures.includes(planted.result) || planted.isLate) return undefined;
  }
  return `${row.title}: no planted store makes it wrong`;
}

/** The rows and the stores are divided into slices, of which the sample has one. */
const slices = Array.from({ length: 10 }, (_, i) => i);
const sliceOf = <T>(items: readonly T[], slice: number): readonly T[] =>
  items.filter((_, i) => i % slices.length === slice);

describe.each(profileNames)('in the profile %s', (profile) => {
  sampled(1).each(slices)('each row of slice %i fails on its planted store', async (slice) => {
    const rows = sliceOf(rowsOnBench(profile), slice);
    expect(rows.length).toBeGreaterThan(0);
    expect(await problemsOf(rows, (row, bench) => problemOfRow(row, profile, bench))).toEqual([]);
  });
});

describe('a generated store that is not listed with a reason', () => {
  const rows = rowsOnBench('etcd');
  /** The requests and fields that each row reaches. */
  const places = new Map(rows.map((row) => [row, new Set<string>()]));

  beforeAll(async () => {
    const problems = await problemsOf(
      rows,
      async (row, bench) => (await bench.run(row, 'etcd', recording(places.get(row)!), true)).how,
    );
    expect(problems).toEqual([]);
  });

  const costOf = ({ isSlow, mayDestroy, control }: Row): number =>
    isSlow || control ? 2 : mayDestroy ? 1 : 0;
  const isNoticed = async ({ place, create }: GeneratedStore, bench: RowBench) => {
    const reaching = rows
      .filter((row) => places.get(row)!.has(place))
      .sort((a, b) => costOf(a) - costOf(b));
    if (place.includes('.header'))
      reaching.splice(
        1,
        0,
        rows.find(({ isSummary }) => isSummary)!,
      );
    const store = create();
    for (const row of reaching)
      if ((await bench.run(row, 'etcd', store)).result !== 'works') return true;
    return false;
  };
  const unlisted = generatedStores.filter(({ id }) => whyUnnoticed(id) === undefined);

  sampled(1).each(slices)('changes a row, in slice %i', async (slice) => {
    const stores = sliceOf(unlisted, slice);
    expect(stores.length).toBeGreaterThan(0);
    const unnoticed = await problemsOf(stores, async (store, bench) =>
      (await isNoticed(store, bench)) ? undefined : store.id,
    );
    expect(unnoticed).toEqual([]);
  });

  afterAll(() => {
    const byKind = Map.groupBy(generatedStores, ({ id }) => whyUnnoticed(id)?.kind ?? 'noticed');
    console.log([...byKind].map(([kind, { length }]) => `${kind}: ${length}`).join('\n'));
  });
});
