/** Sweeps with power failures from the undo log, on a small store with planted disk bugs. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { withCluster, type SweepOptions, type TestCluster } from '.';
import { models } from '../../src';
import { fileGateSkipReason } from '../targets/fileCalls/fileGate';

jest.setTimeout(240_000);

const out = mkdtempSync(join(tmpdir(), 'crucible-sweep-'));
afterAll(() => rmSync(out, { recursive: true }));

const get = async (url: string): Promise<unknown> => (await fetch(url)).json();

function onStore(bug: string, body: (cluster: TestCluster) => Promise<unknown>): Promise<void> {
  const program = [process.execPath, join(__dirname, 'testing', 'diskStore.cjs')];
  return withCluster(
    {
      out,
      members: 1,
      fileCalls: true,
      command: ({ clientPort, dataDirectory }) => [...program, clientPort, dataDirectory, bug],
      ready: ({ url }) => get(url),
    },
    body,
  )();
}

function sweep(bug: string, options: SweepOptions): Promise<void> {
  return onStore(bug, async (cluster) => {
    const clients = cluster.clients(
      {
        model: models.set(),
        connect: ({ url }) => ({
          add: (value: unknown) => get(`${url}/${String(value)}`).then(() => true),
          read: () => get(url),
        }),
        record: { add: (value) => ({ value }), read: () => ({}) },
        step: (client, { unique }) => client.add(unique()),
        readBack: (client) => client.read(),
      },
      { clients: 1, pauseMs: 5 },
    );
    await cluster.sweepCrashPoints(() => clients.acknowledged(5), options);
    await expect(clients).toHold();
  });
}

describe('a sweep with an undo log', () => {
  const skipReason = fileGateSkipReason();
  if (skipReason !== undefined) return void it.todo(`skipped: ${skipReason}`);

  it('passes a correct store', () => sweep('none', { faults: ['power', 'error'], disk: 'posix' }));

  it.each([
    ['torn', { faults: ['power'] }, /lost: append log \(1 of \d pages\)/],
    ['retry', { faults: ['error'] }, /lost: failed log/],
    ['directory', { disk: 'posix' }, /lost: create log/],
  ] as const)('finds the bug "%s", and says what was lost', (bug, options, text) =>
    expect(sweep(bug, options)).rejects.toThrow(text),
  );

  it(
    'finds the directories of a new reference member synced',
    withCluster({ out, members: 1, fileCalls: true }, ({ control }) => {
      const labels = [...control.gateOf!('m1')!.log!.unsynced('posix').keys()];
      expect(labels.filter((label) => /^(mkdir|rename):/.test(label))).toEqual([]);
    }),
  );

  it('covers the first start, and only warns of a directory without a sync', () =>
    onStore('directory', async (cluster) => {
      const options = { activity: 'first-start', faults: ['power'] } as const;
      expect(await cluster.sweepCrashPoints(() => undefined, options)).toMatchObject({
        points: ['create:log:none'],
        visited: 1,
        warnings: [expect.stringContaining('the directory of log')],
      });
    }));
});
