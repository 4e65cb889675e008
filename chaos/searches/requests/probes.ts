/** Follow-up requests that classify a wrong response, such as a lost write versus a stale read. */
import { randomUUID } from 'node:crypto';
import { keySpanOf, type NaiveModel } from '../../../models/oracle/naiveModel';
import { covers, op, type EtcdKeyValue, type RequestOf } from '../../../src/history';
import { pause } from '../../wait';
import type { ResponseDiff } from './difference';
import { hasRestart } from '../../plans/draw/sequences';
import type { Trial } from './trial';

const POLL_MS = 50;
/** How long a member may take to catch up, when reproducing a failure and while shrinking it. */
const catchUpMs = { final: 3_000, shrinking: 200 };

/** What each key should have: no value if deleted, and `mod` if an older value may be equal. */
type MissedWrites = ReadonlyMap<string, { value: string | undefined; mod?: number }>;

/** Returns the keys that a read shows with an old value; none if it shows a value never written. */
export function outdatedKeys(
  model: NaiveModel,
  request: RequestOf<'range'>,
  read: readonly EtcdKeyValue[],
): MissedWrites {
  const expected = model.current.filter(({ key }) => covers(keySpanOf(request), key));
  const differing = [...new Set([...expected, ...read].map(({ key }) => key))].filter(
    (key) => valueIn(read, key) !== valueIn(expected, key),
  );
  const isOld = (key: string): boolean =>
    model.states.some((state) => valueIn(state, key) === valueIn(read, key));
  return new Map(
    differing.every(isOld) ? differing.map((key) => [key, { value: valueIn(expected, key) }]) : [],
  );
}

function valueIn(state: readonly EtcdKeyValue[], key: string): string | undefined {
  return state.find((kv) => kv.key === key)?.value;
}

/**
 * Finds out what became of the writes that a read missed at the member `reader`. They are lost only
 * if every member lacks them after a restart and a later write. Returns nothing if reads of single
 * keys show them, so that only this read is wrong.
 */
export async function classifyMissed(
  trial: Trial,
  reader: number,
  missingRead: RequestOf<'range'>,
  values: MissedWrites,
): Promise<ResponseDiff['shows']> {
  if (values.size === 0) return undefined;
  // Write a fresh key as a barrier: a member that has it has applied all earlier writes.
  const barrierKey = `barrier-${randomUUID()}`;
  const barrier = await trial.send(op.put(barrierKey, '1'), reader);
  const shows = (kvs: readonly EtcdKeyValue[], key: string): boolean => {
    const { value, mod = 0 } = values.get(key)!;
    return valueIn(kvs, key) === value && !kvs.some((kv) => kv.key === key && kv.mod < mod);
  };
  const stateAt = async (member: number): Promise<'has' | 'misread' | 'lacks' | 'behind'> => {
    const kvsOf = async (read: RequestOf<'range'>) => {
      const outcome = await trial.send(read, member);
      return outcome.type === 'ok' ? outcome.value.kvs : undefined;
    };
    const isCaughtUp = barrier.type === 'ok' && (await kvsOf(op.range(barrierKey)))?.length === 1;
    for (const key of values.keys()) {
      const kvs = await kvsOf(op.range(key));
      if (kvs === undefined) return 'behind';
      if (!shows(kvs, key)) return isCaughtUp ? 'lacks' : 'behind';
    }
    const reread = await kvsOf(missingRead);
    if (reread === undefined) return 'behind';
    return [...values.keys()].every((key) => shows(reread, key)) ? 'has' : 'misread';
  };
  const endMs = performance.now() + (trial.isConfirmation ? catchUpMs.final : catchUpMs.shrinking);
  for (;;) {
    const states = await Promise.all(trial.store.members.map((_, member) => stateAt(member)));
    const memberState = states[reader];
    if (memberState === 'has') return 'stale';
    if (performance.now() >= endMs) {
      if (memberState === 'misread') return undefined;
      if (states.includes('has')) return memberState === 'lacks' ? 'diverged' : 'stale';
      const isGone = states.every((state) => state === 'lacks');
      return isGone && hasRestart(trial.sent) ? 'lost' : 'missing';
    }
    await pause(POLL_MS);
  }
}

/** Whether the store acknowledges a compaction and still serves a compacted revision. */
export async function ignoresCompaction({ store, sandbox }: Trial): Promise<boolean> {
  const { namespace, ...options } = sandbox.optionsFor(0);
  const key = namespace.toStore.key!('compacted');
  const first = await store.client.send(op.put(key, 'old'), options);
  const second = await store.client.send(op.put(key, 'new'), options);
  if (first.type !== 'ok' || second.type !== 'ok') return false;
  const compact = { f: 'compact', value: { revision: second.revision, physical: true } } as const;
  if ((await store.client.send(compact, options)).type !== 'ok') return false;
  const read = await store.client.send(op.range(key, { revision: first.revision }), options);
  return read.type === 'ok' && valueIn(read.value.kvs, key) === 'old';
}
