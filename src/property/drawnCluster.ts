/** Draws the cluster of a plan: its size, the order of its messages and the store's settings. */

import fc, { type Arbitrary, type Random } from 'fast-check';

import { counted } from '../base/helpers/words';
import { isArbitrary, requireArbitraries, type Drawable, type ValueArbitrary } from './arbitrary';
import type { Links, PlannedCluster } from './plan';
import { TestMistake } from './testMistake';

export const linkOrders: readonly Links[] = ['ordered', 'unordered'];

type DrawnFields = Readonly<Record<string, fc.Value<unknown>>>;

/** Works like `fc.record`, but also with the arbitraries of another version of fast-check. */
class FieldsArbitrary<T> extends fc.Arbitrary<T> {
  constructor(private readonly fields: Readonly<Record<string, Arbitrary<unknown>>>) {
    super();
  }

  generate(random: Random, biasFactor: number | undefined): fc.Value<T> {
    const drawn: Record<string, fc.Value<unknown>> = {};
    for (const [name, field] of Object.entries(this.fields))
      drawn[name] = field.generate(random, biasFactor);
    return this.recordOf(drawn);
  }

  canShrinkWithoutContext(_: unknown): _ is T {
    return false;
  }

  shrink(_: T, context: unknown): fc.Stream<fc.Value<T>> {
    return fc.stream(this.shrinks(context as DrawnFields));
  }

  private *shrinks(drawn: DrawnFields): Generator<fc.Value<T>> {
    for (const [name, { value, context }] of Object.entries(drawn)) {
      for (const smaller of this.fields[name]!.shrink(value, context))
        yield this.recordOf({ ...drawn, [name]: smaller });
    }
  }

  private recordOf(drawn: DrawnFields): fc.Value<T> {
    const values = Object.entries(drawn).map(([name, { value }]) => [name, value]);
    return new fc.Value(Object.fromEntries(values) as T, drawn);
  }
}

/** Returns an arbitrary for those fields that are arbitraries, or undefined if all are fixed. */
export function drawnFieldsOf<T>(fields: object): Arbitrary<T> | undefined {
  const drawn = Object.entries(fields).filter(([, field]) => isArbitrary(field));
  return drawn.length === 0 ? undefined : new FieldsArbitrary<T>(Object.fromEntries(drawn));
}

interface ClusterChoices {
  readonly count?: Drawable<number> | undefined;
  readonly links?: Drawable<Links> | undefined;
  readonly settings?: ValueArbitrary<object> | undefined;
}

/** Returns undefined for a test that draws nothing, so that its seeds keep their plans. */
export function clustersOf(choices: ClusterChoices): Arbitrary<PlannedCluster> | undefined {
  const { count, links, settings } = choices;
  if (settings !== undefined) requireArbitraries({ settings });
  if (Array.isArray(count) || Array.isArray(links))
    throw new TestMistake('to draw "count" or "links" from a list, use fc.constantFrom(...list)');
  if (typeof links === 'string') requireValidCluster({ links });
  return drawnFieldsOf({ count, links, settings });
}

/** Returns the value at which shrinking ends. */
export function simplestOf<T>(arbitrary: Arbitrary<T>): T {
  const neverPasses = fc.property<[T]>(arbitrary, () => false);
  return fc.check(neverPasses, { seed: 0, examples: [], endOnFailure: false }).counterexample![0];
}

export function requireValidCluster({ count = 1, links, settings = {} }: PlannedCluster): void {
  const reject = (name: string, expected: string, value: unknown): never => {
    throw new TestMistake(`"${name}" must be ${expected}, got ${fc.stringify(value)}`);
  };
  if (!Number.isInteger(count) || count < 1) reject('count', 'a positive integer', count);
  if (links !== undefined && !linkOrders.includes(links))
    reject('links', linkOrders.join(' or '), links);
  if (typeof settings !== 'object' || settings === null || Array.isArray(settings))
    reject('settings', 'an object, as from fc.record()', settings);
}

export function clusterText({ count, links, settings = {} }: PlannedCluster): string {
  return [
    ...(count === undefined ? [] : [counted(count, 'node')]),
    ...(links === undefined ? [] : [`${links} links`]),
    ...Object.entries(settings).map(([name, value]) => `${name}=${fc.stringify(value)}`),
  ].join(', ');
}

/** Draws one of the values, and shrinks towards the earlier ones. */
export function oneOf<T>(values: readonly T[]): ValueArbitrary<T> {
  return fc.nat(values.length - 1).map((index) => values[index]!);
}
