/** Tests that the equality, key, text and JSON of history values agree with each other. */

import fc from 'fast-check';
import { jsonOf, parseJson } from './exactJson';
import { sameValue, formatValue, valueKey, valueText } from './values';

const leaves = fc.oneof(
  fc.constantFrom<unknown>(0, -0, 1, 1n, '1', 'a', '', null, true, false, '\u0000=1', '\u0000='),
  fc.constantFrom<unknown>(2 ** 53, 2n ** 53n, 2n ** 53n + 1n, -(2n ** 63n), 1e20, 1e300, 0.5),
  fc.constantFrom<unknown>(NaN, Infinity, -Infinity, 'NaN', 'Infinity', '#1.0', '{}', '[1]'),
  fc.constantFrom<unknown>({ '#edn': '1.0' }, { '#edn': '\\a' }, { '#edn': '":a"' }, ':a'),
  fc.string(),
  fc.bigInt(),
  fc.double(),
);
const values = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    leaves,
    fc.array(tie('value'), { maxLength: 3 }),
    fc.dictionary(fc.constantFrom('a', 'b', '__proto__', 'c d'), tie('value'), { maxKeys: 3 }),
    fc.array(tie('value'), { maxLength: 3 }).map((items) => new Set(items)),
    fc.array(fc.tuple(tie('value'), tie('value')), { maxLength: 2 }).map((all) => new Map(all)),
  ),
})).value;

/** Returns an equal value that was built in reverse order. */
function reversed(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(reversed);
  if (value instanceof Set) return new Set([...value].reverse().map(reversed));
  if (value instanceof Map) {
    return new Map([...value].reverse().map(([key, item]) => [reversed(key), reversed(item)]));
  }
  return Object.fromEntries(
    Object.entries(value)
      .reverse()
      .map(([name, member]) => [name, reversed(member)]),
  );
}

describe('values in a history', () => {
  it('are compared consistently by sameValue, valueKey and valueText', () => {
    fc.assert(
      fc.property(values, values, (a, b) => {
        const isSame = sameValue(a, b);
        expect(sameValue(b, a)).toBe(isSame);
        expect(valueText(a) === valueText(b)).toBe(isSame);
        expect(valueKey(a) === valueKey(b)).toBe(isSame);
      }),
      { numRuns: 2000 },
    );
  });

  it('are equal regardless of insertion order', () => {
    fc.assert(
      fc.property(values, (value) => {
        const other = reversed(value);
        expect(sameValue(value, other)).toBe(true);
        expect(valueText(other)).toBe(valueText(value));
        expect(valueKey(other)).toBe(valueKey(value));
      }),
      { numRuns: 2000 },
    );
  });

  it.each([
    [9007199254740992n, 9007199254740993n],
    [2 ** 53, 2n ** 53n + 1n],
    ['[1,2]', [1, 2]],
    ['1', 1],
    [{ a: 1 }, { a: 1, b: 1 }],
    [{ a: 1 }, { b: 1 }],
    [
      [1, 2],
      [2, 1],
    ],
    [{ '#edn': '1.0' }, 1],
    [{ '#edn': '":a"' }, ':a'],
    [{ '#edn': 'null' }, null],
    [undefined, null],
    [null, 0],
    [{}, []],
    [new Set([1]), [1]],
  ])('are distinguished by sameValue: %p, %p', (a, b) => {
    expect(sameValue(a, b)).toBe(false);
    expect(sameValue([a ?? 'none'], [b])).toBe(false);
  });

  it.each([
    [
      { a: 1, b: [{ c: 1, d: 2 }] },
      { b: [{ d: 2, c: 1 }], a: 1 },
    ],
    [{ a: 1, b: undefined }, { a: 1 }],
    [5n, 5],
    [2 ** 60, 2n ** 60n],
    [0, -0],
    [NaN, NaN],
    [new Date(0), new Date(0).toISOString()],
  ])('are equal for sameValue despite different representations: %p, %p', (a, b) => {
    expect(sameValue(a, b)).toBe(true);
    expect(valueKey(a) === valueKey(b)).toBe(true);
  });

  it('are displayed as JSON, with large integers in full', () => {
    const cases = [2n ** 63n, { a: 1, b: 2n ** 63n }, { '#edn': '\\a' }, 'a', null, valueKey([1])];
    expect(cases.map(formatValue)).toEqual([
      '9223372036854775808',
      '{"a":1,"b":9223372036854775808}',
      '\\a',
      '"a"',
      'null',
      '[1]',
    ]);
  });
});

describe('the JSON codec with exact integers', () => {
  it('round-trips any value without maps or sets', () => {
    const plain = values.filter((value) => !/#(?:map|#)?\{/.test(valueText(value)));
    fc.assert(
      fc.property(plain, (value) => {
        const text = jsonOf(value);
        expect(text).not.toContain('\n');
        expect(valueText(parseJson(text))).toBe(valueText(value));
      }),
      { numRuns: 1500 },
    );
  });

  it('parses like JSON.parse, but without rounding large integers', () => {
    fc.assert(
      fc.property(
        fc.json().filter((json) => !/\d{16}/.test(json)),
        fc.nat(2),
        (text, indent) => {
          const pretty = JSON.stringify([JSON.parse(text), 2 ** 60], null, indent);
          const [value, long] = parseJson(pretty) as [unknown, unknown];
          expect(value).toEqual(JSON.parse(text));
          expect(long).toBe(1152921504606847000n);
        },
      ),
      { numRuns: 1000 },
    );
  });

  it('leaves long runs of digits in strings, names and fractions alone', () => {
    const long = '12345678901234567890';
    const text = `{"\\" ${long}":["${long}",0.${long},1e30,${long}]}`;
    expect(parseJson(text)).toEqual({
      [`" ${long}`]: [long, Number(`0.${long}`), 1e30, BigInt(long)],
    });
  });

  it('keeps large integers exact when they are written with a decimal point', () => {
    const text = '[9007199254740993.0,-9007199254740993.00,1.0,9007199254740993.5]';
    expect(parseJson(text)).toEqual([9007199254740993n, -9007199254740993n, 1, 2 ** 53 + 2]);
  });

  it.each([
    '[1234567890123456789',
    '[1234567890123456789,]',
    '{"a" 1234567890123456789}',
    '{a:1234567890123456789}',
    '"1234567890123456789',
    '1234567890123456789 1',
    '01234567890123456789',
    '["\u0001",1234567890123456789]',
    '[1234567890123456789.]',
    '[tru,1234567890123456789]',
  ])('rejects invalid JSON: %s', (text) => {
    expect(() => parseJson(text)).toThrow(SyntaxError);
    expect(() => JSON.parse(text) as unknown).toThrow(SyntaxError);
  });
});
