/** A property passes only if its runs covered enough, and it can report that coverage. */

import fc from 'fast-check';

import { kv } from '../../models';
import { linearizable, PropertyFailure, Refused, type Environment, type Reached } from '.';

const key = fc.constantFrom('x', 'y');
const common = { model: kv(), operations: { get: key, put: key }, seed: 1, numRuns: 50 };

describe('an operation that never succeeds in a property test', () => {
  const get = () => null;

  it('is named in the error, whether it always throws, hangs or is rejected', async () => {
    const throws = () => {
      throw new Error('read only');
    };
    await expect(linearizable({ ...common, start: () => ({ get, put: throws }) })).rejects.toThrow(
      /^"put" never succeeded in \d+ attempts; last error: read only$/,
    );
    const hangs = () => new Promise(() => undefined);
    await expect(linearizable({ ...common, start: () => ({ get, put: hangs }) })).rejects.toThrow(
      /^"put" never succeeded .* last error: no response in 1000 ms$/,
    );
    const rejects = () => {
      throw new Refused('read only');
    };
    await expect(linearizable({ ...common, start: () => ({ get, put: rejects }) })).rejects.toThrow(
      /^"put" never succeeded/,
    );
  });

  it('fails a real-time property early, without waiting for the remaining runs', async () => {
    const client = () => ({ get, put: () => new Promise(() => undefined) });
    const sizes = { gapMs: 1, heldMs: 10 };
    const endless = { ...common, numRuns: 1e6 };
    await expect(linearizable({ ...endless, client, sizes, timeoutMs: 20 })).rejects.toThrow(
      /^"put" never succeeded/,
    );
    const silent = () => ({ get: () => new Promise(() => undefined), put: () => undefined });
    const test = linearizable({
      ...endless,
      operations: { get: key },
      client: silent,
      sizes,
      timeoutMs: 20,
    });
    await expect(test).rejects.toThrow('the store completed no operation');
  });
});

describe('a store whose operations mostly get no response', () => {
  const hangs = () => new Promise(() => undefined);

  it('fails if that happens even without faults', async () => {
    const start = ({ random }: Environment) => ({ get: () => (random() < 0.8 ? hangs() : null) });
    const test = { ...common, operations: { get: key }, start, faults: { idle: () => undefined } };
    await expect(linearizable(test)).rejects.toThrow(
      /^\d+% of operations .* got no response even without faults, .* no response in 1000 ms/,
    );
  });

  it('passes if faults are the reason', async () => {
    const start = () => {
      const store = { isDown: false, get: () => (store.isDown ? hangs() : null) };
      return store;
    };
    const reports: Reached[] = [];
    await linearizable({
      ...common,
      operations: { get: key },
      start,
      faults: {
        stop: (store) => {
          store.isDown = true;
        },
      },
      sizes: { faults: 20 },
      report: (reached) => reports.push(reached),
    });
    // The runs without faults came on top of the 50 that were asked for.
    expect(reports[0]!.runs).toBeGreaterThan(50);
  });
});

describe('the coverage of a property test', () => {
  class Store {
    readonly texts = new Map<string, string>();
    constructor(private readonly environment: Environment) {}
    put = async (name: string, value: string): Promise<void> => {
      await this.environment.hop('put');
      if (this.texts.size === 1) this.environment.mark('a second key');
      this.texts.set(name, value);
    };
    get = (name: string) => this.texts.get(name);
  }
  const start = (environment: Environment) => new Store(environment);

  it('counts operations, faults and `sometimes` states for the report callback', async () => {
    const reports: Reached[] = [];
    await linearizable({
      ...common,
      start,
      report: (reached) => reports.push(reached),
      faults: { compact: () => undefined, late: true },
      sometimes: { 'a second key': true, 'no key': ({ texts }) => texts.size === 0 },
    });
    const [{ runs, operations, faults, marks }] = reports as [Reached];
    expect(runs).toBe(50);
    expect(operations['put']).toMatchObject({ refused: 0, unknown: 0 });
    expect(operations['put']!.ok + operations['get']!.ok).toBeGreaterThan(200);
    expect(Object.keys(faults).sort()).toEqual(['compact', 'late']);
    expect(marks['no key']).toBe(50);
    expect(marks['a second key']).toBeGreaterThan(10);
  });

  it('fails if a `sometimes` state is never reached, or a fault never works', async () => {
    const sometimes = { 'a snapshot is sent': true } as const;
    await expect(linearizable({ ...common, start, sometimes })).rejects.toThrow(
      'never reached in 50 runs: "a snapshot is sent"',
    );
    const failover = () => Promise.reject(new Error('there is no standby'));
    await expect(linearizable({ ...common, start, faults: { failover } })).rejects.toThrow(
      /^the fault "failover" failed (\d+) of \1 times; last error: there is no standby$/,
    );
    const idle = { ...common, start: () => ({ get: () => null, put: () => undefined }) };
    await expect(
      linearizable({ ...idle, operations: { get: key }, numRuns: 400, faults: { lost: true } }),
    ).rejects.toThrow('the fault "lost" never fired in 400 runs');
  });
});

describe('a property test with a single run', () => {
  const start = () => {
    const data = new Map<string, string>();
    return { data, get: data.get.bind(data), put: (k: string, v: string) => void data.set(k, v) };
  };
  const short = { ...common, start, numRuns: 1 };

  it.each([1, 2, 3, 4, 5])('goes on until it could have failed (seed %d)', async (seed) => {
    await linearizable({ ...short, seed, faults: { idle: () => undefined } });
    const wipe = ({ data }: ReturnType<typeof start>) => data.clear();
    const lossy = { ...short, seed, faults: { wipe }, diagram: false } as const;
    const failure = (await linearizable(lossy).catch((error: unknown) => error)) as PropertyFailure;
    expect(failure).toBeInstanceOf(PropertyFailure);
    await expect(linearizable({ ...lossy, path: failure.path })).rejects.toThrow(PropertyFailure);
  });

  it('only warns if no write from before a fault happened to be read after it', async () => {
    const warn = jest.spyOn(console, 'warn').mockReturnValue();
    // The fault ends all service, so no read can follow it.
    const freeze = (store: ReturnType<typeof start>) => {
      store.get = () => new Promise(() => {}) as never;
    };
    await linearizable({ ...short, faults: { freeze } });
    expect(warn).toHaveBeenCalledWith(expect.stringContaining('before the fault "freeze"'));
    warn.mockRestore();
  });

  it.each<[string, object]>([
    ['the fault "lost" never fired', { faults: { lost: true } }],
    ['"get" never succeeded', { start: () => ({ ...start(), get: () => new Promise(() => {}) }) }],
    ['no write was read', { operations: { put: key } }],
    ['no write was read', { operations: { put: key, get: fc.constant('other') } }],
  ])('fails if %s', async (message, options) => {
    await expect(linearizable({ ...short, ...options })).rejects.toThrow(message);
  });
});
