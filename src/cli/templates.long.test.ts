/** Runs the CI templates on fake builds. docs/benchmarks.md has the rates of drawn jobs. */
import { Random } from '../../chaos/time/random';
import { findingKinds, findingOf } from '../../models';
import type { Excuse } from '../../reports/result/excuses';
import { fixedDefects, type FakeDefect } from './testing/simulatedJobs/templates/defects';
import { FakeBuild } from './testing/simulatedJobs/templates/fakeBuild';
import {
  simulateTemplate,
  type TemplateJob,
} from './testing/simulatedJobs/templates/simulateTemplate';
import { Workplace } from './testing/simulatedJobs/templates/workplace';

const all: readonly FakeDefect[] = [
  ...fixedDefects,
  { name: 'wrong deletes', planted: { trigger: ['delete'], symptoms: ['wrong'] } },
  { name: 'panic', planted: { trigger: ['delete'], symptoms: ['panic'] } },
  { name: 'race', planted: { trigger: ['partition'], symptoms: ['missed'] } },
  { name: 'nothing' },
];
const named = (name: string): FakeDefect => all.find((one) => one.name === name)!;

/** The first defect is the one that may change, and both builds always have the second. */
function jobOf(changed: string, old: string, more: Partial<TemplateJob> = {}): TemplateJob {
  const usual = { template: 'pull request', change: 'none', accepted: 'nothing' } as const;
  const defects = [{ ...named(changed) }, named(old)];
  return { ...usual, minutes: 10, slowness: 1, oldRates: [1], defects, ...more };
}

/** The compiler asks for a job of each new reason. */
const green: Readonly<Record<Excuse['reason'], readonly TemplateJob[]>> = {
  entry: [
    jobOf('nothing', 'missed events', { accepted: 'a run' }),
    jobOf('nothing', 'panic', { accepted: 'a run' }),
    jobOf('nothing', 'wrong deletes', { accepted: 'a run' }),
    jobOf('nothing', 'missed events', { accepted: 'a check' }),
    jobOf('nothing', 'unordered transactions', { accepted: 'torn transactions' }),
  ],
  trigger: [jobOf('nothing', 'row of an option', { accepted: 'a request' })],
  release: [jobOf('nothing', 'listed race', { accepted: 'the table' })],
  consequence: [jobOf('nothing', 'lost writes')],
  baseline: ['wrong deletes', 'saved situation', 'row of events', 'coded situation'].map((old) =>
    jobOf('nothing', old),
  ),
  rare: [
    jobOf('listed race', 'nothing', { change: 'once' }),
    jobOf('other missed events', 'missed events', { change: 'once', minutes: 20 }),
  ],
  earlierNight: [jobOf('nothing', 'lost writes', { template: 'unchanged nights' })],
  apiDeviation: [jobOf('nothing', 'wrong deletes', { template: 'night' })],
};

it.each(Object.entries(green).flatMap(([reason, all]) => all.map((one) => [reason, one] as const)))(
  'a run that saw a failure is green with the excuse %s (%#)',
  async (reason, job) => {
    const { code, excuses } = await simulateTemplate(job, 1);
    expect([code, excuses]).toEqual([0, expect.arrayContaining([reason])]);
  },
);

it('a timeout that does not recur is no failure, and needs no excuse', async () => {
  const stall = { from: 9, length: 1 };
  const { code, excuses, report } = await simulateTemplate(
    jobOf('nothing', 'nothing', { stall }),
    1,
  );
  expect([code, excuses]).toEqual([0, []]);
  expect(report.properties.flatMap(({ evidence }) => Object.keys(evidence.counts ?? {}))).toEqual(
    expect.arrayContaining(['inconclusive', 'inconclusive cases']),
  );
});

it.each([
  ['missed events', 'row of events', { accepted: 'the table' }],
  ['missed events', 'other missed events', {}],
  ['other missed events', 'missed events', { template: 'night' }],
  ['wrong deletes', 'row of an option', { accepted: 'a run' }],
  ['row of events', 'row of an option', {}],
  ['saved situation', 'lost writes', {}],
  ['listed race', 'nothing', {}],
  ['listed race', 'nothing', { accepted: 'the table' }],
] as const)('new %s fail the run, beside the old %s and with %j', async (changed, old, more) => {
  expect((await simulateTemplate(jobOf(changed, old, { ...more, change: 'new' }), 1)).code).toBe(1);
});

it('a first night fails for a finding that is neither a loss nor a crash', async () => {
  expect(
    (await simulateTemplate(jobOf('nothing', 'missed events', { template: 'night' }), 1)).code,
  ).toBe(1);
});

it.each([
  [true, 1],
  [false, 0],
])(
  'a deviation that one night missed is a regression if the previous build is kept: %s',
  async (hasPrevious, code) => {
    const more = { template: 'unchanged nights', change: 'new', hasPrevious } as const;
    expect((await simulateTemplate(jobOf('wrong deletes', 'nothing', more), 1)).code).toBe(code);
  },
);

describe('a comparison with --minutes 10', () => {
  it('goes on until a rare race is decided', async () => {
    const job = jobOf('other missed events', 'missed events', { change: 'once' });
    const { code, report } = await simulateTemplate(job, 1);
    expect([code, report.seconds > 600]).toEqual([0, true]);
  });

  it('leaves a failure that never recurs undecided, within four times that time', async () => {
    const { code, report } = await simulateTemplate(
      jobOf('coded situation', 'nothing', { change: 'once' }),
      1,
    );
    expect([code, report.seconds <= 4 * 600]).toEqual([2, true]);
  });

  it.each([
    ['none', 0],
    ['new', 1],
  ] as const)('ends on time if the change is %s', async (change, expected) => {
    const { code, report } = await simulateTemplate(
      jobOf('missed events', 'lost writes', { change }),
      1,
    );
    expect([code, report.seconds <= 600]).toEqual([expected, true]);
  });
});

describe('a run of single tests', () => {
  const buildWith = (...rates: [FakeDefect, number | string][]) =>
    new FakeBuild(new Map(rates), { slowness: 1 }, new Random('single'));
  const BUILDS = 'verify etcd:branch/etcd --baseline etcd:base/etcd --seed 1';

  it("fails for a regression that only the baseline's own search has met", async () => {
    using place = new Workplace();
    const defect = named('missed events');
    const builds = [buildWith([defect, '.'.padEnd(99, 'x')]), buildWith([defect, 'x'])] as const;
    expect(await place.crucible(`${BUILDS} --only kv`, ...builds)).toBe(1);
    expect(place.result().baseline!.findings).toMatchObject([{ outcome: 'regression' }]);
  });

  it('reruns the request of a wrong row on both builds, if known.yaml names others', async () => {
    using place = new Workplace();
    const [old, row] = [named('missed events'), named('row of an option')];
    await place.crucible(
      'verify etcd --only kv --known known.yaml --update-known',
      buildWith([old, 1]),
    );
    const line = `${BUILDS} --only api,requests --known known.yaml --minutes 10`;
    expect(await place.crucible(line, buildWith([row, 1]), buildWith([row, 1]))).toBe(0);
  });

  it('announces a panic only until it is accepted', async () => {
    using place = new Workplace();
    const line = 'verify etcd --only explore --cases 20 --seed 1 --known known.yaml';
    await place.crucible(`${line} --update-known`, buildWith([named('panic'), 1]));
    expect(place.output).toContain('FOUND');
    expect(await place.crucible(line, buildWith([named('panic'), 1]))).toBe(0);
    expect(place.output).not.toContain('FOUND');
  });

  it('finishes a long record after its tests', async () => {
    using place = new Workplace();
    const line = `${BUILDS} --only api --minutes 2`;
    expect(await place.crucible(line, buildWith(), buildWith())).toBe(0);
    expect(place.output).toContain('its other parts wait until the tests have ended');
    expect(place.result().baseline!.record!.omitted).toBeUndefined();
  });

  it('is inconclusive if even its overtime leaves out a part of the record', async () => {
    using place = new Workplace();
    const line = `${BUILDS} --only api --minutes 0.5`;
    expect(await place.crucible(line, buildWith(), buildWith())).toBe(2);
    expect(place.result().baseline!.record!.omitted).toBeDefined();
  });

  it('gives an old copy of nightly.sh the time that the new one has', async () => {
    const [copied, current] = [buildWith(), buildWith()];
    const limits = [
      [copied, '--minutes 1'],
      [current, '--search-minutes 1 --minutes 240'],
    ] as const;
    for (const [build, limit] of limits) {
      using place = new Workplace();
      for (const file of ['accepted/etcd', 'branch/etcd']) place.write(file, 'same');
      place.write('accepted/flags', '');
      const night = `chaos explore kill etcd:branch/etcd --baseline accepted:accepted --seed 1`;
      expect(await place.crucible(`${night} ${limit}`, build, buildWith())).toBe(0);
    }
    expect(copied.log).toEqual(current.log);
  });

  it('does not deny an accepted regression in its headline', async () => {
    using place = new Workplace();
    place.write('known.yaml', '- missed');
    const builds = [buildWith([named('missed events'), 1]), buildWith()] as const;
    expect(await place.crucible(`${BUILDS} --only kv --known known.yaml`, ...builds)).toBe(0);
    expect(place.output).toContain('Only accepted regressions against the baseline');
  });

  it('lists a fix', async () => {
    using place = new Workplace();
    const old = buildWith([named('missed events'), 1]);
    expect(await place.crucible(`${BUILDS} --only kv`, buildWith(), old)).toBe(0);
    expect(place.result().baseline!.findings).toMatchObject([{ outcome: 'fixed' }]);
  });

  it('says what it could run only on the baseline', async () => {
    using place = new Workplace();
    const [target, baseline] = [buildWith(), buildWith()];
    target.features = target.features.filter((name) => name !== 'quota');
    target.skipped.add('stored-leases').add('stored-peer-urls');
    baseline.skipped.add('stored-peer-urls');
    expect(await place.crucible(`${BUILDS} --only situations`, target, baseline)).toBe(0);
    expect(place.result().baseline!.onlyOnBaseline).toEqual([
      'generated tests with quota',
      expect.stringMatching(/^stored-leases .*lacks a flag/),
    ]);
    expect(place.output).toContain('Could run only on the baseline');
  });

  describe.each([
    ['fails', 1, 0, 0],
    ['passes', 0, 1, 2],
  ])('with a listed defect whose saved plan %s', (_, rate, ofKnown, ofBaseline) => {
    const finding = findingOf(findingKinds.diverged, {
      observed: 'a',
      traits: ['response of roleGet', 'grantPermission'],
    });
    const alike = { name: 'alike', tests: ['kv'], check: 'generated-cases', finding };
    const saved = { name: 'saved', tests: ['permissions-that-change'], finding };

    it(`exits with ${ofKnown} if that defect is accepted`, async () => {
      using place = new Workplace();
      place.write('known.yaml', '- etcd-io/etcd#21845');
      const build = buildWith([alike, 1], [saved, rate]);
      expect(await place.crucible('verify etcd --only kv --known known.yaml', build)).toBe(ofKnown);
    });

    it(`exits with ${ofBaseline} if only the target shows it, and only once`, async () => {
      using place = new Workplace();
      const builds = [buildWith([alike, 'x']), buildWith([alike, 0], [saved, rate])] as const;
      expect(await place.crucible(`${BUILDS} --only kv`, ...builds)).toBe(ofBaseline);
    });
  });
});
