/** Other clients write to a live cluster, so a member may be behind the start of a plan. */
import type { EtcdClient, Namespace } from '../../../../src/etcd/client';
import { mapFields, op } from '../../../../src/history';
import { limitsOf } from '../../format/flags';
import type { Request } from '../../format/plan';
import { Model } from '../checking/model';
import { failureOfMismatch } from '../checking/responses';
import { Sender } from '../sending/sender';

const START = 100;
const noKeys = { kvs: [], count: 0, more: false };
const serializableRead = op.range('a', { serializable: true });

async function symptomAt(revision: number, request: Request, value: object) {
  const send = (_: unknown, { namespace }: { namespace: Namespace }) =>
    Promise.resolve(mapFields({ type: 'ok', revision, value, raftTerm: 1 }, namespace.fromStore));
  const sender = new Sender({ send } as unknown as EtcdClient, 'run/', 0n);
  sender.startAt(START);
  const reply = await sender.send({ request, user: '' }, 0, 1_000);
  const model = new Model({ limits: limitsOf([]), isKubernetes: false, hasGaps: true });
  const mismatch = model.observe([{ request, reply, user: '', startMs: 0, endMs: 1 }]);
  return mismatch && failureOfMismatch(mismatch, model).symptom;
}

describe.each([1, 2, 50])('a member that is %i behind the first revision of a plan', (lag) => {
  it('may serve a serializable read', async () => {
    expect(await symptomAt(START - lag, serializableRead, noKeys)).toBeUndefined();
  });

  it('must not serve a linearizable read', async () => {
    expect(await symptomAt(START - lag, op.range('a'), noKeys)).toBe('older-revision');
  });

  it('shows the named defect if it serves a transaction without operations', async () => {
    const response = { succeeded: true, results: [] };
    expect(await symptomAt(START - lag, op.txn({}), response)).toBe('stale-comparison');
  });
});

it('still reports a header that has no revision', async () => {
  expect(await symptomAt(0, serializableRead, noKeys)).toBe('no-revision');
});
