/**
 * Sends arbitrary RPCs. If the sequence restarts the store, all data must survive. Responses are
 * not compared with a model. The state just before the kill is compared with the state after the
 * restart, except for keys with a lease, which may expire in between.
 */
import { quoted } from '../../../../models/etcd/etcdDescribe';
import { rangeOfAllKeys } from '../../../../models/oracle/requests';
import { AlarmRequest_AlarmAction, MaintenanceService } from '../../../../src/api';
import { FROM_KEY, toBuffer } from '../../../../src/client';
import type { EtcdKeyValue } from '../../../../src/history';
import type { ResponseDiff, SequenceResult } from '../difference';
import type { Sandbox } from '../sandbox';
import { classifyMissed, findingKindFor } from '../probes';
import type { SequenceStep } from '../steps';
import { SequenceLog, type SearchedStore } from '../store';
import { rpcs } from './rpcs';
import { abbreviateHuge } from './text';

const TIMEOUT_MS = 3_000;
/** A sequence is abandoned after this many timeouts, since the rest would take minutes. */
const TIMEOUTS_MAX = 3;

export async function runCalls(
  store: SearchedStore,
  sandbox: Sandbox,
  steps: readonly SequenceStep[],
): Promise<SequenceResult> {
  const runner = new CallRunner(store, sandbox.withoutPrefix());
  for (const step of steps) {
    const isCorrect = await (step.f === 'restart' ? runner.restart() : runner.send(step));
    if (!isCorrect) break;
  }
  return runner.result;
}

interface KeyDump {
  readonly kvs: readonly EtcdKeyValue[];
  readonly text: string;
}

class CallRunner {
  private readonly log: SequenceLog;
  private responseCount = 0;
  /** Number of calls that timed out; each of them may still change the store later. */
  private timeouts = 0;
  private keyCount = 0;
  private difference: ResponseDiff | undefined;

  constructor(
    private readonly store: SearchedStore,
    private readonly sandbox: Sandbox,
  ) {
    this.log = new SequenceLog(store, sandbox);
  }

  get result(): SequenceResult {
    const { responseCount: answered, difference, keyCount } = this;
    const seen = { 'keys after restarts': keyCount };
    return { answered, unsupported: [], seen, ...(difference === undefined ? {} : { difference }) };
  }

  async send(step: SequenceStep): Promise<true> {
    if (step.f !== 'call') throw new Error(`${step.f} is not a raw call`);
    const { client, members } = this.store;
    const endpoint = this.log.sent.length % members.length;
    this.log.record(step, endpoint);
    const outcome = await rpcs[step.rpc]!.send(client, step.request, {
      endpoint,
      timeoutMs: TIMEOUT_MS,
    });
    await this.log.assertAlive();
    if (outcome.type !== 'ok' && outcome.code === 'unavailable') {
      throw this.log.noResponse(outcome.error);
    }
    const response = outcome.type === 'ok' ? 'ok' : `${outcome.code} (${outcome.error})`;
    this.log.recordResponse(response);
    this.responseCount += 1;
    if (outcome.type !== 'ok' && outcome.code === 'deadlineExceeded') this.timeouts += 1;
    if (this.timeouts === TIMEOUTS_MAX) throw this.log.noResponse(response);
    return true;
  }

  async restart(): Promise<boolean> {
    // A call that timed out may still be applied. After a first restart, it no longer can.
    if (this.timeouts > 0) await this.restartMembers();
    const before = await this.unleasedKeys();
    await this.restartMembers();
    const sinceMs = performance.now();
    const after = await this.unleasedKeys();
    const offence = { sinceMs, untilMs: performance.now() };
    if (before.text === after.text) {
      this.keyCount = Math.max(this.keyCount, before.kvs.length);
      return true;
    }
    this.log.record(rangeOfAllKeys, 0);
    const outdated = before.kvs.filter(({ key, mod }) => {
      return !after.kvs.some((kv) => kv.key === key && kv.mod >= mod);
    });
    const values = new Map(outdated.map(({ key, value }) => [key, value]));
    const missed = { member: 0, read: rangeOfAllKeys, values };
    const fate =
      values.size === 0 ? undefined : await classifyMissed(this.store, this.sandbox, missed);
    const findingKind = fate && findingKindFor(fate, true);
    const { lines, sent } = this.log;
    this.difference = {
      lines,
      actual: after.text,
      expected: before.text,
      sent,
      wrong: 'kvs',
      offence,
      shows: findingKind,
    };
    return false;
  }

  private async restartMembers(): Promise<void> {
    await this.log.restart();
    await this.log.assertAlive();
    this.timeouts = 0;
  }

  private async unleasedKeys(): Promise<KeyDump> {
    await this.disarm();
    const { client } = this.store;
    const outcome = await client.range({ key: '\0', end: FROM_KEY }, { timeoutMs: TIMEOUT_MS });
    if (outcome.type !== 'ok') throw this.log.noResponse(outcome.error);
    const unleased = outcome.value.kvs.filter(({ lease }) => lease === undefined);
    const texts = unleased.map(({ key, value, mod }) => {
      return `${abbreviateHuge(quoted(key))} = ${toBuffer(value).length} bytes (${mod})`;
    });
    return { kvs: unleased, text: texts.join(', ') || 'no keys' };
  }

  /** Disarms all alarms, since an alarm raised by a call would reject the reads. */
  private async disarm(): Promise<void> {
    const { client } = this.store;
    const { GET, DEACTIVATE } = AlarmRequest_AlarmAction;
    const all = { action: GET, memberID: 0n, alarm: 0 };
    const raised = await client.call(MaintenanceService.alarm, all, { timeoutMs: TIMEOUT_MS });
    // A store without alarms may reject the call with the indeterminate code `unknown`.
    if (raised.type === 'info' && raised.code !== 'unknown')
      throw this.log.noResponse(raised.error);
    // A store without alarms has nothing to disarm.
    if (raised.type !== 'ok') return;
    for (const { memberID, alarm } of raised.value.alarms) {
      const request = { action: DEACTIVATE, memberID, alarm };
      await client.call(MaintenanceService.alarm, request, { timeoutMs: TIMEOUT_MS });
    }
  }
}
