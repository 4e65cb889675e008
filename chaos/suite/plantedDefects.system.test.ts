/** Situations fail on members that have a planted defect of their kind. */
import { situations } from '.';
import { runWithDefect, type PlantedDefect } from './testing/plants';

const LIMIT_MS = 120_000;

async function failedKinds(defect: PlantedDefect, name: string): Promise<readonly unknown[]> {
  const verdict = await runWithDefect(
    defect,
    situations.find((one) => one.name === name)!,
  );
  if (verdict.verdict !== 'fail') return [verdict];
  return [verdict, ...(verdict.others ?? [])].map(({ kind }) => kind?.kind ?? name);
}

it(
  'a cancellation that also cancels another watch fails exactly the cases that cancel',
  async () => {
    const defect: PlantedDefect = {
      module: 'kv/watch/watchStream',
      className: 'KvWatchStream',
      method: 'cancel',
      first: 'right.call(this, 0n);',
    };
    const kinds = await failedKinds(defect, 'watches-after-errors');
    expect(kinds).toEqual(['watch-after-canceled', 'watch-after-bad-cancellation']);
  },
  LIMIT_MS,
);

it(
  'a member that remembers a failed renewal fails when the lease id is granted again',
  async () => {
    const defect: PlantedDefect = {
      module: 'kv/lease',
      className: 'Lessor',
      method: 'renew',
      first: `if (!this.leases.has(given[0])) (this.lost ??= new Set()).add(given[0]);
      if (this.lost?.has(given[0])) return { outcome: 'notFound' };`,
    };
    expect(await failedKinds(defect, 'leases-after-errors')).toContain('lease-after-not-found');
  },
  LIMIT_MS,
);

it(
  'a member that serves later pages from its newest revision fails the paginated list',
  async () => {
    const defect: PlantedDefect = {
      module: 'kv/stateMachine',
      className: 'StateMachine',
      method: 'startRange',
      first: 'given[0] = { ...given[0], revision: 0 };',
    };
    const name = 'pages-while-one-key-changes';
    expect(await failedKinds(defect, name)).toEqual([name]);
  },
  LIMIT_MS,
);

it(
  'a member that computes without end after a long history fails the start-up test',
  async () => {
    const defect: PlantedDefect = {
      module: 'kv/stateMachine',
      className: 'StateMachine',
      method: 'startRange',
      first: 'if (this.keyCount > 5_000) for (;;);',
    };
    const name = 'start-up-after-a-long-history';
    expect(await failedKinds(defect, name)).toEqual([name]);
  },
  LIMIT_MS,
);

it(
  'a member that keeps closed watch streams fails a situation whose own checks pass',
  async () => {
    const defect: PlantedDefect = {
      module: 'kv/watch/watchHub',
      className: 'WatchHub',
      method: 'closed',
      first: 'return;',
    };
    expect(await failedKinds(defect, 'watch-from-compaction')).toEqual(['left-behind']);
  },
  LIMIT_MS,
);
