/**
 * Asks in the plainest way whether an acknowledged key survives. These tests compare only values,
 * so that they still see a loss in a store whose revisions, ranges or transactions are wrong.
 */
import { create } from '../../../../src/etcd/kubernetes/requests';
import { op, type EtcdRequest } from '../../../../src/history';
import { toBuffer, type EtcdClient } from '../../../../src/etcd/client';
import { pass, Unsupported, violation, type Stage, type TestVerdict } from '../../../stage';
import { needsThreeMembers, type Situation } from '../../harness/situation';

/** A store may serve only the keys of Kubernetes. */
const FOLDER = '/registry/acknowledged/';
const KEY_COUNT = 10;
/** A key that appears within this time was only missing from a stale read. */
const CATCH_UP_MS = 3_000;

class Keys {
  private readonly acknowledged: string[] = [];
  private writeOf = (key: string, value: string): EtcdRequest => op.put(key, value);

  /** Its polls would bury the writes and the fault in the report. */
  private readonly poller: EtcdClient;

  constructor(private readonly stage: Stage) {
    this.poller = stage.connect({ isRecorded: false });
  }

  /** Writes the first key, and makes sure that the store returns it without any fault. */
  async begin(endpoint: number): Promise<void> {
    const { stage } = this;
    const key = `${FOLDER}first`;
    // Some stores write only in the transactions that Kubernetes sends.
    await this.write(key, endpoint).catch((error: Error) => {
      if (!(error instanceof Unsupported)) throw error;
      this.writeOf = create;
      return this.write(key, endpoint);
    });
    if (!(await stage.becomesTrue(CATCH_UP_MS, () => this.has(key, endpoint))))
      throw new Unsupported('even without a fault, a get does not return a key that was written');
  }

  /** The fault follows the last write at once, so that a store has no time to catch up on it. */
  async writeMore(endpoint: number): Promise<void> {
    for (let i = 0; i < KEY_COUNT; i++)
      await this.write(`${FOLDER}${this.acknowledged.length}`, endpoint);
  }

  /** A key is lost only if none of the running members has it. Other tests compare those. */
  async verdict(fault: string): Promise<TestVerdict> {
    const { stage, acknowledged } = this;
    const endpoints = stage.running.map((name) => stage.names.indexOf(name));
    let missing: readonly string[] = acknowledged;
    const hasAll = async (): Promise<boolean> => {
      for (const endpoint of endpoints) {
        const found = await Promise.all(missing.map((key) => this.has(key, endpoint)));
        missing = missing.filter((_, i) => !found[i]);
      }
      return missing.length === 0;
    };
    // The time for catching up begins only once the members serve reads again.
    if ((await hasAll()) || (await stage.becomesTrue(CATCH_UP_MS, hasAll)))
      return pass({ keys: acknowledged.length });
    const key = missing[0]!;
    const step = await this.read(key, endpoints[0]!);
    const share = `${missing.length} of ${acknowledged.length} acknowledged keys`;
    const actual = `after ${fault}, no member has the value of ${share}`;
    const message = { kvs: [{ key: toBuffer(key), value: toBuffer(valueOf(key)) }] };
    return violation(actual, `"${valueOf(key)}"`, { step, correct: { type: 'values', message } });
  }

  private async write(key: string, endpoint: number): Promise<void> {
    const { stage } = this;
    const request = this.writeOf(key, valueOf(key));
    const { value } = await stage.retried(() => stage.client.send(request, { endpoint }));
    if (!('succeeded' in value) || value.succeeded) this.acknowledged.push(key);
  }

  private read(key: string, endpoint: number, client = this.stage.client) {
    return this.stage.retried(() => client.range({ key }, { endpoint }));
  }

  private async has(key: string, endpoint: number): Promise<boolean> {
    const { kvs } = (await this.read(key, endpoint, this.poller)).value;
    return kvs.some(({ value }) => value === valueOf(key));
  }
}

function valueOf(key: string): string {
  return `value-${key.slice(FOLDER.length)}`;
}

const shared = {
  category: 'data',
  trigger: 'fault',
  tags: ['kubernetes', 'basic'],
  comparesOwnKeys: true,
} as const;

/** Its finding is that of the saved plan with the same fault, whose model may be blind. */
function afterRestart(method: 'stop' | 'kill', fault: string, plan: string): Situation {
  return {
    ...shared,
    name: plan.replace('data', 'keys'),
    promise: `An acknowledged key survives ${fault}`,
    failureTitle: `Acknowledged keys are lost in ${fault}`,
    needs: ['ownStore', method],
    clusterOptions: { memberCount: 1 },
    seconds: 2,
    names: { signature: plan, breaks: method === 'stop' ? 'stop' : 'restart' },
    run: async (stage) => {
      const { cluster, names } = stage;
      const keys = new Keys(stage);
      await keys.begin(0);
      await keys.writeMore(0);
      await Promise.all(names.map((name) => cluster[method](name)));
      await Promise.all(names.map((name) => cluster.start(name)));
      return keys.verdict(fault);
    },
  };
}

export const acknowledgedKeySituations: readonly Situation[] = [
  {
    ...shared,
    name: 'keys-after-a-failover',
    promise: 'An acknowledged key survives a change of the leader',
    failureTitle: 'Acknowledged keys are lost when the leader changes',
    needs: ['ownStore', 'kill', 'leader'],
    clusterOptions: { partitions: false },
    skipReason: needsThreeMembers,
    seconds: 4,
    names: { breaks: 'failover' },
    run: async (stage) => {
      const { leader } = await stage.roles();
      const keys = new Keys(stage);
      await keys.begin(leader);
      await keys.writeMore(leader);
      await stage.cluster.kill(stage.names[leader]!);
      await stage.leader();
      return keys.verdict('the leader was killed');
    },
  },
  afterRestart('stop', 'a clean restart', 'data-after-a-restart'),
  afterRestart('kill', 'a kill of all members', 'data-after-a-kill'),
];
