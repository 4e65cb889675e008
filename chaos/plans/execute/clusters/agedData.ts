/**
 * The data of a cluster that has lived long: it has purged a file of its log, taken several
 * snapshots, and keeps tens of thousands of revisions. A run builds it once for each number of
 * members, and each aged plan starts with a copy.
 *
 * The data holds the peer URLs, so only one such cluster of each size can run at a time.
 */
import { randomUUID } from 'node:crypto';
import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { MIB } from '../../../../src/base/helpers/sizes';
import { ROOT } from '../../../../src/etcd/kubernetes';
import { create, update } from '../../../../src/etcd/kubernetes/requests';
import { kvsOf, type RequestOf } from '../../../../src/history';
import type { TargetOptions } from '../../../cluster/targets/makeTarget';
import { PortReservation } from '../../../cluster/targets/network/freePorts';
import { clientOf } from '../../../cluster/targets/storeClient';
import { TargetError, type RunningCluster } from '../../../cluster/targets/target';
import { hasLostPort } from '../../../cluster/targets/logs/exitReason';
import { crashOf } from '../../../stage/checks/crash';
import { HEAL_LIMIT_MS, waitForService } from '../../../time/service';
import { settleAll } from '../../../time/wait';
import { settable } from '../../format/flags';
import type { LedgerOptions } from '../ledgerExecutor';
import { CaseFailure, failureOfCrash } from '../failure';

/** etcd's files of the log have 64 MiB, and it keeps the one before its last snapshot. */
const LOG_MIB = 140;
const REVISIONS = 20_000;
const SNAPSHOT_COUNT = 4_000;
const WRITERS = 40;
/** No read of a plan reaches these keys, which sort before its own. */
const PREFIX = `${ROOT}aged/`;
const ATTEMPTS_MAX = 5;

type Options = Pick<LedgerOptions, 'makeCluster' | 'directory' | 'signal'>;

export class AgedData implements AsyncDisposable {
  private readonly ports = new PortReservation();
  private readonly copies = new Map<number, Promise<TargetOptions>>();
  /** For each size, the end of the last plan that has asked for it. */
  private readonly turns = new Map<number, Promise<unknown>>();
  private readonly directory: string;

  constructor(private readonly options: Options) {
    this.directory = join(options.directory, 'aged');
  }

  /** Runs `use` in its turn, with the options that make a cluster start from a copy. */
  lend<T>(memberCount: number, use: (copy: TargetOptions) => Promise<T>): Promise<T> {
    const result = Promise.resolve(this.turns.get(memberCount)).then(async () => {
      this.options.signal.throwIfAborted();
      const copy = this.copies.get(memberCount) ?? this.build(memberCount);
      this.copies.set(memberCount, copy);
      // A crash counts as repeated only if it happens again.
      copy.catch((error) => error instanceof CaseFailure && this.copies.delete(memberCount));
      return use(await copy);
    });
    this.turns.set(memberCount, Promise.allSettled([result]));
    return result;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.turns.values());
    this.ports[Symbol.dispose]();
    await rm(this.directory, { recursive: true, force: true });
  }

  private async build(memberCount: number): Promise<TargetOptions> {
    const { makeCluster, signal } = this.options;
    const directory = join(this.directory, String(memberCount));
    const peerPorts = await this.ports.take(memberCount);
    const identity = { token: `crucible-${randomUUID()}`, peerPorts };
    const usual = { memberCount, identity, partitions: false, snapshotCount: SNAPSHOT_COUNT };
    const { helpTexts = [] } = (await makeCluster(directory, usual)).flagChoices?.() ?? {};
    // With its default of five files, etcd would need 400 MiB before it purges one.
    const flags = [settable('--max-wals=1', helpTexts) ?? []].flat();
    await using cluster = await (await makeCluster(directory, { ...usual, flags })).start(signal);
    const names = cluster.members().map(({ name }) => name);
    try {
      await this.age(cluster);
      // A member purges its files when it starts, and otherwise only twice a minute.
      await settleAll(names.map((name) => cluster.kill(name)));
      await settleAll(names.map((name) => cluster.start(name)));
      await this.untilServing(cluster);
    } finally {
      assertNoCrash(cluster);
    }
    await settleAll(names.map((name) => cluster.kill(name)));
    const saved = (name: string): string => join(directory, 'data', name);
    for (const name of names)
      await cp(cluster.dataDirectory!(name), saved(name), { recursive: true });
    const fillData: TargetOptions['fillData'] = ({ name, dataDirectory }) =>
      cp(saved(name), dataDirectory, { recursive: true });
    return { identity, fillData };
  }

  private async age(cluster: RunningCluster): Promise<void> {
    const client = clientOf(cluster);
    cluster.transcript?.close();
    const write = async (request: RequestOf<'txn'>) => {
      for (let attempt = 1; ; attempt++) {
        this.options.signal.throwIfAborted();
        const outcome = await client.send(request, { timeoutMs: HEAL_LIMIT_MS });
        if (outcome.type === 'ok') return outcome;
        if (attempt === ATTEMPTS_MAX) throw notAged(outcome.error);
      }
    };
    const overwrite = async (key: string): Promise<void> => {
      let mod = (await write(create(key, '0'))).revision;
      for (let count = 1; count < REVISIONS / WRITERS; count++) {
        const { value, revision } = await write(update(key, mod, String(count)));
        // After an attempt without a response, the guard fails and returns the key.
        mod = value.succeeded ? revision : (kvsOf(value.results[0])[0]?.mod ?? 0);
      }
    };
    try {
      // The guard of this write fails, so it fills only the log, and not the database.
      const bulk = update(`${PREFIX}absent`, 1, 'x'.repeat(MIB));
      for (let count = 0; count < LOG_MIB; count++) await write(bulk);
      await settleAll(Array.from({ length: WRITERS }, (_, i) => overwrite(PREFIX + i)));
    } finally {
      client.close();
    }
  }

  private async untilServing(cluster: RunningCluster): Promise<void> {
    const client = clientOf(cluster);
    const probe = async (endpoint: number, timeoutMs: number): Promise<string | undefined> => {
      const read = await client.range({ key: client.healthKey }, { endpoint, timeoutMs });
      return read.type === 'ok' ? undefined : read.error;
    };
    const options = { limitMs: 2 * HEAL_LIMIT_MS, signal: this.options.signal };
    const [problem] = await waitForService([...cluster.members().keys()], probe, options).finally(
      () => client.close(),
    );
    if (problem !== undefined) throw notAged(problem);
  }
}

function assertNoCrash(cluster: RunningCluster): void {
  const exit = cluster.unexpectedExits().find((one) => !hasLostPort(one));
  if (exit !== undefined) throw new CaseFailure(failureOfCrash(crashOf(exit)));
}

function notAged(cause: string): TargetError {
  return new TargetError('notReady', `the cluster could not be aged: ${cause}`);
}
