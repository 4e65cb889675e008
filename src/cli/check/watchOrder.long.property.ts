/** A watch of all keys reveals the order of indeterminate writes, so no search is needed. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { checkLinearizable, etcd, modelNamed } from '../../../models';
import { orderOfChanges } from '../../../models/etcd/replay';
import { runCheck } from '../commands/check';
import {
  mergeHistories,
  readHistory,
  writeHistory,
  type History,
  type Operation,
  type WatchEvent,
  type WatchLog,
} from '../../history';
import { clientHistory } from '../../../properties/checker/clientHistories';
import { randomFrom } from '../../../properties/checker/hardHistories';
import { etcdSubject } from '../../../properties/checker/sequentialObjects';

const CLIENTS = 30;
const KEYS = 5;

/** Generates puts and reads; a third of the puts take effect but get no response. */
function generateHistory(seed: number, operations: number): History {
  const subject = etcdSubject();
  const events: WatchEvent[] = [];
  const all = clientHistory({
    seed,
    clients: CLIENTS,
    operations,
    subject: {
      apply: (planned) => {
        const response = subject.apply(planned);
        const { key = '', input } = planned;
        if (planned.f === 'put') {
          const { value } = input as { readonly value: string };
          const isCreate = !events.some((event) => event.key === key);
          events.push({ type: 'put', key, value, rev: response.rev!, isCreate });
        }
        return response;
      },
    },
    request: (random, client, count) => {
      const key = `k${Math.floor(random() * KEYS)}`;
      if (random() < 0.4) return { f: 'range', key, input: {} };
      // Reuse values, so that the checker cannot identify a write by its value.
      return { f: 'put', key, input: { value: `v${(client + count) % 4}` } };
    },
  });
  const random = randomFrom(seed);
  const lossyOperations = all.map((operation): Operation => {
    if (operation.f !== 'put' || random() >= 1 / 3) return operation;
    return { ...operation, rev: undefined, output: undefined, outcome: 'info', return: Infinity };
  });
  const watch: WatchLog = {
    name: 'watcher',
    request: { key: '\0', end: '\0', revision: 1 },
    responses: events.map((event) => ({ rev: event.rev, events: [event] })),
  };
  return { meta: {}, operations: withProcesses(lossyOperations), faults: [], watches: [watch] };
}

/** Renumbers processes, so that a client continues as a new one after an unknown outcome. */
function withProcesses(operations: readonly Operation[]): readonly Operation[] {
  const process = Array.from({ length: CLIENTS }, (_, client) => client);
  return operations.map((operation) => {
    const client = operation.process;
    const renamed = { ...operation, process: process[client]! };
    if (operation.outcome === 'info') process[client]! += CLIENTS;
    return renamed;
  });
}

/** Writes the history in the robustness suite's format and reads it back. */
function roundTrip(history: History): History {
  const files = writeHistory('etcd-report', history);
  return mergeHistories(files.map(({ lines, path }) => readHistory([...lines].join(''), path)));
}

/** Makes one late read return a much older state of its key. */
function stale(history: History): History {
  const reads = history.operations.filter(({ f }) => f === 'range');
  const earlyRead = reads.find(({ output }) => JSON.stringify(output).includes('"mod"'))!;
  const late = reads.filter(({ key }) => key === earlyRead.key).at(-2)!;
  const operations = history.operations.map((operation) =>
    operation === late ? { ...operation, output: earlyRead.output } : operation,
  );
  return { ...history, operations };
}

function withEvents(
  history: History,
  events: (all: readonly WatchEvent[]) => readonly WatchEvent[],
) {
  const [log] = history.watches!;
  const all = events(log!.responses.flatMap((response) => response.events));
  return {
    ...history,
    watches: [{ ...log!, responses: [{ rev: all.at(-1)!.rev, events: all }] }],
  };
}

describe('an all-keys watch recorded in an etcd robustness report', () => {
  test.each([1, 2, 3])('gives the checker the order of the writes: seed %d', (seed) => {
    const history = roundTrip(generateHistory(seed, 2000));
    expect(orderOfChanges(history)!.length).toBeGreaterThan(900);
    const { verdict, partitions, nodes } = checkLinearizable(history, etcd());
    expect(verdict).toBe('ok');
    expect(partitions.map(({ method }) => method)).toEqual(['revisions']);
    // The watch gives the write order, so one pass suffices, where the general search gives up.
    expect(nodes).toBeLessThan(2000);
    expect(
      checkLinearizable(history.operations, etcd(), { nodesMax: 10_000, deciders: false }).verdict,
    ).toBe('unknown');
  });

  test('does not change any verdict', () => {
    for (const history of [generateHistory(4, 60), stale(generateHistory(4, 60))].map(roundTrip)) {
      const { verdict } = checkLinearizable(history.operations, etcd());
      expect(checkLinearizable(history, etcd()).verdict).toBe(verdict);
    }
  });

  test('does not hide a stale read', () => {
    const result = checkLinearizable(roundTrip(stale(generateHistory(5, 2000))), etcd());
    expect(result.verdict).toBe('fail');
    expect(result.explanation?.message).toMatch(/get "k\d" -> /);
  });

  test('is ignored when its events are inconsistent', () => {
    const history = generateHistory(6, 60);
    const corruptHistories = [
      withEvents(history, (all) => all.filter((_, i) => i !== 7)),
      withEvents(history, (all) => [all[1]!, all[0]!, ...all.slice(2)]),
      withEvents(history, (all) => all.slice(1)),
      { ...history, watches: [history.watches![0]!, conflictingWatch(history)] },
    ];
    for (const candidate of corruptHistories) {
      expect(orderOfChanges(candidate)).toBeUndefined();
      expect(checkLinearizable(candidate, etcd()).verdict).toBe('ok');
    }
  });

  test('is ignored when it does not start at the first revision', () => {
    const history = generateHistory(6, 60);
    const [log] = history.watches!;
    const late = { ...log!, request: { ...log!.request, revision: 5 } };
    expect(orderOfChanges({ ...history, watches: [late] })).toBeUndefined();
    expect(modelNamed('etcd')!.check({ ...history, watches: [late] }).verdict).toBe('ok');
  });
});

/** Returns a second watch of all keys that saw a different value. */
function conflictingWatch(history: History): WatchLog {
  const [log] = history.watches!;
  const responses = log!.responses.map((response, i) =>
    i === 3
      ? { ...response, events: response.events.map((event) => ({ ...event, value: 'no' })) }
      : response,
  );
  return { ...log!, name: 'another', responses };
}

describe('crucible check of a directory with a watch', () => {
  test('takes the order of the writes from the watch events', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'crucible-report-'));
    try {
      for (const { path, lines } of writeHistory('etcd-report', generateHistory(7, 1000))) {
        mkdirSync(dirname(join(directory, path)), { recursive: true });
        writeFileSync(join(directory, path), [...lines].join(''));
      }
      let out = '';
      const io = { out: (text: string) => (out += text), err: () => undefined, now: () => 0 };
      const code = await runCheck([directory], { json: true }, io);
      expect(JSON.parse(out)).toMatchObject({ verdict: 'ok', model: 'etcd' });
      expect(code).toBe(0);
      expect((JSON.parse(out) as { nodes: number }).nodes).toBeLessThan(1000);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
