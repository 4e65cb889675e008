/** Provides the cluster of a part, and a new one whenever that has been spoilt. */
import { join } from 'node:path';

import { isInternalError } from '../../../../src/base/helpers/internalError';
import { Undecided } from '../../../stage';
import { WaitTimeout } from '../../../time/wait';
import type { PartContext, Recording } from '../facts';
import { isDisturbed } from '../../sampleCalls/admin';
import { conditionsOf, ways, type Setting } from './settings';
import { RecordTestbed, type RecordTestbedOptions } from './testbed';

const TRIES_MAX = 5;

export class TestbedProvider implements AsyncDisposable {
  /** The RPCs that the fixture does without, because they stop a member or get no response. */
  readonly avoided = new Set<string>();
  /** The settings that the store lacks, with the reasons. */
  readonly unavailable = new Map<Setting, string>();
  private readonly options: RecordTestbedOptions;
  private testbed: RecordTestbed | undefined;
  private count = 0;

  /** The settings share their state and their form of login. */
  constructor(
    private readonly recording: Recording,
    private readonly context: PartContext,
    private readonly settings: readonly Setting[],
  ) {
    const { state, login } = settings[0]!;
    const used = settings.map(({ way }) => way);
    const hasPeers = used.includes('follower') || used.includes('learner') || state === 'noQuorum';
    this.options = { state, login, ways: used, memberCount: hasPeers ? 3 : 1 };
  }

  async current(): Promise<RecordTestbed> {
    const { context, options, recording, avoided } = this;
    const suspects: string[] = [];
    while (this.testbed === undefined) {
      const directory = join(context.directory, String(++this.count));
      const testbed = (this.testbed = await RecordTestbed.start(
        { ...context, directory },
        options,
      ));
      testbed.admin.avoided = avoided;
      await this.prepare(testbed).catch(async (error: Error) => {
        const rpc = testbed.admin.disturbedRpc;
        const action = [rpc ?? 'prepare a cluster', ...conditionsOf(options)].join(' ');
        const hasCrashed =
          (await testbed.hasCrashed(true)) && recording.addCrashOf(testbed.cluster, action, rpc);
        if (testbed.isRestarting && !hasCrashed && error instanceof WaitTimeout)
          recording.addNoService([action, error.message]);
        await this[Symbol.asyncDispose]();
        if (rpc === undefined || isInternalError(error) || suspects.length === TRIES_MAX)
          throw error;
        if (hasCrashed || suspects.includes(rpc)) avoided.add(rpc);
        suspects.push(rpc);
      });
    }
    return this.testbed;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.testbed?.[Symbol.asyncDispose]();
    this.testbed = undefined;
  }

  private async prepare(testbed: RecordTestbed): Promise<void> {
    const { options, settings, unavailable } = this;
    await testbed.prepare(options);
    if (testbed.admin.disturbedRpc)
      throw new Undecided(`${testbed.admin.disturbedRpc} got no response`);
    for (const setting of settings) {
      const reason = await this.whyUnavailable(testbed, setting);
      if (reason !== undefined) unavailable.set(setting, reason);
    }
    if (options.state !== 'noQuorum') return;
    // Nobody can log in without a quorum.
    const available = settings.filter((one) => !unavailable.has(one));
    for (const setting of available) await testbed.senderFor(setting);
    for (const { way } of available) await testbed.settle(way);
    await testbed.loseQuorum();
  }

  private async whyUnavailable(
    testbed: RecordTestbed,
    { way, caller }: Setting,
  ): Promise<string | undefined> {
    const isOptional = (way === 'gateway' || way === 'peer') && testbed.has(way);
    const hasWay = isOptional ? await takesCalls(testbed, way) : testbed.has(way);
    // The loss of a way must show, although its calls are then left out.
    if (isOptional || (way === 'proxy' && testbed.cluster.capabilities.has('grpcProxy'))) {
      const conditions = conditionsOf({ ...this.options, way });
      const seen = { outcome: hasWay ? 'served' : 'unsupported' };
      this.recording.add({ kind: 'call', subject: 'Every call', conditions, seen });
    }
    if (!hasWay) return `no call can be sent ${ways[way!]}`;
    return (
      caller && (await testbed.fixture.setAuth(true))?.error && 'the store has no authentication'
    );
  }
}

/** A way is there if it passes on any response of the store, even a rejection. */
async function takesCalls(testbed: RecordTestbed, way: Setting['way']): Promise<boolean> {
  const options = { timeoutMs: testbed.admin.timeoutMs, viaGateway: way === 'gateway' };
  const call = testbed.clientAt({ way }).start('Range', '{}', options);
  await call.ended;
  return !isDisturbed(call) && call.error?.code !== 'unimplemented';
}
