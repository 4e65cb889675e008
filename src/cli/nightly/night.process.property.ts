/**
 * Runs series of nights in which steps, the disk, the clock and the webhook fail, and signals come.
 * The steps are stand-ins; the folder, its lock and the webhook are real.
 */
import { once } from 'node:events';
import fs from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import fc from 'fast-check';

import { propertyRuns } from '../../../properties/setup/propertyRuns';
import { FakeJob, stepThatIs, type FakeStep } from './testing/fakeJob';

const HOOK = 'Zq7Wv3-Xk9Jm5';
const PASSWORD = 'Pw4Tn8-Hc2Ld6';
const stepCounts = { advise: 1, drill: 1, tests: 2 };
type Part = keyof typeof stepCounts;

const endings = {
  passes: stepThatIs('ok'),
  fails: stepThatIs('fail'),
  'is inconclusive': stepThatIs('unknown'),
  'leaves nothing': () => ({}),
  'prints garbage': () => ({ lines: ['{"members":'] }),
  'is refused': () => ({ code: 64, stderr: `cannot log in with ${PASSWORD}` }),
  'is killed': () => ({ code: null, killedBy: 'SIGKILL' }),
  'crashes after a pass': (step) => ({ ...stepThatIs('ok')(step), code: 70 }),
  'hangs after a pass': (step) => ({ ...stepThatIs('ok')(step), stoppedFor: 'time' }),
  'cannot be started': () => {
    throw new Error('spawn EAGAIN');
  },
  'gets SIGTERM': (step) => {
    process.emit('SIGTERM', 'SIGTERM');
    return { ...stepThatIs('ok')(step), stoppedFor: 'stop' };
  },
} satisfies Record<string, FakeStep>;

function rarely<T>(usual: T, unusual: fc.Arbitrary<T>, weight: number): fc.Arbitrary<T> {
  return fc.oneof({ arbitrary: fc.constant(usual), weight }, unusual);
}

type Ending = keyof typeof endings;

const step = fc.record({
  ending: rarely<Ending>('passes', fc.constantFrom(...(Object.keys(endings) as Ending[])), 3),
  jumpHours: rarely(0, fc.constantFrom(-100, 100), 8),
});

const nights = fc.array(
  fc.record({
    name: fc.constantFrom('prod', 'prod', 'staging'),
    parts: fc.subarray<Part>(['advise', 'drill', 'tests'], { minLength: 1 }),
    steps: fc.array(step, { minLength: 4, maxLength: 4 }),
    hoursLater: fc.constantFrom(24, 24, 1, 0, -1, -120, 120, -9_000, 9_000),
    /** The disk is full from this write on. */
    fullFrom: rarely(Infinity, fc.nat(60), 3),
    statuses: rarely([], fc.array(fc.constantFrom(429, 500, 503, 404), { maxLength: 3 }), 2),
  }),
  { minLength: 1, maxLength: 4 },
);

type NightPlan = (typeof nights extends fc.Arbitrary<infer Plans> ? Plans : never)[number];

let statuses: number[] = [];
let posts: { readonly status: number; readonly message: string }[] = [];
const chat = createServer((request, response) => {
  void text(request).then((body) => {
    const status = statuses.shift() ?? 200;
    posts.push({ status, message: (JSON.parse(body) as { text: string }).text });
    response.writeHead(status, { 'retry-after': '0.001' }).end();
  });
});
beforeAll(() => once(chat.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => void chat.close());

/** Makes all writes fail from this one on, until the result is disposed of. */
function fillDisk(fullFrom: number): Disposable & { readonly wasFull: () => boolean } {
  let count = 0;
  const spies = (['writeFileSync', 'appendFileSync', 'mkdirSync'] as const).map((name) => {
    const real = fs[name] as (...parameters: unknown[]) => undefined;
    return jest.spyOn(fs, name).mockImplementation((...parameters: unknown[]) => {
      if (count++ < fullFrom) return real(...parameters);
      throw Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' });
    });
  });
  return {
    wasFull: () => count > fullFrom,
    [Symbol.dispose]: () => spies.forEach((spy) => spy.mockRestore()),
  };
}

async function runNight(job: FakeJob, plan: NightPlan): Promise<[code: unknown, isFull: boolean]> {
  const { port } = chat.address() as AddressInfo;
  const line =
    `reference --name=${plan.name} --only=${plan.parts.join()} --backup=a.db ` +
    `--observe=127.0.0.1:1 --user=reader:${PASSWORD} --webhook=http://127.0.0.1:${port}/${HOOK} ` +
    `--metrics-file=${job.root}/night.prom`;
  [statuses, posts] = [[...plan.statuses], []];
  job.shiftClock(plan.hoursLater);
  using disk = fillDisk(plan.fullFrom);
  const fake: FakeStep = (options) => {
    const { ending, jumpHours } = plan.steps[job.steps.length - 1]!;
    job.shiftClock(jumpHours);
    return endings[ending](options);
  };
  return [await job.night(line, fake).catch((error: Error) => error.name), disk.wasFull()];
}

async function checkNight(job: FakeJob, plan: NightPlan): Promise<void> {
  const [code, isFull] = await runNight(job, plan);
  const kinds = plan.parts.flatMap((part) => Array<Part>(stepCounts[part]).fill(part));
  const ends = kinds.map((part, i) => ({ part, ending: plan.steps[i]!.ending }));
  // A defect of the build fails only the first night that finds it.
  const isPass = ({ part, ending }: (typeof ends)[number]): boolean =>
    ending === 'passes' || (part === 'tests' && ending === 'fails');
  if (!ends.every(isPass)) expect(code).not.toBe(0);
  if (!isFull && ends.every(({ ending }) => ending === 'passes')) expect(code).toBe(0);
  expect([0, 1, 2, 130, 'UsageError']).toContain(code);
  expect(posts.length).toBeGreaterThan(0);
  if (!plan.statuses.includes(404)) expect(posts.at(-1)!.status).toBe(200);
  for (const { message } of posts) expect(message.includes('No new findings')).toBe(code === 0);
  if (!isFull) expect(job.read('night.prom')).toContain(`"${plan.name}"} ${Number(code === 0)}\n`);
  const files = fs.readdirSync(job.root, { recursive: true, encoding: 'utf8' });
  const stored = files.filter((file) => /\.(?:html|json|log|md|prom|xml)$/.test(file));
  const outputs = [job.output, JSON.stringify(posts), ...stored.map((file) => job.read(file))];
  expect(outputs.filter((one) => one.includes(HOOK) || one.includes(PASSWORD))).toEqual([]);
}

it('a night exits with 0 only if each part has passed tonight, and always posts', async () => {
  const property = fc.asyncProperty(nights, async (plans) => {
    using job = new FakeJob();
    for (const plan of plans) await checkNight(job, plan);
  });
  await fc.assert(property, { numRuns: propertyRuns(60) });
}, 900_000);
