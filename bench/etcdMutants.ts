/**
 * Measures how many random small bugs in etcd's server the generated cases of a default run notice.
 *
 *   npm run bench -- etcdMutants [--seed TEXT] [--count N | --mutants LIST] [--etcd VERSION]
 *
 * The seed chooses the sample and the cases. A mutant is `caught` if a case fails with a symptom
 * that the unchanged build shows in no case. It is `missed` if only the plans of a record show it.
 * It needs Go, and prints a JSON line for each mutant, and one with the sums.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import fc from 'fast-check';

import { openBuild, type OpenedBuild } from '../chaos/plans/search/openBuild';
import { fieldsThatDiffer } from '../chaos/suites/record/differences';
import { Recording, type Part, type PartContext } from '../chaos/suites/record/facts';
import { planParts } from '../chaos/suites/record/parts/plans';
import { mergedRuns } from '../chaos/suites/record/stored/mergedRuns';
import { plans } from '../chaos/plans/draw/drawPlan';
import type { Plan } from '../chaos/plans/format/plan';
import { isSelfExplaining, type Symptom } from '../chaos/plans/format/symptoms';
import type { Failure } from '../chaos/plans/execute/failure';
import type { Executor } from '../chaos/plans/execute/executor';
import { ConcurrencyLimiter } from '../chaos/time/schedule/limiter';
import { Random } from '../chaos/time/random';
import { CASES_DEFAULT } from '../chaos/suites/searches/explore/explore';
import { GroupTests, type Trial } from './etcdMutants/groupTests';
import { buildMutatedEtcd } from './etcdMutants/mutatedEtcd';
import { printJson } from './measure';

const { values: flags } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '100' },
    mutants: { type: 'string' },
    etcd: { type: 'string', default: '3.7.5' },
  },
});

const NO_START = 'the cluster does not start';
/** As while a search shrinks, a wait fails sooner than usual. */
const PATIENCE_MS = 8_000;
const COMPARED_RUNS = 5;
const { signal } = new AbortController();
const scratch = mkdtempSync(join(tmpdir(), 'crucible-mutants-'));
const turns = new ConcurrencyLimiter();
let fileCount = 0;

const { binary, mutants: allMutants } = buildMutatedEtcd(flags.etcd, scratch);
const etcdAt = (path: string) => ({ kind: 'etcd', runtime: 'process', binary: path }) as const;

/** A script sets the variable, because a target's own variables would all be masked as secrets. */
function executorWith(build: OpenedBuild, variable: string): Executor {
  const script = join(scratch, `etcd-${++fileCount}`);
  writeFileSync(script, `#!/bin/sh\n${variable} exec '${binary}' "$@"\n`, { mode: 0o755 });
  return build.executorUntil(signal, etcdAt(script));
}

const executorOf = (build: OpenedBuild, mutants: readonly number[]): Executor =>
  executorWith(build, `MUTANT='${mutants.join(' ')}'`);

/** Does some work on the unchanged build, and returns the mutants whose places it reaches. */
async function reachedBy(
  build: OpenedBuild,
  work: (executor: Executor) => Promise<unknown>,
): Promise<ReadonlySet<number>> {
  const file = join(scratch, `hits-${++fileCount}`);
  await turns.take(() => work(executorWith(build, `MUTANT_HITS='${file}'`)));
  return new Set(readFileSync(file, 'utf8').split('\n').map(Number));
}

async function caseTrials(build: OpenedBuild, drawn: readonly Plan[]): Promise<readonly Trial[]> {
  const known = new Set<Symptom>();
  const ignoring = (plan: Plan): Plan => ({
    ...plan,
    ignores: [...known].filter(isSelfExplaining),
  });
  const learn = ({ symptom, actual }: Failure): boolean => {
    if (!known.has(symptom)) console.error(`unchanged: ${symptom}: ${actual.slice(0, 200)}`);
    return Boolean(known.add(symptom));
  };
  const trialOf = async (plan: Plan): Promise<Trial> => ({
    reached: await reachedBy(build, async (executor) => {
      const { failure } = await executor.run(ignoring(plan), { isKnown: learn });
      if (failure !== undefined) learn(failure);
    }),
    run: async (mutants) => {
      const options = {
        isKnown: ({ symptom }: Failure) => known.has(symptom),
        patienceMs: PATIENCE_MS,
      };
      const { failure, doubt, stepCount } = await executorOf(build, mutants).run(
        ignoring(plan),
        options,
      );
      const isNew = failure !== undefined && !known.has(failure.symptom);
      if (isNew && mutants.length === 0) learn(failure);
      if (failure !== undefined) return isNew ? failure.symptom : undefined;
      return doubt !== undefined && stepCount === 0 ? NO_START : undefined;
    },
  });
  return Promise.all(drawn.map(trialOf));
}

/** As with `--baseline`, a difference must last through more runs. */
async function comparisonTrial(build: OpenedBuild, part: Part): Promise<Trial> {
  const record = async (executor: Executor): Promise<Recording> => {
    const recording = new Recording();
    const open = () => Promise.resolve<OpenedBuild>({ ...build, executorUntil: () => executor });
    await part.record(recording, { open, signal } as PartContext);
    return recording;
  };
  const baseline: Recording[] = [];
  const reached = await reachedBy(build, async (executor) => baseline.push(await record(executor)));
  const run: Trial['run'] = async (mutants) => {
    let field: string | undefined;
    for (let at = 0; at < COMPARED_RUNS; at++) {
      baseline[at] ??= await record(executorOf(build, []));
      const { facts } = await record(executorOf(build, mutants));
      [field] = [...mergedRuns(baseline).facts].flatMap(([key, { seen }]) =>
        fieldsThatDiffer(seen, facts.get(key)?.seen ?? {}),
      );
      if (field === undefined) break;
    }
    return field;
  };
  return { reached, run };
}

async function measure(): Promise<void> {
  const options = { profile: 'etcd', directory: join(scratch, 'runs'), signal } as const;
  const build = await openBuild(etcdAt(binary), options);
  const seed = new Random(flags.seed).integer(2 ** 31);
  const size = { minLength: Number(flags.count), maxLength: Number(flags.count) };
  const sample =
    flags.mutants?.split(',').map(Number) ??
    fc.sample(
      fc.noBias(
        fc.shuffledSubarray(
          allMutants.map(({ id }) => id),
          size,
        ),
      ),
      { seed, numRuns: 1 },
    )[0]!;
  const drawn = fc.sample(plans(build.scope), { seed, numRuns: CASES_DEFAULT });
  // The cheap cases come first, since the first ones run most often.
  const costOf = ({ cluster, steps }: Plan): number => cluster.members * steps.length;
  const cases = await caseTrials(
    build,
    drawn.sort((a, b) => costOf(a) - costOf(b)),
  );
  const onFound = (id: number, failure: string): void => console.error(`mutant ${id}: ${failure}`);
  const caught = await new GroupTests(onFound).run(cases, sample);
  const comparisons = await Promise.all(
    Object.values(planParts(false))
      .flat()
      .map((part) => comparisonTrial(build, part)),
  );
  const missed = await new GroupTests(onFound).run(
    comparisons,
    sample.filter((id) => !caught.has(id)),
  );
  const isReached = (id: number): boolean => cases.some(({ reached }) => reached.has(id));
  const verdictOf = (id: number): string => {
    if (caught.has(id)) return caught.get(id) === NO_START ? 'no start' : 'caught';
    return missed.has(id) ? 'missed' : isReached(id) ? 'no visible effect' : 'not reached';
  };
  for (const id of sample.toSorted((a, b) => a - b))
    printJson({
      ...allMutants[id - 1],
      verdict: verdictOf(id),
      by: caught.get(id) ?? missed.get(id),
    });
  const counts = [...Map.groupBy(sample, verdictOf)].map(
    ([verdict, ids]) => [verdict, ids.length] as const,
  );
  const places = {
    places: allMutants.length,
    reachedPlaces: allMutants.filter(({ id }) => isReached(id)).length,
  };
  printJson({ ...Object.fromEntries(counts), ...places });
}

void measure().finally(() => rmSync(scratch, { recursive: true, force: true }));
