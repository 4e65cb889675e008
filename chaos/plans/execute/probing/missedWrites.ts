/** Further reads after a wrong response, which show whether writes are missing or only late. */
import { findingKinds, type FindingKind } from '../../../../models';
import { ROOT_ROLE } from '../../../../models/etcd/permissions';
import { canonicalJson } from '../../../../models/oracle/canonicalJson';
import { keySpanOf, type NaiveModel } from '../../../../models/oracle/naiveModel';
import {
  covers,
  leavesOf,
  op,
  type EtcdKeyValue,
  type RangeOutput,
  type RequestOf,
} from '../../../../src/history';
import { correctOutput } from '../../../stage/script/correct';
import { Undecided } from '../../../stage';
import { outcomesOf } from '../checking/expected';
import type { Request } from '../../format/plan';
import { isEtcdRequest } from '../../format/requestShapes';
import { CaseFailure, type Failure } from '../failure';
import type { Members } from '../members';
import type { Model } from '../checking/model';
import { describeReply, objectOf } from '../checking/responses';
import type { Execution } from '../execution';
import { comeback } from '../../format/kinds';

/** How long a member may take to catch up. */
export const CATCH_UP_MS = 2_000;

/** Ends the case if a fault has taken the store back to one of its earlier states. */
export async function assertNoWriteMissing(
  execution: Execution,
  members: Members,
  model: Model,
  allKeys: Request,
): Promise<void> {
  const [member] = members.serving;
  if (member === undefined || members.recovered.size === 0) return;
  const sinceMs = performance.now();
  const reply = await execution.sendPlanned(member, allKeys);
  if (reply.type !== 'served') return;
  const textOf = (kvs: RangeOutput['kvs']): string => canonicalJson(kvs.map(objectOf));
  const actual = textOf((reply.value as RangeOutput).kvs);
  // Other clients raise the revision, so the keys must show a loss. A deletion can look like one.
  const areKeysEnough = model.hasGaps && !model.unexplainedWrites.some(mayDelete);
  const isBehind = model.states.every(({ kv }) => {
    const states = [...new Set(kv.states)].map(textOf);
    const hasNoNewerWrite = reply.revision < kv.revision || areKeysEnough;
    return hasNoNewerWrite && actual !== textOf(kv.current) && states.includes(actual);
  });
  if (!isBehind) return;
  const problemOf = async (): Promise<string | undefined> => {
    const again = await execution.sendPlanned(member, allKeys);
    const keys = again.type === 'served' && textOf((again.value as RangeOutput).kvs);
    return model.states.some(({ kv }) => keys === textOf(kv.current)) ? undefined : 'missing';
  };
  const untilMs = performance.now();
  // A member that catches up was only stale.
  if (!(await execution.problemAfterWait(problemOf, CATCH_UP_MS))) return;
  const { limits } = model.options;
  const { toStore } = execution.sender.namespace;
  const failure = {
    kind: kindOfLoss(model.states[0]!.kv.current, (reply.value as RangeOutput).kvs),
    symptom: 'missing-writes',
    expected: `the keys at revision ${model.states[0]!.kv.revision}`,
    actual: `${execution.names[member]} at revision ${reply.revision}: ${describeReply(reply)}`,
  } as const;
  const { value } = outcomesOf(model.states[0]!, { request: allKeys, user: ROOT_ROLE }, limits)[0]!;
  throw new CaseFailure(failure, sinceMs, value && correctOutput(value, toStore), untilMs);
}

function kindOfLoss(due: readonly EtcdKeyValue[], read: readonly EtcdKeyValue[]): FindingKind {
  const lacksNothing = due.every(({ key, value }) => valueIn(read, key) === value);
  const isComeback = lacksNothing && read.length > due.length;
  return isComeback ? { ...findingKinds.missing, ...comeback } : findingKinds.missing;
}

function mayDelete(request: Request): boolean {
  if (!isEtcdRequest(request)) return false;
  return leavesOf(request).some(({ f }) => f === 'delete' || f === 'leaseRevoke');
}

/**
 * For a plain read that showed old values: the read was stale if it is right later, and writes are
 * missing if reads of single keys lack them too. Otherwise only this kind of read is wrong.
 */
export async function kindOfMissedWrites(
  execution: Execution,
  model: Model,
  { sent, reply, member }: Failure,
): Promise<FindingKind | undefined> {
  if (sent?.f !== 'range' || reply?.type !== 'served' || !model.isSettled) return undefined;
  if (model.states.length > 1 || model.unexplainedWrites.length > 0) return undefined;
  if (Object.keys(sent.value).some((name) => name !== 'end')) return undefined;
  const { kv } = model.states[0]!;
  const outdated = outdatedKeys(kv, sent, (reply.value as RangeOutput).kvs);
  if (outdated.length === 0) return undefined;
  const showsAll = async (readOf: (key: string) => Request): Promise<boolean> => {
    for (const key of outdated) {
      const again = await execution.sendPlanned(member!.index, readOf(key));
      if (again.type !== 'served') throw new Undecided(again.error);
      if (valueIn((again.value as RangeOutput).kvs, key) !== valueIn(kv.current, key)) return false;
    }
    return true;
  };
  const problemOf = async () => ((await showsAll(op.range)) ? undefined : 'missing');
  if (await execution.problemAfterWait(problemOf, CATCH_UP_MS)) {
    const due = kv.current.filter(({ key }) => outdated.includes(key));
    return kindOfLoss(due, (reply.value as RangeOutput).kvs);
  }
  return (await showsAll(() => sent)) ? findingKinds.stale : undefined;
}

/** Returns the keys that a read shows with an old value; none if it shows a value never written. */
export function outdatedKeys(
  model: NaiveModel,
  request: RequestOf<'range'>,
  read: readonly EtcdKeyValue[],
): readonly string[] {
  const isAskedFor = ({ key }: EtcdKeyValue): boolean => covers(keySpanOf(request), key);
  // A key outside the range was never a right answer, however old the state of the member is.
  if (!read.every(isAskedFor)) return [];
  const expected = model.current.filter(isAskedFor);
  const differing = [...new Set([...expected, ...read].map(({ key }) => key))].filter(
    (key) => valueIn(read, key) !== valueIn(expected, key),
  );
  const isOld = (key: string): boolean =>
    model.states.some((state) => valueIn(state, key) === valueIn(read, key));
  return differing.every(isOld) ? differing : [];
}

function valueIn(state: readonly EtcdKeyValue[], key: string): string | undefined {
  return state.find((kv) => kv.key === key)?.value;
}
