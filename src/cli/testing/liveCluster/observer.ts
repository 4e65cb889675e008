/**
 * Watches all keys outside `crucible/` on each member, as an application would. The watches must
 * get each event once and in order, and they reveal writes to any other key.
 *
 * Keys under `crucible/` are not watched, so that the run's load cannot make these watches lag.
 */
import { setTimeout as pass } from 'node:timers/promises';

import { Event_EventType, type Event, type WatchResponse } from '../../../api';
import { FROM_KEY, prefixEnd, type WatchStream } from '../../../etcd/client';
import type { Application, AcknowledgedWrite } from './application';
import type { OwnerClient } from './ownerClient';

const RUN_PREFIX = 'crucible/';
const RUN_PREFIX_END = prefixEnd(RUN_PREFIX).toString();
/** How long the last events may take to arrive after the writer has stopped. */
const DELAY_LIMIT_MS = 20_000;
const EXAMPLES_MAX = 5;

/** The key ranges before and after `crucible/`. Each is watched and checked separately. */
const ranges = [
  { key: FROM_KEY, end: RUN_PREFIX, holds: (key: string) => key < RUN_PREFIX },
  { key: RUN_PREFIX_END, end: FROM_KEY, holds: (key: string) => key >= RUN_PREFIX_END },
] as const;

interface SeenEvent extends AcknowledgedWrite {
  readonly isPut: boolean;
}

interface Watched {
  readonly name: string;
  readonly holds: (key: string) => boolean;
  readonly seen: SeenEvent[];
}

export class Observer {
  /** Keys that are neither the application's nor under `crucible/`. */
  readonly strayKeys = new Set<string>();
  private readonly streams: WatchStream[] = [];
  private readonly watches: Watched[] = [];
  private readonly ends: string[] = [];
  private isClosed = false;

  private constructor(private readonly application: Application) {}

  /** Resolves when all watches are open. */
  static async start(client: OwnerClient, application: Application): Promise<Observer> {
    const observer = new Observer(application);
    for (let member = 0; member < client.memberCount; member += 1) {
      for (const range of ranges) await observer.open(client, member, range);
    }
    return observer;
  }

  /** Lists the events that the watches missed, repeated or reordered. */
  async problems(firstRevision: number): Promise<readonly string[]> {
    const writes = this.application.writes
      .filter(({ revision }) => revision >= firstRevision)
      .sort((a, b) => a.revision - b.revision);
    const writesOf = ({ holds }: Watched): readonly AcknowledgedWrite[] =>
      writes.filter(({ key }) => holds(key));
    const lastRevisions = this.watches.map((watch) => writesOf(watch).at(-1)?.revision ?? 0);
    const isBehind = (): boolean =>
      this.watches.some(({ seen }, i) => (seen.at(-1)?.revision ?? 0) < lastRevisions[i]!);
    const deadline = performance.now() + DELAY_LIMIT_MS;
    while (isBehind() && this.ends.length === 0 && performance.now() < deadline) await pass(20);
    return [...this.ends, ...this.watches.flatMap((watch) => compare(watch, writesOf(watch)))];
  }

  close(): void {
    this.isClosed = true;
    for (const stream of this.streams) stream.close();
  }

  private open(client: OwnerClient, member: number, range: (typeof ranges)[number]): Promise<void> {
    const { holds, ...keys } = range;
    const watchRecord: Watched = { name: `m${member + 1}`, holds, seen: [] };
    this.watches.push(watchRecord);
    return new Promise((resolve) => {
      const end = (reason: string): void => {
        if (!this.isClosed) this.ends.push(`${watchRecord.name}: the watch ended: ${reason}`);
        resolve();
      };
      const onResponse = (response: WatchResponse): void => {
        if (response.created) resolve();
        if (response.canceled) end(`canceled: ${response.cancelReason}`);
        for (const event of response.events) this.record(event, watchRecord);
      };
      const onEnd = ({ error }: { readonly error: string }): void => end(error);
      const stream = client.etcd.watch({ onResponse, onEnd }, client.at(member));
      stream.create(keys);
      this.streams.push(stream);
    });
  }

  private record({ type, kv }: Event, { seen }: Watched): void {
    const key = kv!.key.toString();
    if (!this.application.keys.has(key)) {
      this.strayKeys.add(key);
      return;
    }
    const revision = Number(kv!.modRevision);
    seen.push({
      key,
      value: kv!.value.toString(),
      revision,
      isPut: type === Event_EventType.PUT,
    });
  }
}

/** Compares a watch's events with the application's writes, each of which has its own revision. */
function compare({ name, seen }: Watched, writes: readonly AcknowledgedWrite[]): readonly string[] {
  const problems: string[] = [];
  const unseenWrites = new Map(writes.map((write) => [write.revision, write]));
  let previous = 0;
  for (const { key, value, revision, isPut } of seen) {
    const expected = unseenWrites.get(revision);
    if (revision <= previous) {
      problems.push(`${name}: revision ${revision} came after ${previous}`);
    } else if (!isPut || expected?.key !== key || expected.value !== value) {
      const what = isPut ? `put ${key} = ${value.slice(0, 40)}` : `delete ${key}`;
      problems.push(`${name}: ${what} at revision ${revision} is not an application write`);
    }
    unseenWrites.delete(revision);
    previous = Math.max(previous, revision);
  }
  if (unseenWrites.size > 0) {
    const examples = [...unseenWrites.keys()].slice(0, EXAMPLES_MAX).join(', ');
    problems.push(`${name}: ${unseenWrites.size} events are missing, at revisions ${examples}`);
  }
  return problems;
}

/** Resolves when a key exists under `crucible/`, which shows that the run has started writing. */
export async function untilRunWrites(client: OwnerClient, signal: AbortSignal): Promise<void> {
  const read = { key: RUN_PREFIX, end: RUN_PREFIX_END, countOnly: true, serializable: true };
  while (!signal.aborted) {
    const outcome = await client.etcd.range(read, client.at(0));
    if (outcome.type === 'ok' && outcome.value.count > 0) return;
    await pass(100);
  }
}
