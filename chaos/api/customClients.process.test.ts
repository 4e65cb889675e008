/** Tests the verdicts on custom clients. Members only run `sleep`; the store is in this process. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { models, readHistory, type Model } from '../../src';
import { faults, withCluster, type TestClients, type TestCluster } from '.';

let out: string;
beforeEach(() => (out = mkdtempSync(join(tmpdir(), 'crucible-verdicts-'))));
afterEach(() => rmSync(out, { recursive: true }));

class Store {
  readonly data = new Map<string, string>();
  /** The members that do not recover, and those that have lost their data. */
  readonly stuck = new Set<string>();
  readonly empty = new Set<string>();
  /** How many more final reads find nothing. */
  laggingReads = 0;
}

/** Starts clients that write a new key in each step. The inline functions are a test of types. */
function startClients<State>(cluster: TestCluster, store: Store, model: Model<State>): TestClients {
  const keys: string[] = [];
  return cluster.clients(
    {
      model,
      connect: ({ name }) => ({
        get: (key: string) => {
          if (store.stuck.has(name)) throw new Error('stuck');
          const isMissing = store.empty.has(name) || store.laggingReads-- > 0;
          return isMissing ? null : store.data.get(key);
        },
        set: (key: string, value: number) => void store.data.set(key, String(value)),
      }),
      record: {
        get: (key) => ({ key }),
        set: (key, value) => {
          // @ts-expect-error The value is inferred as a number, not as `any`.
          void (value satisfies string);
          return { f: 'put', key, value: value.toFixed() };
        },
      },
      step: (client, { unique }) => {
        if (keys.length === 20) return;
        keys.push(`k${keys.length}`);
        client.set(keys.at(-1)!, unique());
      },
      readBack: (client) => keys.map((key) => client.get(key)),
    },
    { clients: 2, pauseMs: 1 },
  );
}

/** Writes 20 keys, and runs `then`. Returns the failure message, or undefined on a pass. */
function runTest<State>(
  model: Model<State>,
  then: (store: Store, cluster: TestCluster) => unknown,
  context = {},
): Promise<string | undefined> {
  const store = new Store();
  const ready = ({ name }: { name: string }): boolean => !store.stuck.has(name);
  const options = { command: () => ['sleep', 1_000], ready, out, healLimitMs: 1_000 };
  const test = withCluster(options, async (cluster) => {
    startClients(cluster, store, model);
    await cluster.until('20 writes', () => store.data.size === 20, 60_000);
    await then(store, cluster);
  });
  // With `skip`, the context counts as Vitest's, so its abort signal is used.
  return test({ skip: () => undefined, ...context }).then(
    () => undefined,
    ({ message }: Error) => message,
  );
}

const loseTwo = ({ data }: Store): void => void ['k3', 'k4'].map((key) => data.delete(key));
const LOSS = /^Acknowledged writes were lost.*\b2 of 20 acknowledged writes were lost/s;

describe('writes that the final reads miss', () => {
  it.each([models.kv(), models.sequential()] as Model<unknown>[])(
    'are reported as lost, and not as stale reads, with the model $name',
    async (model) => {
      const failure = await runTest(model, loseTwo);
      expect(failure).toMatch(LOSS);
      expect(failure).not.toMatch(/stale read/i);
    },
  );

  it('are not called lost if another member still has them', async () => {
    const failure = await runTest(models.kv(), ({ empty }) => empty.add('m2'));
    expect(failure).toContain('cannot be linearized');
    expect(failure).not.toMatch(/were lost|Kubernetes(?!: unknown)/);
  });

  it('pass a weaker model if the replicas catch up', async () => {
    const lag = (store: Store): unknown => (store.laggingReads = 60);
    expect(await runTest(models.readYourWrites(), lag)).toBeUndefined();
  });
});

describe('a test that fails before it checks its clients', () => {
  const neverRecover = (store: Store, cluster: TestCluster): Promise<unknown> =>
    cluster.during(faults.kill({ member: 'm1' }), () => store.stuck.add('m1'));

  it('reports lost writes before the member that did not recover', async () => {
    const failure = await runTest(models.kv(), (store, cluster) => {
      loseTwo(store);
      return neverRecover(store, cluster);
    });
    expect(failure).toMatch(LOSS);
    expect(failure).toContain('The test stopped with');
  });

  it('reports only the member that did not recover if the history is correct', async () => {
    expect(await runTest(models.kv(), neverRecover)).not.toContain('The test stopped with');
  });

  it('reports a violation before the timeout that stopped the test', async () => {
    const timeout = new AbortController();
    const hang = async (store: Store, cluster: TestCluster): Promise<void> => {
      const get = (key: string): string => `${key} is corrupt`;
      const clients = cluster.clients({
        model: models.kv(),
        connect: () => ({ get }),
        record: { get: (key) => ({ key }) },
        step: (client) => client.get([...store.data.keys()][0]!),
      });
      await clients.acknowledged(1);
      await cluster.during(faults.pause('all'), () => new Promise(() => timeout.abort()));
    };
    const failure = await runTest(models.kv(), hang, { signal: timeout.signal });
    expect(failure).toMatch(/cannot be linearized.*The test stopped with: the test was aborted/s);
  });

  it('keeps its own error first, and adds the lost writes', async () => {
    const failure = await runTest(models.kv(), (store) => {
      loseTwo(store);
      throw new Error('mine');
    });
    expect(failure).toMatch(/^mine\n.*2 of 20 acknowledged/s);
  });
});

describe('the command that repeats a failed check', () => {
  const rejectsReads: Model<string | null> = {
    ...models.kv(),
    deciders: [],
    step: (state, { f }) => (f === 'get' ? undefined : state),
  };

  it.each([
    ['kv', models.kv(), 'kv'],
    ['./YOUR-MODEL.js', rejectsReads, undefined],
  ])('selects the model %s', async (argument, model, nameInFile) => {
    const failure = await runTest(model, ({ empty }) => empty.add('m2'));
    const folder = /Folder: (.*)/.exec(failure!)![1]!;
    const read = (file: string): string => readFileSync(join(folder, file), 'utf8');
    expect(read('result.json')).toContain(`history.jsonl --model ${argument}"`);
    expect(readHistory(read('custom-1/history.jsonl')).meta.model).toBe(nameInFile);
  });
});
