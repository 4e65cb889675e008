/** The recoveries that a drill performs. Each returns how many seconds it took, or throws. */
import {
  fetchMetrics,
  metricsUrl,
  type EtcdClient,
  type RequestOutcome,
} from '../../../../src/etcd/client';
import { crashesIn } from '../../../stage/checks/crash';
import { wipeAndRejoin } from '../../../cluster/faults/adminFaults';
import type { Fault } from '../../../cluster/faults/fault';
import { faults } from '../../../cluster/faults/faults';
import type { Stage } from '../../../stage';
import { inParallel } from '../../../stage/writer';
import { describeExit } from '../../../cluster/targets/logs/exitReason';
import { Undecided } from '../../../time/errors';
import { waitForService } from '../../../time/service';
import { secondsSince } from '../upgradeMembers';
import { StepFailure } from './failures';
import { OWN_PREFIX } from './members';

/** This counter starts at 0 with each process, and does not depend on the log level. */
const SNAPSHOT_RECEIVED = /^etcd_network_snapshot_receive_success\S* [1-9]/m;
/** etcd keeps its whole log for 30 s after it has sent a snapshot. */
const LOG_HOLD_MS = 31_000;
const WRITERS = 32;
/** A write that went to a dead leader gets no response, so a failover is probed briefly. */
const FIRST_PROBE_MS = 250;
const DEFRAGMENT_COLOUR = '#7d8c3a';

export class Recoveries {
  /** Its requests are in no history, so it may read the backup's keys. */
  readonly client: EtcdClient;
  private readonly key = `${OWN_PREFIX}probe`;

  constructor(
    private readonly stage: Stage,
    private readonly lagWrites: number,
  ) {
    this.client = stage.connect({ isRecorded: false });
  }

  /** Describes the first crash of a member, if there was one. */
  get crash(): string | undefined {
    return crashesIn(this.stage.cluster).map(describeExit)[0];
  }

  /** A member acknowledges a write only once it has applied it, so it has then caught up. */
  async untilWritable(names: readonly string[] = this.stage.names): Promise<void> {
    const { stage, client, key } = this;
    const { healLimitMs: limitMs, signal } = stage;
    const probe = async (name: string, timeoutMs: number): Promise<string | undefined> => {
      this.assertNoCrash();
      const endpoint = stage.names.indexOf(name);
      const outcome = await client.put({ key, value: '' }, { endpoint, timeoutMs });
      if (outcome.type === 'ok') return undefined;
      // gRPC's backoff would otherwise be part of the measured time.
      if (outcome.code === 'unavailable') client.reconnect(endpoint);
      return `${name} acknowledged no write within ${limitMs / 1_000} s (${outcome.code})`;
    };
    const wait = { limitMs, signal, intervalMs: 50, firstTimeoutMs: FIRST_PROBE_MS };
    const problem = (await waitForService(names, probe, wait)).find(Boolean);
    if (problem !== undefined) throw new StepFailure(problem);
  }

  async failover(): Promise<number> {
    const { stage } = this;
    let seconds = 0;
    await this.recoverFrom(faults.kill('leader'), async () => {
      const killedMs = performance.now();
      const isElected = async (): Promise<boolean> => {
        this.assertNoCrash();
        return (await stage.cluster.leader()) !== undefined;
      };
      if (!(await stage.becomesTrue(stage.healLimitMs, isElected)))
        throw new StepFailure(`no leader was elected within ${stage.healLimitMs / 1_000} s`);
      await this.untilWritable(stage.running);
      seconds = secondsSince(killedMs);
    });
    return seconds;
  }

  async catchUp(): Promise<number> {
    const { stage, client, key, lagWrites } = this;
    const received = await Promise.all(stage.names.map((name) => this.hasReceivedSnapshot(name)));
    if (received.includes(true)) await stage.sleep(LOG_HOLD_MS);
    const member = await stage.follower();
    const put = (endpoint: number): Promise<RequestOutcome<unknown>> => {
      this.assertNoCrash();
      return client.put({ key, value: '' }, { endpoint });
    };
    const seconds = await this.recoverFrom({ ...faults.kill({ member }), name: 'lag' }, () =>
      inParallel(lagWrites, WRITERS, () => stage.writer.send(0, put)),
    );
    if (await this.hasReceivedSnapshot(member)) return seconds;
    throw new Undecided(`${member} missed ${lagWrites} writes, but caught up without a snapshot`);
  }

  replace(): Promise<number> {
    return this.recoverFrom(wipeAndRejoin());
  }

  /** Defragments one member at a time, as an operator would, and returns the longest time. */
  async defragment(): Promise<number> {
    const { stage, client } = this;
    let seconds = 0;
    for (const [endpoint, name] of stage.names.entries()) {
      const startedMs = performance.now();
      const outcome = await stage.faults.mark('defragment', name, DEFRAGMENT_COLOUR, () =>
        client.defragment({ endpoint, timeoutMs: stage.healLimitMs }),
      );
      seconds = Math.max(seconds, secondsSince(startedMs));
      await this.untilWritable();
      if (outcome.type !== 'ok')
        throw new StepFailure(`the defragmentation of ${name} failed (gRPC code: ${outcome.code})`);
    }
    return seconds;
  }

  restart(): Promise<number> {
    return this.recoverFrom(faults.kill('all'));
  }

  private assertNoCrash(): void {
    if (this.crash !== undefined) throw new StepFailure(this.crash);
  }

  /** Returns the time from the end of a fault until every member acknowledges writes. */
  private async recoverFrom(fault: Fault, meanwhile?: () => Promise<void>): Promise<number> {
    const verifyHealed = (): Promise<void> => this.untilWritable();
    const healedMs = await this.stage.faults.during({ ...fault, verifyHealed }, async () => {
      await meanwhile?.();
      return performance.now();
    });
    return secondsSince(healedMs);
  }

  private async hasReceivedSnapshot(name: string): Promise<boolean> {
    const { cluster, names, healLimitMs } = this.stage;
    const { tls } = cluster.access;
    const url = metricsUrl(this.client.endpoints[names.indexOf(name)]!, tls);
    return SNAPSHOT_RECEIVED.test((await fetchMetrics(url, tls, healLimitMs)).text);
  }
}
