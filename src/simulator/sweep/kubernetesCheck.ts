/** The simulator part of `verify --profile kubernetes`. Saves the first failing history. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { defineCheck, findingOf, judge, type RuleResult } from '../../../models';
import { failed, type CheckResult, type Evidence } from '../../../reports';
import { writeHistory, type History } from '../../history';
import { kubernetesPlan, simulateKubernetes } from '..';
import { seedsResult, type SimulationRequest } from './simulationCheck';

const check = defineCheck({
  id: 'simulation',
  title: 'In simulation, the reference store provides every guarantee that Kubernetes needs',
  failureTitle: 'In simulation, the reference store violated a guarantee that Kubernetes needs',
  category: 'data',
  evidence: { operations: 1, seeds: 1 },
});

export async function kubernetesCheck(request: SimulationRequest): Promise<CheckResult> {
  const { amount, seed, signal, progress } = request;
  const isTimed = 'seconds' in amount;
  const untilMs = isTimed ? performance.now() + amount.seconds * 1_000 : Infinity;
  const seedsMax = isTimed ? Infinity : amount.count;
  let operations = 0;
  let seeds = 0;
  while (seeds < seedsMax && performance.now() < untilMs && !signal.aborted) {
    const name = `${seed}-${(seeds += 1)}`;
    const { history, violation } = simulateKubernetes(kubernetesPlan(name));
    operations += history.operations.length;
    const failure = judge(history).rules.find(({ verdict }) => verdict === 'fail');
    const evidence = { operations, counts: { seeds } };
    if (violation !== undefined) {
      const observed = `seed ${name}: ${violation.sentence} ${violation.details}`;
      const signature = `${check.id}:${violation.invariant}`;
      return failed(check, evidence, findingOf(check, { observed, signature }));
    }
    if (failure !== undefined) return failedResult(request, name, history, failure, evidence);
    progress.update(`simulator: ${seeds} seeds`);
    // Yield to the event loop between seeds, so that signals are handled.
    await new Promise((resolve) => setImmediate(resolve));
  }
  progress.line(`simulator: ${seeds} seeds checked`);
  return seedsResult(check, amount, { operations, counts: { seeds } });
}

function failedResult(
  { directory }: SimulationRequest,
  seed: string,
  history: History,
  { rule, promise, violation }: RuleResult,
  evidence: Evidence,
): CheckResult {
  const folder = join(directory, 'simulation');
  const file = join(folder, 'history.jsonl');
  mkdirSync(folder, { recursive: true });
  for (const { lines } of writeHistory('jsonl', history)) writeFileSync(file, [...lines].join(''));
  const observed = `seed ${seed}: ${violation!.message}`;
  return failed(check, evidence, findingOf(check, { observed, signature: `${check.id}:${rule}` }), {
    title: promise,
    lines: violation!.lines ?? [],
    replay: `crucible check ${relative(process.cwd(), file)}`,
  });
}
