/** Distortions that make a response wrong but keep its type, so any gRPC server could send it. */
import fc from 'fast-check';
import { fromInt64 } from '../../../src/etcd/client';
import type { EtcdKeyValue, EtcdOutput } from '../../../src/history';

export interface Distortion {
  /** Index of the response to distort, modulo the number of responses. */
  readonly at: number;
  /** Whether every later response is distorted too. */
  readonly isPersistent: boolean;
  readonly kind: 'swap' | 'header' | 'field' | 'results';
  /** Selects the response to swap in (for `swap`), or else the field to change. */
  readonly place: number;
  /** Selects how a list is distorted: emptied, reversed, doubled or shortened. */
  readonly choice: number;
  readonly number: bigint;
  readonly text: string;
  readonly results: readonly EtcdOutput[];
}

const limits = [2n ** 31n, 2n ** 32n, 10n ** 9n, 2n ** 53n, 2n ** 63n - 1n, -(2n ** 63n)];
const numbers = fc.oneof(fc.bigInt(-2n, 40n), fc.constantFrom(0n, -1n, ...limits, -(10n ** 9n)));
const keys = ['k0', 'k1', 'a', 'b', 'leased0', 'lock0', 'compact_rev_key', '/registry/pods/a'];
const unusualStrings = ['', '\0', '\udcff', '__proto__', '0.1', 'null', '[1]', 'w0.1+99999999999'];
const strings = fc.constantFrom(...keys, ...unusualStrings);

const small = fc.integer({ min: -1, max: 30 });
const kvs: fc.Arbitrary<EtcdKeyValue[]> = fc.array(
  fc.record({ key: strings, value: strings, mod: small, create: small, version: small }),
  { maxLength: 3 },
);

const { results } = fc.letrec<{ results: EtcdOutput[]; result: EtcdOutput }>((tie) => ({
  results: fc.array(tie('result'), { maxLength: 4, depthIdentifier: 'results' }),
  result: fc.oneof(
    { maxDepth: 3, depthIdentifier: 'results' },
    fc.constantFrom<EtcdOutput>({}, { isEmpty: true }, { deleted: 0 }, { deleted: 1 }),
    fc.record({ kvs, count: small, more: fc.boolean() }),
    kvs.map(([prevKv]) => ({ ...(prevKv && { prevKv }) })),
    fc.record({ deleted: small, prevKvs: kvs }),
    fc.record({ succeeded: fc.boolean(), results: tie('results') }),
  ),
}));

export const distortions: fc.Arbitrary<readonly Distortion[]> = fc.array(
  fc.record({
    at: fc.nat(200),
    isPersistent: fc.nat(7).map((n) => n === 7),
    kind: fc.constantFrom('swap', 'header', 'field', 'field', 'results'),
    place: fc.nat(200),
    choice: fc.nat(3),
    number: numbers,
    text: strings,
    results,
  }),
  { maxLength: 4 },
);

/** Returns the distortions that apply to response `index` of `count`. */
export function distortionsFor(
  candidates: readonly Distortion[],
  index: number,
  count: number,
): readonly Distortion[] {
  return candidates.filter(({ at, isPersistent }) =>
    isPersistent ? index >= at % count : index === at % count,
  );
}

/** Fields that the history recorder sets itself, so a faulty store cannot corrupt them. */
const recorderFields = new Set(['time', 'type', 'isEmpty']);

/** Returns a copy of `value` with one number, string, flag or list changed. */
export function distortField<Value>(value: Value, distortion: Distortion): Value {
  let fieldCount = 0;
  let chosenField = -1;
  const visit = (node: unknown, name: string): unknown => {
    if (recorderFields.has(name) || node === undefined || node === null) return node;
    if (typeof node === 'object' && !Array.isArray(node)) {
      return Object.fromEntries(
        Object.entries(node).map(([key, field]) => [key, visit(field, key)]),
      );
    }
    if (fieldCount++ !== chosenField)
      return Array.isArray(node) ? node.map((item) => visit(item, '')) : node;
    if (Array.isArray(node)) return distortList(node, distortion.choice);
    if (typeof node === 'number') return fromInt64(distortion.number);
    if (typeof node === 'boolean') return !node;
    return name === 'lease' ? String(distortion.number) : distortion.text;
  };
  visit(value, '');
  chosenField = distortion.place % Math.max(1, fieldCount);
  fieldCount = 0;
  return visit(value, '') as Value;
}

function distortList(list: readonly unknown[], choice: number): readonly unknown[] {
  return [[], list.toReversed(), [...list, ...list], list.slice(1)][choice]!;
}
