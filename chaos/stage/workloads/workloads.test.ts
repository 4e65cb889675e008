import fc from 'fast-check';

import type { OperationRequest } from '../../../src/etcd/client';
import type { RecordedCompletion, TxnInput, TxnOperation } from '../../../src/history';
import { modelNamed } from '../../../models';
import { profiles } from './profile';
import { Random } from '../../time/random';
import { workloads, type Workload } from '.';

const CLIENT_COUNT = 4;
const OPS_PER_CLIENT = 60;

/** Grants leases and locks, so that follow-up requests are generated; fails everything else. */
function completionOf({ f }: OperationRequest): RecordedCompletion {
  const granted = /^(?:leaseGrant|acquire|guarded)$/.test(f);
  if (granted) return { type: 'ok', value: { lease: '7', fence: 2, ttlSeconds: 2 } };
  return { type: 'fail', error: 'not asked' };
}

/** Returns the requests that all clients generate for this seed. */
function requestsOf(workload: Workload, seed: string): readonly OperationRequest[] {
  const requests: OperationRequest[] = [];
  for (let client = 0; client < CLIENT_COUNT; client += 1) {
    const random = new Random(seed).stream(`client ${client}`);
    const generator = workload.generator({ random, client, clientCount: CLIENT_COUNT });
    for (let i = 0; i < OPS_PER_CLIENT; i += 1) {
      const request = generator.next();
      requests.push(request);
      generator.observe(request, completionOf(request));
    }
  }
  return requests;
}

function txnWrites({ success, failure }: TxnInput): readonly (readonly TxnOperation[])[] {
  return [success, failure].map((branch) => branch.filter(({ f }) => f !== 'range'));
}

/** Returns every value that a request would write. */
function writtenValues({ f, value }: OperationRequest): readonly unknown[] {
  if (f === 'write') return [value];
  if (f === 'cas') return [(value as readonly unknown[])[1]];
  if (f === 'append') return [value];
  if (f === 'guarded') return [(value as { value: string }).value];
  if (f === 'put') return [typeof value === 'object' ? (value as { value: string }).value : value];
  if (f !== 'txn') return [];
  return txnWrites(value as TxnInput).flatMap((branch) =>
    branch.flatMap((operation) => (operation.f === 'put' ? [operation.value.value] : [])),
  );
}

it('every registered workload belongs to exactly one profile (etcd or Kubernetes)', () => {
  const listed = Object.values(profiles).flatMap((profile): readonly string[] => profile.workloads);
  expect([...listed].sort()).toEqual(Object.keys(workloads).sort());
});

describe.each(Object.entries(workloads))('the %s workload', (name, makeWorkload) => {
  const workload = makeWorkload();

  it('has its registered name and refers only to existing models', () => {
    expect(workload.name).toBe(name);
    const models = [workload.model, workload.revisionModel].filter((model) => model !== undefined);
    expect(models.length > 0 || (workload.rules ?? workload.demands) !== undefined).toBe(true);
    for (const model of models) expect(modelNamed(model)?.name).toBe(model);
  });

  it('writes each value once in a run', () => {
    fc.assert(
      fc.property(fc.string(), (seed) => {
        const values = requestsOf(workload, seed).flatMap(writtenValues);
        expect(new Set(values).size).toBe(values.length);
      }),
      { numRuns: 30 },
    );
  });

  it('generates the same requests for the same seed, and others for another seed', () => {
    expect(requestsOf(workload, 'a')).toEqual(requestsOf(workload, 'a'));
    expect(requestsOf(workload, 'a')).not.toEqual(requestsOf(workload, 'b'));
  });

  it('generates both reads and writes', () => {
    const requests = requestsOf(workload, 'a');
    expect(requests.some(({ f }) => ['read', 'get', 'range'].includes(f))).toBe(true);
    expect(requests.flatMap(writtenValues).length).toBeGreaterThan(CLIENT_COUNT);
  });

  it('covers every key in its final reads', () => {
    const reads = workload.finalReads();
    const covered = workload.keys.filter((key) =>
      reads.some((read) => {
        const { end } = (read.value ?? {}) as { end?: string };
        return end === undefined ? read.key === key : read.key! <= key && key < end;
      }),
    );
    expect(covered).toEqual(workload.keys);
  });
});

describe('the transactions of the txn workload', () => {
  it('never write a key twice, which etcd would reject', () => {
    fc.assert(
      fc.property(fc.string(), (seed) => {
        for (const { f, value } of requestsOf(workloads['txn']!(), seed)) {
          if (f !== 'txn') continue;
          for (const writes of txnWrites(value as TxnInput)) {
            expect(new Set(writes.map(({ key }) => key)).size).toBe(writes.length);
          }
        }
      }),
      { numRuns: 30 },
    );
  });
});

it('the readsPastApart option keeps reads of past revisions out of write transactions', () => {
  const countMixed = (readsPastApart: boolean): number =>
    requestsOf(workloads['compaction']!({ isolatesPastReads: readsPastApart }), 'a').filter(
      ({ f, value }) => {
        if (f !== 'txn') return false;
        const { success, failure } = value as TxnInput;
        const all = [...success, ...failure];
        const isHistorical = all.some((op) => op.f === 'range' && (op.value.revision ?? 0) > 0);
        return isHistorical && all.some((op) => op.f !== 'range');
      },
    ).length;
  expect(countMixed(false)).toBeGreaterThan(0);
  expect(countMixed(true)).toBe(0);
});

describe('a compare-and-set of the register workload', () => {
  it('expects the value that its client last saw for the key', () => {
    const random = new Random('s');
    const generator = workloads['register']!().generator({ random, client: 0, clientCount: 1 });
    const lastValues = new Map<string, unknown>();
    for (let i = 0; i < 200; i += 1) {
      const request = generator.next();
      const { f, key, value } = request;
      if (f === 'cas') {
        expect((value as readonly unknown[])[0]).toBe(lastValues.get(key!) ?? null);
        generator.observe(request, { type: 'fail' });
      } else {
        const now = f === 'read' ? 1_000_000 + i : value;
        lastValues.set(key!, now);
        generator.observe(request, { type: 'ok', value: now });
      }
    }
  });
});

it.each([1, 2, 3, 4])('2 writers and 2 compactors share %i clients', (count) => {
  const now = jest.spyOn(performance, 'now').mockReturnValue(0);
  const generators = Array.from({ length: count }, (_, client) =>
    workloads['kubernetes']!().generator({ random: new Random('s'), client, clientCount: count }),
  );
  // Advance the clock until each compactor's first compaction is due.
  now.mockReturnValue(60_000);
  const values = generators
    .flatMap((generator) => Array.from({ length: 400 }, () => generator.next()))
    .flatMap(writtenValues) as string[];
  now.mockRestore();
  const writers = new Set(values.flatMap((value) => /^w\d+/.exec(value) ?? []));
  expect([writers.size, values.filter((value) => value === '0').length]).toEqual([2, 2]);
});
