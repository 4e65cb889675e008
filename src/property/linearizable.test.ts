import { stat } from 'node:fs/promises';

import fc from 'fast-check';

import { counter, kv, queue, register } from '../../models';
import { linearizable, NoEvidence, type Environment } from '.';
import { propertyFailureOf } from './testing';

const key = fc.constantFrom('x', 'y');

/** A single-replica store with two messages per request; correct in any message order. */
class SingleReplica {
  readonly texts = new Map<string, string>();

  constructor(private readonly hop: Environment['hop']) {}

  async put(name: string, value: string): Promise<void> {
    await this.hop('put');
    this.texts.set(name, value);
    await this.hop('answer');
  }

  async get(name: string): Promise<string | null> {
    await this.hop('get');
    const value = this.texts.get(name) ?? null;
    await this.hop('answer');
    return value;
  }
}

class Forgetful extends SingleReplica {
  crash(): void {
    this.texts.clear();
  }
}

const forgetful = {
  model: kv(),
  operations: { get: fc.constant('x'), put: fc.constant('x') },
  seed: 1,
  start: ({ hop }: Environment) => new Forgetful(hop),
  faults: { crash: { inject: (store: Forgetful) => store.crash() } },
};

describe('a failed linearizable() test', () => {
  it('prints a trace, and is reproducible from its seed and path or from its plan', async () => {
    const failure = await propertyFailureOf(linearizable(forgetful));
    expect(failure.message.split('\n')).toEqual([
      expect.stringMatching(
        /^not linearizable: get\(x\) -> null by process 0 cannot be linearized/,
      ),
      '',
      expect.stringMatching(/ms {2}process 0: put\(x, "a"\)$/),
      ...(Array(7).fill(expect.stringMatching(/^ {2}\d ms {2}/)) as string[]),
      expect.stringMatching(/ms {2}process 0: get\(x\) -> null$/),
      '',
      expect.stringMatching(/^Failed on case \d+, shrunk \d+ times?\.$/),
      expect.stringContaining(`{ seed: 1, path: '${failure.path}' }`),
    ]);
    const reproduced = await propertyFailureOf(linearizable({ ...forgetful, path: failure.path }));
    expect(reproduced.plan).toEqual(failure.plan);
    const fromExample = linearizable({ ...forgetful, examples: [failure.plan], numRuns: 1 });
    expect((await propertyFailureOf(fromExample)).plan).toEqual(failure.plan);
  });

  it('names the violated invariant or the state that was never reached', async () => {
    const start = ({ hop }: Environment) => new SingleReplica(hop);
    const common = {
      model: kv(),
      operations: { get: key, put: key },
      start,
      seed: 1,
      numRuns: 200,
    };
    const always = ({ texts }: SingleReplica) => texts.size < 2 || 'there are two keys';
    expect((await propertyFailureOf(linearizable({ ...common, always }))).message).toMatch(
      /^there are two keys\n/,
    );
    const eventually = ({ texts }: SingleReplica) => texts.has('z') || 'there is no z';
    expect((await propertyFailureOf(linearizable({ ...common, eventually }))).message).toMatch(
      /^there is no z, 10000 ms after all faults were healed\n/,
    );
    const sometimes = {
      'two keys': ({ texts }: SingleReplica) => texts.size === 2,
      'three keys': ({ texts }: SingleReplica) => texts.size === 3,
    };
    await expect(linearizable({ ...common, sometimes })).rejects.toThrow(
      'never reached in 200 runs: "three keys"',
    );
  });
});

describe('a linearizable() test that gathers too little evidence', () => {
  it('fails when the store never responds', async () => {
    const start = () => ({ read: () => new Promise(() => undefined) });
    const run = linearizable({ model: register(), operations: { read: key }, start, numRuns: 5 });
    await expect(run).rejects.toThrow(NoEvidence);
    await expect(run).rejects.toThrow('completed no operation in 5 runs; last error: no response');
  });

  it('fails if the client is missing a method, or the store waits for real I/O', async () => {
    const empty = linearizable({ model: queue(), start: () => ({}) });
    await expect(empty).rejects.toThrow(/the client has no method "(?:en|de)queue"/);
    const start = () => ({ read: () => stat(__filename) });
    const timed = linearizable({ model: register(), operations: { read: key }, start });
    await expect(timed).rejects.toThrow('the store waits for real I/O');
  });

  it('fails if none of its test cases has a read, but passes if some have one', async () => {
    const count = (operations: object) => {
      return linearizable({
        model: counter(),
        operations,
        start: () => {
          let sum = 0;
          return {
            add: (_: string, value: number) => {
              sum += value;
            },
            read: () => sum,
          };
        },
        numRuns: 50,
      } as never);
    };
    const add = fc.record({ key: fc.constant('x'), value: fc.nat(5) });
    await count({ add, read: fc.constant({ key: 'x' }) });
    await expect(count({ add })).rejects.toThrow('no history had anything to check');
  });

  it('fails when a history is inconclusive', async () => {
    const judge = { nodesMax: 0, deciders: false };
    const start = ({ hop }: Environment) => new SingleReplica(hop);
    const run = linearizable({
      model: kv(),
      operations: { get: key, put: key },
      start,
      judge,
      numRuns: 50,
    });
    await expect(run).rejects.toThrow('histories were inconclusive');
  });
});

describe('a TypeError in an in-process store', () => {
  it('fails the run even if the history is linearizable', async () => {
    const start = () => ({
      get: () => (undefined as unknown as { value: string }).value,
    });
    const run = linearizable({ model: kv(), operations: { get: key }, start });
    expect((await propertyFailureOf(run)).message).toMatch(/^the store failed with TypeError: /);
  });
});

describe('a sans-I/O node', () => {
  const key = fc.constant('x');
  const testOf = (step: (state: { saved: number[] }) => void): Promise<void> => {
    const start = () => {
      const saved: number[] = [];
      const request = (_: unknown, id: number) => {
        step({ saved });
        return { saved, answers: [{ id, value: null }] };
      };
      return { step: () => undefined, tick: () => undefined, request };
    };
    const nodes = { count: 1, start };
    return linearizable({ model: kv(), operations: { get: key }, nodes, seed: 1, progress: false });
  };

  it('fails the run when it throws, with the source line and a shrunk plan', async () => {
    const failure = await propertyFailureOf(
      testOf(({ saved }) => {
        if (saved.length === 0) throw new Error('the log is empty');
      }),
    );
    expect(failure.message).toMatch(/^node 0 failed with Error: the log is empty at .*test\.ts/);
    expect(failure.plan.operations).toHaveLength(1);
  });

  it('fails the run when it mutates state that it has returned', async () => {
    const failure = await propertyFailureOf(testOf(({ saved }) => void saved.push(1)));
    expect(failure.message).toMatch(/^node 0 failed with TypeError: .*: return a copy\)\n/);
    expect(failure.plan.operations).toHaveLength(2);
  });
});

describe('options of linearizable()', () => {
  it('a seed and path reproduce the same failure even after examples are added', async () => {
    const { path, plan } = await propertyFailureOf(linearizable(forgetful));
    const examples = [{ operations: [{ f: 'get', argument: 'x' }] }];
    expect((await propertyFailureOf(linearizable({ ...forgetful, examples }))).path).toBe(path);
    expect((await propertyFailureOf(linearizable({ ...forgetful, examples, path }))).plan).toEqual(
      plan,
    );
  });

  it('traces omit messages but keep the store\'s notes, unless story is "whole"', async () => {
    const start = ({ hop, note }: Environment) => ({
      get: async () => {
        for (let i = 0; i < 50; i++) await hop(`message ${i}`);
        note('makes a value up');
        return 'z';
      },
    });
    const test = { model: kv(), operations: { get: key }, start, seed: 1 };
    const short = await propertyFailureOf(linearizable(test));
    expect(short.message).toMatch(
      /message 49 arrives\n.*makes a value up\n.*\n {2}\(47 messages not/,
    );
    expect(short.story).toContain('message 25 arrives');
    const whole = await propertyFailureOf(linearizable({ ...test, story: 'whole' }));
    expect(whole.message).toContain(short.story);
  });

  it.each([
    [{ allways: () => true }, '"allways"; did you mean "always"?'],
    [{ timeout: 5 }, 'did you mean "timeoutMs"?'],
    [{ sizes: { operation: 3 } }, '"sizes.operation"; did you mean "sizes.operations"?'],
    [{ judge: { budgetMS: 3 } }, 'did you mean "judge.budgetMs"?'],
    [{ faults: { stop: { inject: () => 0, heel: () => 0 } } }, 'did you mean "faults.stop.heal"?'],
    [{ faults: { partitions: true } }, 'Did you mean "partition"?'],
  ])('the misspelled option in %j is an error with a suggestion', async (option, message) => {
    await expect(linearizable({ ...forgetful, ...(option as object) })).rejects.toThrow(message);
  });

  it('any other option without an effect gets a warning, and known options get none', async () => {
    const warn = jest.spyOn(console, 'warn').mockImplementation(() => undefined);
    const known = { ...forgetful, faults: {}, numRuns: 5, sizes: { clients: 2 } };
    await linearizable(known);
    await linearizable({ ...known, ...({ colour: 'red', keyPrefix: 'a' } as object) });
    expect(warn.mock.calls.flat()).toEqual([
      'linearizable() ignores the unknown option "colour"',
      'linearizable() ignores the option "keyPrefix" in a test with "start"',
    ]);
    warn.mockRestore();
  });

  it('an abort signal fired by a test timer stops the search', async () => {
    const timeout = new AbortController();
    setTimeout(() => timeout.abort(new Error('timed out')), 10);
    const run = linearizable({ ...forgetful, faults: {}, numRuns: 1e9, signal: timeout.signal });
    await expect(run).rejects.toThrow('timed out');
  });

  it('callbacks declared before an annotated "start" infer the type of the store', async () => {
    const run = linearizable({
      always: (store) => store.texts.size === 0 || 'there is a key',
      faults: { forget: (store) => store.crash() },
      start: ({ hop }: Environment) => new Forgetful(hop),
      model: kv(),
      operations: { put: key },
    });
    await expect(run).rejects.toThrow('there is a key');
  });
});
