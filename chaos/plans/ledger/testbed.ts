/** A cluster that is reused for many short attempts, and is checked after each of them. */
import { findingKinds, findingOf } from '../../../models';
import { MIB } from '../../../src/base/helpers/sizes';
import type { Failure, Ok, RequestOutcome } from '../../../src/etcd/client';
import { crashFinding, crashOf } from '../../stage/checks/crash';
import { membersInState } from '../../cluster/faults/fault';
import { faults } from '../../cluster/faults/faults';
import { wipeAll } from '../../cluster/faults/fileCallTrap';
import { inOrder, resumePaused, startStopped } from '../../cluster/faults/healing';
import { waitForService } from '../../time/service';
import { inParallel, Undecided, type ProvenFinding, type Stage } from '../../stage';
import type { Read } from '../../stage/writtenState';
import { MachineLimit, type UnexpectedExit } from '../../cluster/targets/target';
import { crashExcerpt } from '../../cluster/targets/logs/exitReason';
import { Chain } from './churn';
import { findDiscrepancy, staleRead, type MemberRead } from './discrepancy';
import { Ledger, rangeOfRound } from './ledger';
import { Past } from './past';

/** Data that is there before the first attempt, so that maintenance has something to work on. */
const initialData = { count: 200, valueBytes: 1_000 };
/** A cluster with more data than this is replaced, because its restarts take longer. */
const WRITES_MAX = 12_000;
const BYTES_MAX = 40 * MIB;
const POLL_MS = 15;
/** A request that is lost during an election is repeated soon. Later ones get more time. */
const FIRST_TIMEOUT_MS = 300;
const RESTART_LIMIT_MS = 5_000;

/** A member did not respond in time, or exited. */
class NoService extends Undecided {
  constructor(
    readonly member: string,
    readonly lastFailure: Failure,
  ) {
    super(`${member} does not serve requests: ${lastFailure.code}: ${lastFailure.error}`);
  }
}

/** A further check of the member at an endpoint. */
export type Expectation = (endpoint: number) => Promise<ProvenFinding | undefined>;

export class Testbed {
  /** Set by `extendPast`. */
  past: Past | undefined;
  private isRetired = false;
  private isCut = false;
  /** How often the connection to each endpoint was replaced. */
  private readonly reconnects: number[] = [];
  private chains: Chain[] = [];
  private readonly expectations: Expectation[] = [];
  /** Undefined until `enableChurn` has tried it. */
  private hasChurn: boolean | undefined;

  private constructor(
    readonly stage: Stage,
    readonly ledger: Ledger,
    /** Whether only requests that Kubernetes sends are allowed. */
    readonly isForKubernetes: boolean,
  ) {}

  /** @throws Undecided if the store does not accept the first writes. */
  static async open(stage: Stage, isForKubernetes: boolean): Promise<Testbed> {
    const testbed = new Testbed(stage, new Ledger(stage, isForKubernetes), isForKubernetes);
    await testbed.fill();
    const wrongData = await testbed.compare([0], testbed.endpoints);
    if (wrongData !== undefined)
      throw new Undecided(`even without faults, ${wrongData.finding.observed}`);
    return testbed;
  }

  async fill(): Promise<void> {
    const { count, valueBytes } = initialData;
    await inParallel(count, 20, async () => {
      await this.stage.retried(() => this.ledger.write(0, { valueBytes }));
    });
  }

  /** Kills all members, and removes their data. */
  async wipe(): Promise<void> {
    await wipeAll(this.stage.cluster);
    this.ledger.forget();
    this.chains = [];
    this.past = undefined;
  }

  /** Makes one writer run a `Chain`, and returns true, if the store passes one without faults. */
  async enableChurn(): Promise<boolean> {
    if (this.hasChurn !== undefined) return this.hasChurn;
    const chain = this.newChain(0);
    // The first pass ends with a lease, and the second revokes it.
    for (let pass = 0; pass < 2; pass += 1) {
      for (const request of chain.requests())
        if (!(await chain.send(0, request))) return (this.hasChurn = false);
      const problem = await this.checkChains([chain], this.endpoints, 3 * FIRST_TIMEOUT_MS).catch(
        () => true,
      );
      if (problem) return (this.hasChurn = false);
    }
    return (this.hasChurn = true);
  }

  /** Overwrites, deletes and compacts keys that every later check compares. */
  async extendPast(): Promise<void> {
    const { stage } = this;
    const mayCompact = stage.cluster.capabilities.has('compaction');
    this.past ??= new Past(
      stage.connect({ isRecorded: false }),
      stage.random.stream('past'),
      mayCompact,
    );
    stage.note('a client overwrites and deletes keys, and compacts');
    await this.past.extend(0);
  }

  /** Starts a writer for each entry of `endpoints`, and returns a function that stops them. */
  startWriters(endpoints: readonly number[]): () => void {
    const { ledger } = this;
    if (!this.hasChurn) return ledger.startClients(endpoints, 'write');
    const stopOthers = ledger.startClients(endpoints.slice(1), 'write');
    const chain = this.newChain(ledger.rounds.length);
    const endpoint = this.stage.random.pick(endpoints);
    let isStopped = false;
    const run = async (): Promise<void> => {
      if (!isStopped && (await chain.send(endpoint))) return run();
      ledger.writtenBytes += chain.writtenBytes;
    };
    this.chains.push(chain);
    void run();
    return () => {
      isStopped = true;
      stopOthers();
    };
  }

  get endpoints(): readonly number[] {
    return [...this.stage.names.keys()];
  }

  get isWornOut(): boolean {
    const { acknowledgedCount, writtenBytes } = this.ledger;
    return this.isRetired || acknowledgedCount > WRITES_MAX || writtenBytes > BYTES_MAX;
  }

  /** Asks for a new cluster after this attempt. */
  retire(): undefined {
    this.isRetired = true;
  }

  /** Adds to the next check. */
  expectOnce(expectation: Expectation): void {
    this.expectations.push(expectation);
  }

  /** Runs `work` and then `check`. An error of `work` is thrown only if no defect explains it. */
  async checkAfter(work: () => Promise<void>): Promise<ProvenFinding | undefined> {
    try {
      await work();
    } catch (error) {
      // A fault that the machine could not complete may have left the files in any state.
      if (error instanceof MachineLimit) throw error;
      const defect = this.stage.signal.aborted ? undefined : await this.check();
      if (defect === undefined) throw error;
      return defect;
    }
    return this.check();
  }

  isDown(endpoint: number): boolean {
    return this.stage.cluster.members()[endpoint]!.state === 'down';
  }

  /** Cuts all links of a member, until `reconnect` or the next check. */
  cutOff(endpoint: number): Promise<void> {
    this.isCut = true;
    return faults.isolate().inject(this.stage.cluster, [this.stage.names[endpoint]!]);
  }

  async reconnect(): Promise<void> {
    if (this.isCut) await this.stage.cluster.mendAll();
    this.isCut = false;
  }

  /** Waits until a member acknowledges a write. @throws Undecided if it exits or takes too long. */
  async untilWrites(endpoint: number, limitMs?: number): Promise<void> {
    const send = (timeoutMs: number) => this.ledger.write(endpoint, { timeoutMs });
    await this.served(endpoint, send, limitMs);
  }

  /**
   * Heals all faults and checks the members: none has crashed, all serve requests, and all
   * have the writes of these rounds. By default those are the current round and one earlier one.
   */
  async check(
    rounds = this.someRounds(),
    endpoints = this.endpoints,
  ): Promise<ProvenFinding | undefined> {
    const { stage, ledger } = this;
    const names = endpoints.map((endpoint) => stage.names[endpoint]!);
    let wrongData: ProvenFinding | undefined;
    try {
      if (stage.unexpectedExits.length === 0) {
        await this.reconnect();
        await inOrder(resumePaused, startStopped)(stage.cluster, names);
        for (const endpoint of endpoints) await this.untilWrites(endpoint);
        wrongData = await this.compare(rounds, endpoints);

        for (const expectation of this.expectations.splice(0))
          for (const endpoint of endpoints) wrongData ??= await expectation(endpoint);
      }
    } catch (error) {
      if (!(error instanceof NoService)) throw error;
      if (stage.unexpectedExits.length === 0) return hangOf(error, stage.healLimitMs);
    }
    const [exit] = stage.crashes;
    return wrongData ?? (exit && this.crashOf(exit)) ?? (ledger.missed && staleRead(ledger.missed));
  }

  /**
   * Compares members with the ledger. A difference is reported as it appears on a second read, of
   * all rounds: wrong revisions in this round may only follow from a loss in an earlier one.
   */
  async compare(
    rounds: readonly number[],
    endpoints: readonly number[],
    limitMs?: number,
  ): Promise<ProvenFinding | undefined> {
    const allRounds = [...this.ledger.rounds.keys()];
    const first = await this.compareOnce(rounds, endpoints, limitMs);
    if (first === undefined) {
      const changing = [...this.chains.slice(-2), ...(this.past ? [this.past] : [])];
      const loss = await this.checkChains(changing, endpoints, limitMs);
      // The ledger can say more exactly what kind of loss it is.
      return loss && ((await this.compareOnce(allRounds, endpoints, limitMs)) ?? loss);
    }
    await this.stage.sleep(FIRST_TIMEOUT_MS);
    const second = await this.compareOnce(allRounds, endpoints, limitMs);
    if (second !== undefined) return second;
    const observed = `${first.finding.observed}; but a second read was correct`;
    return { ...first, finding: findingOf(findingKinds.impossible, { observed }) };
  }

  private newChain(number: number): Chain {
    return new Chain(this.ledger.client, this.stage.random.stream(`chain ${number}`), number);
  }

  private async checkChains(
    chains: readonly (Chain | Past)[],
    endpoints: readonly number[],
    limitMs?: number,
  ): Promise<ProvenFinding | undefined> {
    const checks = endpoints.flatMap((endpoint) => {
      const read: Read = async (request) => {
        const send = (timeoutMs: number) =>
          this.ledger.client.send(request, { endpoint, timeoutMs });
        return (await this.served(endpoint, send, limitMs)).value;
      };
      return chains.map((chain) => chain.check(this.stage.names[endpoint]!, read));
    });
    return (await Promise.all(checks)).find((finding) => finding !== undefined);
  }

  private someRounds(): readonly number[] {
    const current = this.ledger.rounds.length - 1;
    return [...new Set([this.stage.random.integer(current), current])];
  }

  private async compareOnce(
    rounds: readonly number[],
    endpoints: readonly number[],
    limitMs: number | undefined,
  ): Promise<ProvenFinding | undefined> {
    const { ledger, stage } = this;
    // The copies lack the acknowledgements that arrive during the reads.
    const writes = rounds.flatMap((round) => ledger.rounds[round]!.map((write) => ({ ...write })));
    const readAt = async (endpoint: number): Promise<MemberRead> => {
      const kvs = [];
      for (const round of rounds) {
        const send = (ms: number) =>
          ledger.client.send(rangeOfRound(round), { endpoint, timeoutMs: 3 * ms });
        const { value } = await this.served(endpoint, send, limitMs);
        if (value.more) throw new Undecided('the store truncates a range that has no limit');
        kvs.push(...value.kvs);
      }
      return { member: stage.names[endpoint]!, kvs: new Map(kvs.map((kv) => [kv.key, kv])) };
    };
    return findDiscrepancy(writes, await Promise.all(endpoints.map(readAt)));
  }

  /** Repeats a request until it succeeds. @throws Undecided if the member exits or hangs. */
  async served<T>(
    endpoint: number,
    send: (timeoutMs: number) => Promise<RequestOutcome<T>>,
    limitMs = this.stage.healLimitMs,
  ): Promise<Ok<T>> {
    const { stage } = this;
    const exitCount = stage.unexpectedExits.length;
    let response: Ok<T> | undefined;
    const probe = async (_: number, timeoutMs: number): Promise<NoService | undefined> => {
      const connection = this.reconnects[endpoint] ?? 0;
      const outcome = await send(timeoutMs);
      if (outcome.type === 'ok') {
        response = outcome;
        return undefined;
      }
      // The exit that has caused the failure is noticed a little later.
      await stage.sleep(POLL_MS);
      const problem = new NoService(stage.names[endpoint]!, outcome);
      if (this.isDown(endpoint) || stage.unexpectedExits.length > exitCount) throw problem;
      // A new connection avoids the backoff after a refused one.
      // Requests that wait side by side must not keep closing each other's connections.
      if (outcome.type === 'fail' && connection === (this.reconnects[endpoint] ?? 0)) {
        this.reconnects[endpoint] = connection + 1;
        this.ledger.client.reconnect(endpoint);
      }
      return problem;
    };
    const options = { limitMs, firstTimeoutMs: FIRST_TIMEOUT_MS, intervalMs: 0 };
    const [problem] = await waitForService([endpoint], probe, options);
    if (problem !== undefined) throw problem;
    return response!;
  }

  /** Restarts a member that crashed, to learn whether the crash is permanent. */
  private async crashOf(exit: UnexpectedExit): Promise<ProvenFinding> {
    const { cluster, names } = this.stage;
    const endpoint = names.indexOf(exit.member);
    let afterRestart: 'serves' | 'crashes' | undefined;
    if (membersInState(cluster, [exit.member], 'down').length > 0) {
      await cluster.start(exit.member);
      cluster.allowExit(exit.member);
      afterRestart = await this.untilWrites(endpoint, RESTART_LIMIT_MS).then(
        () => 'serves',
        () => (this.isDown(endpoint) ? 'crashes' : undefined),
      );
    }
    const crash = { ...crashOf(exit), ...(afterRestart && { afterRestart }) };
    const lines = [`the log of ${exit.member}:`, ...crashExcerpt(exit.logTail)];
    return { finding: crashFinding(crash, 'alive'), lines };
  }
}

function hangOf({ member, lastFailure }: NoService, limitMs: number): ProvenFinding {
  const observed =
    `${member} served no request for ${limitMs / 1_000} s after all faults were healed ` +
    `(${lastFailure.code}: ${lastFailure.error})`;
  return { finding: findingOf(findingKinds.hang, { observed }), lines: [observed] };
}
