/** Lists the keys on which members differ, since a hash only shows that they do. */
import { crc32 } from 'node:zlib';
import { counted } from '../../../../src/base/helpers/words';
import { toBuffer } from '../../../../src/etcd/client';
import type { EtcdKeyValue } from '../../../../src/history';

/** Maps each key to a printable form of its value and revision. */
export type StoredKeys = ReadonlyMap<string, string>;

const VALUE_LENGTH_MAX = 40;
const LINES_MAX = 16;

export function describeStoredKeys(
  kvs: readonly EtcdKeyValue[],
  nameOf: (key: string) => string = (key) => key,
): StoredKeys {
  return new Map(
    kvs.map(({ key, value: text, mod }) => {
      const value = toBuffer(text);
      const isShort = text.length <= VALUE_LENGTH_MAX;
      const sum = isShort ? '' : `... of ${value.length} bytes, sum ${crc32(value).toString(16)}`;
      const valueText = `${JSON.stringify(text.slice(0, VALUE_LENGTH_MAX))}${sum}`;
      return [nameOf(key), `${valueText} (revision ${mod})`];
    }),
  );
}

export interface MemberKeys {
  readonly member: string;
  readonly keys: StoredKeys;
}

/** Returns one line per differing key: `"k1": m1 and m3 have "7" (revision 12), m2 has nothing`. */
export function differingKeys(members: readonly MemberKeys[]): readonly string[] {
  const names = new Set(members.flatMap(({ keys }) => [...keys.keys()]));
  const lines = [...names].sort().flatMap((name) => {
    const membersByValue = Map.groupBy(members, ({ keys }) => keys.get(name) ?? 'nothing');
    if (membersByValue.size < 2) return [];
    const parts = [...membersByValue].map(([value, holders]) => {
      const subject = holders.map(({ member }) => member).join(' and ');
      return `${subject} ${holders.length === 1 ? 'has' : 'have'} ${value}`;
    });
    return [`${JSON.stringify(name)}: ${parts.join(', ')}`];
  });
  const omittedCount = lines.length - LINES_MAX;
  return omittedCount > 0
    ? [...lines.slice(0, LINES_MAX), `and ${counted(omittedCount, 'more key')}`]
    : lines;
}
