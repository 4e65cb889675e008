/** Tests the scheduler on virtual time, with jobs that only wait and machines that only report. */
import fc from 'fast-check';

import { OutOfTime } from '../errors';
import type { Machine } from '../machine';
import { pause } from '../wait';
import type { Job } from './job';
import { Scheduler, type SchedulerOptions } from './scheduler';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

function machineWith({
  idleShare = 1,
  ownShare = 0,
  cores = 2,
  freeBytes = 2 ** 33,
} = {}): Machine {
  const cpuTimes = () => {
    const totalMs = performance.now();
    return { idleMs: totalMs * idleShare, ownMs: totalMs * ownShare, totalMs };
  };
  return { cores, cpuTimes, freeBytes: () => freeBytes };
}

interface Span {
  readonly name: string;
  readonly start: number;
  readonly end: number;
  readonly isStopped: boolean;
}

type Spec = Partial<Job> & { readonly name: string; readonly takes?: number };

/** Runs jobs that wait for `takes` seconds (default: the usual ones), and use spare time. */
async function spansOf(specs: readonly Spec[], options: SchedulerOptions = {}) {
  const startMs = performance.now();
  const now = () => (performance.now() - startMs) / 1_000;
  const scheduler = new Scheduler({ machine: machineWith(), ...options });
  const spans: Span[] = [];
  for (const { takes, ...spec } of specs) {
    const { name, seconds = 10, kind = 'fixed' } = spec;
    const run: Job['run'] = async ({ signal, secondsLeft }) => {
      const start = now();
      await pause((takes ?? seconds) * 1_000, signal);
      while (spec.isElastic && secondsLeft() > 1 && !signal.aborted) await pause(500, signal);
      spans.push({ name, start, end: now(), isStopped: signal.reason instanceof OutOfTime });
    };
    scheduler.add({ seconds, kind, run, ...spec });
  }
  await Promise.all([scheduler.run(), jest.runAllTimersAsync()]);
  return spans.sort((a, b) => a.start - b.start);
}

const namesOf = (spans: readonly Span[]) => spans.map(({ name }) => name);
const overlap = (a: Span, b: Span) => a !== b && a.start < b.end && b.start < a.end;
const fixedTests = (count: number, spec: Partial<Spec> = {}): Spec[] =>
  Array.from({ length: count }, (_, i) => ({ name: `s${i}`, ...spec }));

function mostAtOnce(spans: readonly Span[]): number {
  const runningAt = (time: number) => spans.filter(({ start, end }) => start <= time && time < end);
  return Math.max(...spans.map(({ start }) => runningAt(start).length));
}

const anyJobs = fc
  .array(
    fc.record({
      kind: fc.constantFrom('generated' as const, 'fixed' as const),
      seconds: fc.integer({ min: 1, max: 8 }),
      takes: fc.integer({ min: 1, max: 16 }),
      isAlone: fc.boolean(),
      isElastic: fc.boolean(),
      isOptional: fc.boolean(),
    }),
    { maxLength: 10 },
  )
  .map((specs) => specs.map((spec, i) => ({ ...spec, name: `j${i}` })));
const anyMachine = fc
  .record({ idleShare: fc.constantFrom(0, 0.3, 1), cores: fc.integer({ min: 1, max: 4 }) })
  .map(machineWith);

describe('without a deadline', () => {
  it('every job does all its work once, on any machine, and a lone job has no company', () =>
    fc.assert(
      fc.asyncProperty(anyJobs, anyMachine, async (specs, machine) => {
        const spans = await spansOf(specs, { machine });
        expect(namesOf(spans).sort()).toEqual(specs.map(({ name }) => name).sort());
        for (const span of spans) {
          const { takes, isAlone } = specs.find(({ name }) => name === span.name)!;
          expect(span.end - span.start).toBeCloseTo(takes);
          expect(isAlone && spans.some((other) => overlap(span, other))).toBe(false);
        }
      }),
      { numRuns: 30 },
    ));

  it('fixed tests take no CPU time from generated tests, but share an idle machine', async () => {
    const specs: Spec[] = [{ name: 'fixed' }, { name: 'generated', kind: 'generated' }];
    const [first, second] = await spansOf(specs, { machine: machineWith({ idleShare: 0 }) });
    expect([first!.name, second!.start]).toEqual(['generated', first!.end]);
    expect(mostAtOnce(await spansOf(specs))).toBe(2);
  });

  it.each([
    ['two fixed tests per core on a machine without idle time', { idleShare: 0 }, 4],
    ['at most seven per core on a machine that always looks idle', { idleShare: 1 }, 14],
    ['one job at a time when memory is short', { freeBytes: 2 ** 27 }, 1],
  ])('there are %s', async (_, machine, count) => {
    expect(mostAtOnce(await spansOf(fixedTests(30), { machine: machineWith(machine) }))).toBe(
      count,
    );
  });

  it.each([
    ['two', 'the machine is full', { idleShare: 0.1 }, 2],
    ['two', 'this process is full', { ownShare: 0.9, cores: 16 }, 2],
    ['all', 'there is room', {}, 5],
  ])('%s generated tests run at once if %s', async (_, __, machine, count) => {
    const specs = fixedTests(5, { kind: 'generated', seconds: 40 });
    expect(mostAtOnce(await spansOf(specs, { machine: machineWith(machine) }))).toBe(count);
  });

  it.each([
    [2, 'cores are idle', 0.4, undefined],
    [0, 'no core is idle', 0, undefined],
    [0, 'there is a deadline', 0.4, 1_000],
  ])('%d fixed tests pass a waiting generated test if %s', async (count, _, idleShare, limit) => {
    const specs = [...fixedTests(3, { kind: 'generated' }), ...fixedTests(5, { name: 'fixed' })];
    const machine = machineWith({ idleShare, ownShare: 0.9 });
    const spans = await spansOf(specs, { machine, deadlineSeconds: limit });
    expect(spans.filter(({ name, start }) => name === 'fixed' && start < 9)).toHaveLength(count);
  });

  it('a job waits for the job that it follows', async () => {
    const scheduler = new Scheduler({ machine: machineWith() });
    const events: string[] = [];
    const jobOf = (name: string, after?: Job): Job => {
      const run = () => (events.push(name), pause(5_000).then(() => void events.push('end')));
      return { name, kind: 'generated', seconds: 5, after, run };
    };
    const first = jobOf('first');
    scheduler.add(jobOf('second', first), first);
    await Promise.all([scheduler.run(), jest.runAllTimersAsync()]);
    expect(events).toEqual(['first', 'end', 'second', 'end']);
  });

  it('a budget leaves out the optional jobs that would exceed it', async () => {
    const specs = fixedTests(5, { budget: { seconds: 35 }, isOptional: true });
    expect(namesOf(await spansOf(specs, { isSerial: true }))).toEqual(['s0', 's1', 's2']);
  });

  it('an error stops the other jobs, and is thrown when they have ended', async () => {
    const run = () => pause(1_000).then(() => Promise.reject(new Error('broken')));
    const startMs = performance.now();
    const spans = spansOf([
      { name: 'long', takes: 500 },
      { name: 'bad', run },
    ]);
    await expect(spans).rejects.toThrow('broken');
    expect(performance.now() - startMs).toBeLessThan(2_000);
  });
});

describe('with a deadline', () => {
  it('every job ends in time, however wrong its usual duration is', () =>
    fc.assert(
      fc.asyncProperty(anyJobs, anyMachine, fc.nat(60), async (specs, machine, seconds) => {
        const deadlineSeconds = 3 + seconds;
        for (const { end } of await spansOf(specs, { machine, deadlineSeconds }))
          expect(end).toBeLessThanOrEqual(deadlineSeconds);
      }),
      { numRuns: 30 },
    ));

  it('a required job starts and is stopped, but an optional one is left out', async () => {
    const specs = [
      { name: 'optional', seconds: 100, isOptional: true },
      { name: 'required', seconds: 100 },
    ];
    expect(await spansOf(specs, { deadlineSeconds: 60 })).toMatchObject([
      { name: 'required', isStopped: true },
    ]);
  });

  it('elastic jobs share the spare time equally, and leave enough for the others', async () => {
    const elastic = { kind: 'generated', isElastic: true } as const;
    const specs = [{ name: 'a', ...elastic }, { name: 'b', ...elastic }, ...fixedTests(3)];
    const spans = await spansOf(specs, { deadlineSeconds: 245, isSerial: true });
    expect(spans.filter(({ isStopped }) => !isStopped)).toHaveLength(5);
    for (const { start, end } of spans.slice(0, 2)) expect(end - start).toBeCloseTo(100, -1);
  });

  it('a repeat runs only in time that no other job needs', async () => {
    const specs: Spec[] = [
      { name: 'long', seconds: 20 },
      { name: 'measured', seconds: 30, isAlone: true },
      { name: 'repeat', kind: 'repeat', seconds: 30, isOptional: true },
    ];
    expect(namesOf(await spansOf(specs, { deadlineSeconds: 60 }))).toEqual(['long', 'measured']);
    expect(namesOf(await spansOf(specs, { deadlineSeconds: 120 }))).toContain('repeat');
  });
});

it('progress names what is running, even while a job reports nothing', async () => {
  const lines: string[] = [];
  const run: Job['run'] = ({ report }) => (report('talking: 3 faults'), pause(30_000));
  const specs = [
    { name: 'silent', takes: 30 },
    { name: 'talking', run },
  ];
  await spansOf(specs, { onProgress: (text, parts) => lines.push([text, ...parts].join('; ')) });
  expect(lines).toContain('5 s, 0% done; silent; talking: 3 faults');
});

it('the time left follows the pace of a job that is ten times as slow as usual', async () => {
  const lines: string[] = [];
  const run: Job['run'] = async ({ report }) => {
    for (let done = 1; done <= 20; done++)
      await pause(30_000).then(() => report('slow', done / 20));
  };
  await spansOf([{ name: 'slow', seconds: 60, run }], { onProgress: (text) => lines.push(text) });
  expect(lines).toContain('301 s, about 5 min left, 50% done');
});

it('a search with its own limit is not expected to last until a distant deadline', async () => {
  const lines: string[] = [];
  const run: Job['run'] = () => pause(300_000);
  await spansOf([{ name: 'search', isElastic: true, elasticSecondsMax: 300, run }], {
    deadlineSeconds: 14_400,
    onProgress: (text) => lines.push(text),
  });
  expect(lines).toContain('60 s, about 4 min left, 0% done');
});

it('no estimate is shown while its end keeps moving', async () => {
  const lines: string[] = [];
  await spansOf([{ name: 'late', seconds: 1, takes: 60 }], {
    onProgress: (text) => lines.push(text),
  });
  expect(lines.filter((line) => line.includes('left'))).toEqual([]);
});

it('a part has one line, however many jobs it has, and its end is reported once', async () => {
  const lines = new Set<string>();
  const ends: string[] = [];
  await spansOf(
    [1, 2, 3].map((takes) => ({ name: `a${takes}`, part: 'a', takes })),
    { onProgress: (_, parts) => lines.add(parts.join('|')), onPartEnd: (part) => ends.push(part) },
  );
  expect([...lines].at(-1)).toBe('a: 66% done; a3');
  expect(ends).toEqual(['a']);
});

describe('a breadth-first run', () => {
  const parts = ['a', 'b', 'c'];
  const partOf = (part: string, kind: Job['kind'], takes = 500): Spec[] =>
    [0, 1, 2].map((i) => ({ name: part + i, part, kind, takes, isFirstSlice: i === 0 }));
  const specs = [...partOf('c', 'generated'), ...partOf('b', 'fixed'), ...partOf('a', 'generated')];

  it('starts every part at once and in order, even on a machine with no idle time', async () => {
    const machine = machineWith({ idleShare: 0 });
    const spans = await spansOf(specs, { parts, machine, deadlineSeconds: 100 });
    const first = spans.filter(({ start }) => start < 30);
    expect(first.map(({ name, start }) => [name, start])).toEqual([
      ['a0', 0],
      ['b0', 0],
      ['c0', 0],
    ]);
  });

  it('runs more jobs of a part at once if they would not end in time', async () => {
    const tests = Array.from({ length: 40 }, (_, i): Spec => {
      return { name: `b${i}`, part: 'b', kind: 'fixed', seconds: 20, takes: 20, isOptional: true };
    });
    const run: Job['run'] = ({ report, signal }) => (report('a', 1), pause(500_000, signal));
    const search: Spec = { name: 'a', part: 'a', kind: 'generated', run };
    const options = { parts, machine: machineWith({ idleShare: 0 }), deadlineSeconds: 400 };
    const names = namesOf(await spansOf([search, ...tests], options));
    expect(names).toEqual(expect.arrayContaining(tests.map(({ name }) => name)));
  });

  it('gives a part no further jobs while this process lags', async () => {
    const tests = Array.from({ length: 5 }, (_, i): Spec => {
      return { name: `b${i}`, part: 'b', kind: 'generated', seconds: 40, takes: 190 };
    });
    const machine = machineWith({ idleShare: 0.5, ownShare: 1 });
    const spans = await spansOf(tests, { parts, machine, deadlineSeconds: 600 });
    expect(spans.filter(({ start }) => start < 190)).toHaveLength(2);
  });

  it.each([
    [0, 10],
    [1, 100],
  ])(
    'on a busy machine, with an own load of %i, resumes optional tests at %i s',
    async (ownShare, start) => {
      const work: Spec = { name: 'a', part: 'a', kind: 'generated', takes: 100 };
      const tests = fixedTests(2).map((test) => ({ ...test, part: 'b', isOptional: true }));
      const machine = machineWith({ idleShare: 0, ownShare });
      const spans = await spansOf([work, ...tests], { parts, machine, deadlineSeconds: 600 });
      expect(Math.max(...spans.map((span) => span.start))).toBeCloseTo(start, 0);
    },
  );

  it('stops a slow part in time for the others, if they run one at a time', async () => {
    const spans = await spansOf(specs, { parts, isSerial: true, deadlineSeconds: 100 });
    expect(namesOf(spans)).toEqual(['a0', 'b0', 'c0']);
    for (const { start, end } of spans) expect(end - start).toBeGreaterThanOrEqual(9);
  });

  it('stops a slow part sooner for a part with more weight', async () => {
    const heavy = { ...partOf('b', 'generated', 100)[0]!, seconds: 10, weight: 12 };
    const options = { parts, isSerial: true, deadlineSeconds: 600 };
    const spans = await spansOf([partOf('a', 'generated', 1_000)[0]!, heavy], options);
    expect(spans.map(({ isStopped }) => isStopped)).toEqual([true, false]);
  });

  it.each([
    ['the other parts have had their slices', 12, 1_000, 12],
    ['a slow part has run for a while', 500, 1_000, 30],
    ['half of the time is up', 500, 40, 18],
  ])('lets a search shrink once %s', async (_, takes, deadlineSeconds, expected) => {
    let seconds = 0;
    const run: Job['run'] = async ({ turn }) => {
      for (; !turn!.mayShrink(true); seconds += 0.5) await pause(500);
    };
    const search = { name: 'search', part: 'a', isFirstSlice: true, run };
    await spansOf([search, partOf('b', 'fixed', takes)[0]!], { parts, deadlineSeconds });
    expect(seconds - expected).toBeGreaterThanOrEqual(0);
    expect(seconds - expected).toBeLessThanOrEqual(0.5);
  });
});

it('a priority orders the jobs of one kind only', async () => {
  const specs: Spec[] = [
    { name: 'low' },
    { name: 'high', priority: 9 },
    { name: 'generated', kind: 'generated' },
  ];
  expect(namesOf(await spansOf(specs, { isSerial: true }))).toEqual(['generated', 'high', 'low']);
});

it.each([
  [5, 5],
  [100, 30],
])('a basic job of %i s holds back a search for %i s', async (takes, start) => {
  const spans = await spansOf([
    { name: 'search', kind: 'generated' },
    { name: 'basic', isBasic: true, takes },
  ]);
  expect(spans.find(({ name }) => name === 'search')!.start).toBeCloseTo(start, 0);
});

it.each([
  [undefined, [60, 60]],
  [15, [15, 5]],
])(
  'with shrinkSeconds %s, two severe failures 10 s apart get %j s',
  async (shrinkSeconds, expected) => {
    const scheduler = new Scheduler({ machine: machineWith(), parts: ['a'], shrinkSeconds });
    const seconds: number[] = [];
    const run: Job['run'] = async ({ turn }) => {
      seconds.push(turn!.shrinkMsLeft(true) / 1_000);
      await pause(10_000);
      seconds.push(turn!.shrinkMsLeft(true) / 1_000);
    };
    scheduler.add({ name: 'a', kind: 'generated', seconds: 10, run });
    await Promise.all([scheduler.run(), jest.runAllTimersAsync()]);
    expect(seconds).toEqual(expected);
  },
);
