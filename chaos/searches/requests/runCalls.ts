/**
 * Sends arbitrary RPCs. If the sequence restarts the store, all data must survive. Responses are
 * not compared with a model. The state just before the kill is compared with the state after the
 * restart, except for keys with a lease, which may expire in between.
 */
import { quoted } from '../../../models/etcd/etcdDescribe';
import { rangeOfAllKeys } from '../../../models/oracle/requests';
import { toBuffer } from '../../../src/client';
import type { EtcdKeyValue } from '../../../src/history';
import { disarm } from '../../plans/run/sender';
import type { ResponseDiff } from './difference';
import { classifyMissed } from './probes';
import type { Sequence } from '../../plans/draw/sequences';
import { NoResponse } from './store';
import type { Trial } from './trial';
import { rpcs } from '../../plans/calls/rpcs';
import { abbreviateHuge } from '../../plans/calls/text';

const TIMEOUT_MS = 3_000;
/** A sequence is abandoned after this many timeouts, since the rest would take minutes. */
const TIMEOUTS_MAX = 3;

export async function runCalls(trial: Trial, steps: Sequence): Promise<ResponseDiff | undefined> {
  trial.sandbox.dropPrefix();
  let timeouts = 0;
  for (const step of steps) {
    if (step.f === 'restart') {
      // A call that timed out may still be applied. After a first restart, it no longer can.
      if (timeouts > 0) await trial.restart();
      timeouts = 0;
      const difference = await changeByRestart(trial);
      if (difference !== undefined) return difference;
      continue;
    }
    if (step.f !== 'call') throw new Error(`${step.f} is not a raw call`);
    const options = { endpoint: trial.nextMember(), timeoutMs: TIMEOUT_MS };
    trial.record(step, options.endpoint);
    const outcome = await rpcs[step.rpc]!.send(trial.store.client, step.request, options);
    await trial.assertAlive();
    if (outcome.type !== 'ok' && outcome.code === 'unavailable') throw NoResponse.of(outcome);
    trial.recordResponse(outcome.type === 'ok' ? 'ok' : `${outcome.code} (${outcome.error})`);
    const isTimeout = outcome.type !== 'ok' && outcome.code === 'deadlineExceeded';
    if (isTimeout && ++timeouts === TIMEOUTS_MAX) throw NoResponse.of(outcome);
  }
  return undefined;
}

async function changeByRestart(trial: Trial): Promise<ResponseDiff | undefined> {
  const before = await unleasedKeys(trial);
  await trial.restart();
  await trial.assertAlive();
  const sinceMs = performance.now();
  const after = await unleasedKeys(trial);
  const offence = { sinceMs, untilMs: performance.now(), correct: { type: 'unchanged' } } as const;
  const [expected, actual] = [describeKeys(before), describeKeys(after)];
  if (actual === expected) return void (trial.seen['keys after restarts'] = before.length);
  trial.record(rangeOfAllKeys, 0);
  const outdated = before.filter(
    ({ key, mod }) => !after.some((kv) => kv.key === key && kv.mod >= mod),
  );
  const values = new Map(outdated.map((kv) => [kv.key, kv]));
  const shows = await classifyMissed(trial, 0, rangeOfAllKeys, values);
  return { actual, expected, wrong: 'kvs', offence, shows };
}

async function unleasedKeys(trial: Trial): Promise<readonly EtcdKeyValue[]> {
  // An alarm that a call has raised would reject the read.
  const alarms = await disarm(trial.store.client, { timeoutMs: TIMEOUT_MS });
  // A store without alarms may reject the call with the indeterminate code `unknown`.
  if (alarms.type === 'info' && alarms.code !== 'unknown') throw NoResponse.of(alarms);
  return (await trial.read(rangeOfAllKeys, 0)).value.kvs.filter(({ lease }) => lease === undefined);
}

function describeKeys(kvs: readonly EtcdKeyValue[]): string {
  const texts = kvs.map(
    (kv) => `${quoted(kv.key)} = ${toBuffer(kv.value).length} bytes (${kv.mod})`,
  );
  return abbreviateHuge(texts.join(', ')) || 'no keys';
}
