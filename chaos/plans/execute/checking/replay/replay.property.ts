/** The replay accepts every recording of a correct store, and no altered response in one. */
import fc from 'fast-check';
import { Random } from '../../../../time/random';
import { trafficKinds } from '../../../format/trafficSteps';
import { EtcdCollisions, KubernetesCollisions } from '../../sending/traffic/collisions';
import { lost, RecordedStore } from './testing/recordings';

const event = fc.record({
  kind: fc.constantFrom(...trafficKinds),
  beforeMs: fc.nat(50),
  afterMs: fc.nat(50),
  fate: fc.constantFrom('served', 'served', 'served', 'served', 'lost', 'dropped', 'expiry'),
});
const runs = fc.record({
  events: fc.array(event, { minLength: 1, maxLength: 40, size: 'max' }),
  seed: fc.nat(),
  isKubernetes: fc.boolean(),
});

type Run = typeof runs extends fc.Arbitrary<infer Value> ? Value : never;

function recorded({ events, seed, isKubernetes }: Run): RecordedStore {
  const store = new RecordedStore();
  const { model } = store;
  let count = 0;
  const view = {
    latestOf: (key: string) => model.current.find((kv) => kv.key === key),
    unique: () => ++count,
    get writtenRevision() {
      return model.revision;
    },
  };
  const Collisions = isKubernetes ? KubernetesCollisions : EtcdCollisions;
  const collisions = new Collisions(view, new Random(String(seed)));
  for (const { kind, fate, ...times } of events) {
    const lease = String(view.unique());
    if (kind === 'leases') store.send({ f: 'leaseGrant', value: { lease, ttlSeconds: 1 } });
    const request = kind === 'leases' ? collisions.leased(lease) : collisions.draw(kind);
    if (fate === 'dropped') {
      const during = { startMs: store.nowMs, endMs: store.nowMs + 1 };
      store.exchanges.push({ request, reply: lost(), ...during, user: 'root', member: 'm1' });
    } else store.send(request, { ...times, ...(fate === 'lost' && { alter: lost }) });
    if (fate !== 'expiry') continue;
    store.nowMs += 1_000;
    for (const id of model.leases) store.apply({ f: 'leaseRevoke', value: { lease: id } });
  }
  return store;
}

it('a correct store passes, whichever parts of its changes the watches have delivered', () => {
  const spans = fc.array(fc.tuple(fc.integer({ min: 2, max: 25 }), fc.nat(15)), { maxLength: 3 });
  fc.assert(
    fc.property(runs, spans, (run, watched) => {
      const store = recorded(run);
      for (const [start, length] of watched) store.watch('m1', start, start + length);
      expect(store.check(run.isKubernetes).violations).toEqual([]);
    }),
    { numRuns: 300 },
  );
});

it('with a complete log every response is checked, and a wrong value in any is found', () => {
  fc.assert(
    fc.property(runs, fc.nat(), (run, choice) => {
      const store = recorded({ ...run, isKubernetes: false }).watch();
      const served = store.exchanges.filter(({ reply }) => reply.type === 'served');
      expect(store.check()).toEqual({ violations: [], checkedCount: served.length });

      const withValues = served.filter(({ reply }) => JSON.stringify(reply).includes('"value":"v'));
      if (withValues.length === 0) return;
      const chosen = withValues[choice % withValues.length]!;
      const altered = JSON.stringify(chosen.reply).replace('"value":"v', '"value":"w');
      const reply = JSON.parse(altered) as typeof chosen.reply;
      store.exchanges[store.exchanges.indexOf(chosen)] = { ...chosen, reply };
      expect(store.check().violations[0]?.failure.sent).toBe(chosen.request);
    }),
    { numRuns: 200 },
  );
});
