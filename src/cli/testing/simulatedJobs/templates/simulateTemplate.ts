/** Draws two builds and a user's past, runs a CI template on them, and judges its exit code. */
import fc from 'fast-check';

import { Random } from '../../../../../chaos/time/random';
import type { RunReport } from '../../../../../reports';
import type { Excuse } from '../../../../../reports/result/excuses';
import { fakeDefects, type FakeDefect } from './defects';
import { FakeBuild, type Conditions } from './fakeBuild';
import { templateLine, Workplace } from './workplace';

/** The rates of the one defect in which the builds differ: on the target, and on the baseline. */
const changes = {
  none: [0, 0],
  tenfold: [0.5, 0.05],
  new: [1, 0],
  fix: [0, 1],
  once: ['x', 0],
} as const;

/** The commands with which the user has accepted findings before, or the entry that they wrote. */
const acceptances = {
  nothing: '',
  'a run': 'verify --only api,explore,workloads,watch-ids-used-again --cases 20',
  'the table': 'verify --only api',
  'a check': '- { promise: kv/linearizable, reason: a check, until: 2099-01-01 }',
  'torn transactions': '- { finding: torn, reason: torn, until: 2099-01-01 }',
  'a request': '- { finding: wrong-response, reason: a request, until: 2099-01-01 }',
};

export interface TemplateJob extends Conditions {
  readonly template: 'pull request' | 'night' | 'unchanged nights';
  readonly minutes: number;
  /** The first is the one that changes. The others have the `oldRates` on both builds. */
  readonly defects: readonly FakeDefect[];
  readonly oldRates: readonly number[];
  readonly change: keyof typeof changes;
  readonly accepted: keyof typeof acceptances;
  /** Whether an unchanged build has replaced another, which is then its baseline. Default false. */
  readonly hasPrevious?: boolean;
}

const jobs: fc.Arbitrary<TemplateJob> = fc
  .constantFrom(
    'pull request',
    'pull request',
    'pull request',
    'night',
    'night',
    'unchanged nights',
  )
  .chain((template) =>
    fc.record({
      template: fc.constant(template),
      minutes: fc.constantFrom(10, 20, 20),
      slowness: fc.constantFrom(1, 1, 1.5),
      stall: fc.option(
        fc.record({ from: fc.integer({ min: 1, max: 90 }), length: fc.constant(1) }),
        { nil: undefined, freq: 2 },
      ),
      defects: fakeDefects(template !== 'pull request'),
      oldRates: fc.array(fc.constantFrom(1, 1, 1, 1, 0.8, 0.5, 0.3, 0.1, 0.05), {
        minLength: 1,
        maxLength: 3,
        size: 'max',
      }),
      change:
        template === 'unchanged nights'
          ? fc.constant('none')
          : fc.constantFrom('none', 'none', 'none', 'tenfold', 'tenfold', 'tenfold', 'new', 'fix'),
      accepted: fc.constantFrom(
        'nothing',
        'a run',
        'a run',
        ...(Object.keys(acceptances) as TemplateJob['accepted'][]),
      ),
      hasPrevious: fc.boolean(),
    }),
  );

export function drawJob(seed: number): TemplateJob {
  return fc.sample(fc.noBias(jobs), { seed, numRuns: 1 })[0]!;
}

export interface TemplateRun {
  readonly code: number;
  /** What the run had before it, by the truth. */
  readonly truth: string;
  /** Why its failures were excused, if it is green. */
  readonly excuses: readonly Excuse['reason'][];
  readonly report: RunReport;
  readonly output: string;
}

export async function simulateTemplate(job: TemplateJob, seed: number): Promise<TemplateRun> {
  const {
    template,
    defects: [changed, ...old],
    oldRates,
    change,
    accepted,
  } = job;
  using place = new Workplace();
  // The published rates depend on this exact seed.
  const random = new Random(`story ${seed}`);
  const buildOf = (side: 0 | 1): FakeBuild => {
    const rates = new Map<FakeDefect, number | string>(
      oldRates.map((rate, i) => [old[i]!, rate]),
    ).set(changed!, changes[change][side]);
    return new FakeBuild(rates, job, random);
  };
  place.write('change.diff', '+++ b/a.go\n@@ -0,0 +1 @@\n+a()\n');
  place.write('nights/.accepted/flags', '--snapshot-count=10000');
  for (const folder of ['base/bin', 'nights/.accepted']) place.write(`${folder}/etcd`, 'old');
  place.write('branch/bin/etcd', template === 'unchanged nights' ? 'old' : 'new');
  if (job.hasPrevious && template === 'unchanged nights') {
    place.write('nights/.accepted/previous/etcd', 'older');
    place.write('nights/.accepted/previous/flags', '--snapshot-count=10000');
  }
  const acceptance = acceptances[accepted];
  const past = buildOf(1);
  const isCommand = acceptance.startsWith('verify');
  place.write('known.yaml', isCommand ? '' : acceptance);
  if (isCommand)
    await place.crucible(
      `${acceptance} etcd:branch/bin/etcd --seed past --known known.yaml --update-known --out past`,
      past,
    );
  if (template === 'unchanged nights') {
    await night(place, job, `${seed}-before`, [past, buildOf(1)]);
    // This is the command that the message of that night suggests.
    if (accepted !== 'nothing')
      await place.crucible('report nights --known known.yaml --update-known');
  }
  const builds = [buildOf(0), buildOf(1)] as const;
  const run = await (template === 'pull request' ? pullRequest : night)(
    place,
    job,
    String(seed),
    builds,
  );
  const excuses = run.code === 0 ? [...new Set(run.excuses)] : [];
  return { ...run, excuses, truth: truthOf(job, builds[0].seen, past.seen) };
}

type Builds = readonly [target: FakeBuild, baseline: FakeBuild];

async function pullRequest(
  place: Workplace,
  { minutes }: TemplateJob,
  seed: string,
  builds: Builds,
) {
  const values = { $GITHUB_RUN_ID: seed, '--minutes 20': `--minutes ${minutes}` };
  const line = templateLine('pull-request.yml', 'verify etcd', values);
  const code = await place.crucible(line, ...builds);
  const report = place.result();
  const excuses = report.properties.flatMap(({ excuse }) => excuse?.reason ?? []);
  return { code, report, excuses, output: place.output };
}

async function night(place: Workplace, { minutes }: TemplateJob, seed: string, builds: Builds) {
  const line = templateLine('nightly.sh', 'nightly "etcd:', {
    $name: 'prod',
    $etcd: 'branch/bin',
    $flags: '--snapshot-count=10000',
  });
  place.nextDay();
  const code = await place.crucible(
    `${line} --search-minutes ${minutes} --seed ${seed}`,
    ...builds,
  );
  const report = place.result(`nights/${place.day}`);
  return { code, report, excuses: place.excusesOfNight(), output: place.output };
}

function truthOf(
  job: TemplateJob,
  seen: readonly FakeDefect[],
  seenBefore: readonly FakeDefect[],
): string {
  const { template, change, accepted } = job;
  const changed = job.defects[0]!;
  if (change === 'none' || change === 'fix') {
    // A night is meant to fail once for each defect that is worse than a deviation of the API.
    const isNews =
      template !== 'pull request' && seen.some((one) => isSevere(one) && !seenBefore.includes(one));
    if (template === 'unchanged nights') {
      const kind = job.hasPrevious ? 'with a previous build' : 'of the only build';
      return `a second night ${kind}${isNews ? ' first saw a severe defect' : ''}`;
    }
    if (isNews) return 'a night first saw an old, severe defect';
    return change === 'fix' ? 'a fix' : 'equal builds';
  }
  if (!seen.includes(changed)) return 'no test met the change';
  const byEntry: Partial<Record<TemplateJob['accepted'], string>> = {
    'a run': 'listed race',
    'the table': 'listed race',
    ...(template === 'pull request' && {
      'a check': 'missed events',
      'torn transactions': 'unordered transactions',
      'a request': 'row of an option',
    }),
  };
  // An entry without a plan accepts every failure with its signature.
  const isAccepted = (one: FakeDefect): boolean =>
    one === changed ||
    (one.finding !== undefined && one.finding.signature === changed.finding?.signature);
  if (byEntry[accepted] === changed.name || seenBefore.some(isAccepted))
    return 'the user has accepted the change';
  return change === 'new' ? 'saw a new defect' : 'saw 50% against 5%';
}

function isSevere({ finding, planted }: FakeDefect): boolean {
  const mild = ['wrong', 'wrongByRequest'];
  return finding !== undefined || planted?.symptoms.some((one) => !mild.includes(one)) === true;
}
