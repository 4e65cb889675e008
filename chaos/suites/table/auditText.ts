/** Describes responses and events, for the note of a row and for the report of its plan. */
import { describeOutput } from '../../../models/etcd/etcdDescribe';
import type { OracleEvent } from '../../../models/oracle/naiveModel';
import { shortened } from '../../../src/base/helpers/words';
import { kvsOf, type EtcdKeyValue, type EtcdOutput } from '../../../src/history';
import { withoutStems } from './values';

const TEXT_LENGTH_MAX = 120;
const VALUE_LENGTH_MAX = 20;

/** Leaves out revisions and leases, which would change with each table. */
export function summaryOf(output: EtcdOutput, prefix: string): string {
  const pairs = kvsOf(output).map(
    ({ key, value }) => `${key.replace(prefix, '')}=${withoutStems(value)}`,
  );
  const scalars = Object.entries(output).filter(([, value]) => typeof value !== 'object');
  const keys = 'kvs' in output ? [shortened(JSON.stringify(pairs), TEXT_LENGTH_MAX)] : [];
  return [...keys, ...scalars.map((entry) => entry.join(' ')).sort()].join(', ');
}

interface Compared {
  readonly actual: EtcdOutput;
  readonly due: EtcdOutput;
  readonly revision: number;
  readonly fields: readonly string[];
}

export function describeOutputs({ actual, due, revision, fields }: Compared): {
  readonly actual: string;
  readonly expected: string;
} {
  if (fields.every((field) => field === 'revision'))
    return { actual: `revision ${revision}`, expected: 'a later revision' };
  return { actual: describeOutput(actual, true), expected: describeOutput(due, true) };
}

export function describeEvents(events: readonly OracleEvent[], prefix: string): string {
  const pairOf = ({ value, create, mod, version }: EtcdKeyValue): string =>
    `${JSON.stringify(shortened(value, VALUE_LENGTH_MAX))} ` +
    `(created ${create}, changed ${mod}, version ${version})`;
  const texts = events.map(({ type, kv, prevKv }) => {
    const change = type === 'put' ? `= ${pairOf(kv)}` : `at ${kv.mod}`;
    const previous = prevKv ? `, previously ${pairOf(prevKv)}` : '';
    return `${type} ${JSON.stringify(kv.key.replace(prefix, ''))} ${change}${previous}`;
  });
  return texts.join('; ') || 'no event';
}
