/** No response can crash or hang a client, model, rule or report, whatever the verdict is. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import fc from 'fast-check';
import { reportOf } from '../../../chaos';
import {
  checkChaosRun as judgeRun,
  type RunObservations,
} from '../../../chaos/stage/checks/checkChaosRun';
import { stubCluster } from '../../../chaos/stage/testing';
import { withoutOverlaps, transactions } from '../../../chaos/plans/draw/transactions';
import { workloads, type Workload } from '../../../chaos/stage/workloads';
import {
  checkLinearizable,
  etcd,
  judge,
  ModelError,
  registeredModels,
  judgeRules,
  type Judgement,
} from '../../../models';
import { ruleNames } from '../../../models/rules/catalogue';
import { findMalformed } from '../../../models/rules/responseShape';
import { diagnose, requireEvidence, writeReports } from '../../../reports';
import { writeCheckPage } from '../../../reports/write/html/checkPage';
import { explanationLines, ruleLines } from './explain';
import { runCheck } from '../commands/check';
import { op, writeHistory, type History, type TxnInput, type TxnOperation } from '../../history';
import { propertyRuns } from '../../../properties/setup/propertyRuns';
import {
  distortedRun,
  type DistortedRunPlan,
} from '../../../properties/checker/testing/distortedRuns';
import {
  apiServerHistories,
  memberHistories,
} from '../../../properties/checker/testing/otherHistories';
import { distortions } from '../../../properties/checker/testing/distortions';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-responses-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));

const rareDistortions = fc.oneof(fc.constant([]), distortions);
const plans: fc.Arbitrary<DistortedRunPlan> = fc.record({
  seed: fc.nat(),
  operations: fc.integer({ min: 2, max: 60 }),
  hasFault: fc.boolean(),
  hasChanges: fc.boolean(),
  responseDistortions: distortions,
  watchDistortions: rareDistortions,
  changeDistortions: rareDistortions,
});

/** Removes the options that the etcd model rejects regardless of the response. */
function withModelledOptions({ compare, success, failure }: TxnInput): TxnInput {
  const simplify = (child: TxnOperation): TxnOperation => {
    if (child.f === 'txn') return op.txn(withModelledOptions(child.value));
    if (child.f === 'put') return op.put(child.key, child.value.value, { prevKv: true });
    const { end } = child.value;
    return { f: child.f, key: child.key, value: { ...(end !== undefined && { end }) } };
  };
  return { compare, success: success.map(simplify), failure: failure.map(simplify) };
}

/** A workload with nested transactions, which only the histories of users contain. */
const nested: Workload = {
  ...workloads['txn']!(),
  name: 'nested',
  generator: ({ random }) => {
    const nextTxn = () =>
      fc.sample(transactions, { seed: random.integer(2 ** 30), numRuns: 1 })[0]!;
    return {
      next: () => op.txn(withoutOverlaps(withModelledOptions(nextTxn().value))),
      observe: () => undefined,
    };
  },
};

const limits = { now: () => performance.now(), budgetMs: 300, explainMs: 300 };
/** A check counts as hung after this time. Jest's timeout cannot interrupt a synchronous loop. */
const HANG_MS = 30_000;

function withoutHang(work: () => void): void {
  runInNewContext('work()', { work }, { timeout: HANG_MS, displayErrors: false });
}

/** Runs everything that `crucible check --html` does with a check result. */
function explain({ history, models, rules }: Judgement): void {
  ruleLines(rules);
  for (const { model, verdict, counterexamples, isSkipped } of models) {
    if (isSkipped) continue;
    explanationLines(history, { counterexamples, verdict, model });
    const picture = model.picture(history, verdict, { ...limits, counterexamples });
    writeCheckPage({ title: 'fuzz', history, picture, rules });
  }
}

function checkAsHistoryFile(history: History): void {
  explain(judge(history, limits));
  mayReject(() => explain(judge({ ...history, meta: {} }, limits)));
  const everyRule = { ...(history.meta['judge'] as object), rules: ruleNames };
  if (isEtcd(history)) judgeRules({ ...history, meta: { judge: everyRule } });
}

/** A model may reject a history that was not recorded for it, but only with a `ModelError`. */
function mayReject(work: () => unknown): void {
  try {
    work();
  } catch (error) {
    if (!(error instanceof ModelError)) throw error;
  }
}

/** Runs the whole `check` command, which also reads the file and adds notes and hints. */
async function checkWithCommand(history: History): Promise<void> {
  const file = join(DIRECTORY, 'distorted.jsonl');
  writeFileSync(file, [...writeHistory('jsonl', history)[0]!.lines].join(''));
  const errors: string[] = [];
  const io = { now: limits.now, out: () => undefined, err: (text: string) => errors.push(text) };
  await runCheck([file], { budgetMs: limits.budgetMs, threads: 0 }, io);
  if (errors.length > 0) throw new Error(errors.join(''));
}

function checkWithEveryModel(history: History): void {
  const withoutMeta = { ...history, meta: {} };
  for (const model of registeredModels) mayReject(() => model.check(withoutMeta, limits));
  mayReject(() => checkLinearizable(history, etcd(), limits));
}

function isEtcd({ meta }: History): boolean {
  return meta.name !== 'register' && meta.name !== 'kv';
}

function checkAsChaosRun(workload: Workload, history: History): void {
  const { name } = workload;
  const observed = {
    history,
    nemesis: { counts: new Map(), notHealed: [] },
    finalPhase: { finalStates: [], revision: 0, comparedBy: 'hash', isAborted: false },
    exits: [],
    workedSeconds: 1,
  } as unknown as RunObservations;
  const run = {
    workload,
    target: stubCluster(''),
    faults: [],
    directory: DIRECTORY,
    checkLimitMs: 300,
  };
  const properties = requireEvidence(judgeRun(run, name, observed), history);
  const result = {
    name,
    seed: '',
    startedAt: new Date(0).toISOString(),
    seconds: 1,
    properties,
    target: { name: 'fuzz', how: '', memberCount: 2 },
    faults: [],
    series: [],
    notes: [],
    history: { name, history },
  };
  const report = reportOf([result], { title: 'fuzz', command: 'crucible verify' });
  diagnose(report);
  writeReports(report, DIRECTORY);
}

/** Gives operations each other's responses, as a faulty recorder (but no gRPC server) can. */
function withSwaps(history: History, swaps: readonly (readonly [number, number])[]): History {
  const operations = [...history.operations];
  for (const [to, from] of isEtcd(history) ? swaps : []) {
    const [operation, other] = [to, from].map((at) => history.operations[at % operations.length]!);
    if (operation!.outcome !== 'ok' || other!.outcome !== 'ok') continue;
    operations[to % operations.length] = { ...operation!, output: other!.output };
  }
  return { ...history, operations };
}

const swaps = fc.array(fc.tuple(fc.nat(), fc.nat()), { maxLength: 2 });

describe.each([...Object.values(workloads).map((make) => make()), nested])('$name', (workload) => {
  it('a workload gets no malformed responses when no corruption is injected', async () => {
    const property = fc.asyncProperty(plans, async (plan) => {
      const history = await distortedRun(workload, { ...plan, responseDistortions: [] });
      expect(findMalformed(history).malformed).toEqual([]);
    });
    await fc.assert(property, { numRuns: 10 });
  });

  it('a history is checked and reported without a crash, whatever its responses', async () => {
    const property = fc.asyncProperty(plans, swaps, async (plan, swapped) => {
      const history = withSwaps(await distortedRun(workload, plan), swapped);
      withoutHang(() => checkAsHistoryFile(history));
      withoutHang(() => checkWithEveryModel(history));
      withoutHang(() => checkAsChaosRun(workload, history));
      await checkWithCommand(history);
    });
    await fc.assert(property, { numRuns: propertyRuns(25) });
  });
});

it.each([
  ['membership', memberHistories],
  ['apiserver', apiServerHistories],
] as const)('the %s checks do not crash on arbitrary responses', (rule, histories) => {
  const property = fc.property(histories, (operations) => {
    const history = { meta: { judge: { rules: [rule] } }, operations, faults: [] };
    withoutHang(() => explain(judge(history, limits)));
  });
  fc.assert(property, { numRuns: propertyRuns(300) });
});
