/** Describes the requests and changes that prove a violation of the replay. */
import { describeKv, quoted } from '../../../../../models/etcd/etcdDescribe';
import type { OracleEvent } from '../../../../../models/oracle/naiveModel';
import type { EtcdKeyValue } from '../../../../../src/history';
import type { Failure } from '../../failure';
import { comparedFieldsOf, describeReply, type ModelOptions } from '../responses';
import type { Recorded } from './recording';
import { describePlanned, withoutPadding } from '../../../format/describe';

/** A failure, with the lines that prove it. */
export interface Violation {
  readonly failure: Failure;
  readonly lines: readonly string[];
}

export function describeKeys(keys: readonly EtcdKeyValue[], options: ModelOptions): string {
  const shown = keys.map((kv) => comparedFieldsOf(kv, options));
  return withoutPadding(shown.map((kv) => describeKv(kv, true)).join(', ')) || 'no keys';
}

/** The API gives the events of one revision no order, so two lists are equal if their texts are. */
export function describeEvents(events: readonly OracleEvent[], options: ModelOptions): string {
  const texts = events.map(({ type, kv }) =>
    type === 'put' ? `put ${describeKeys([kv], options)}` : `delete ${quoted(kv.key)}`,
  );
  return texts.sort().join(', ') || 'no event';
}

export function describeRecorded({ member, request, reply }: Recorded): string {
  const revision = reply.type === 'served' ? `, at revision ${reply.revision}` : '';
  return `${member}${revision}: ${describePlanned(request)} -> ${describeReply(reply)}`;
}
