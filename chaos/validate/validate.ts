/** Builds the conformance table of a store: one row for each documented behaviour of its API. */
import { answers, withSteps, type ApiTable, type ApiTableRow } from '../../reports';
import type { ProfileName } from '../workloads/profile';
import { runTest, type ClusterTest, type RunTestOptions, type Stage } from '../stage';
import type { Incident } from '../stage/supervisor';
import type { Cluster } from '../targets/target';
import { Attempts } from './attempts';
import { kvProbes } from './kvProbes';
import { TIMEOUT_MS } from './probeContext';
import { rowsOf, type Row } from './rows';
import { sourceOf } from './sources';
import { Validation, type Outcome } from './validation';

export interface ValidateOptions extends Pick<RunTestOptions, 'signal' | 'directory' | 'onTarget'> {
  readonly cluster: Cluster;
  /** Default `etcd`. */
  readonly profile?: ProfileName;
  /** The ids of the rows to test. Default: all. */
  readonly only?: readonly string[] | undefined;
  readonly onProgress?: (done: number, total: number, what: string) => void;
}

export type Outcomes = ReadonlyMap<Row, Outcome>;

export interface Validated {
  readonly table: ApiTable;
  readonly outcomes: Outcomes;
  /** The hangs and crashes that no single row causes. */
  readonly incidents: readonly Incident[];
}

/** Returns the table of a cluster. @throws TargetError when the store cannot be reached. */
export async function validate(options: ValidateOptions): Promise<ApiTable> {
  return (await validateFully(options)).table;
}

export async function validateFully(options: ValidateOptions): Promise<Validated> {
  const test: ClusterTest<Validated> = {
    name: 'validate',
    promise: 'Every documented behaviour of the API works as in etcd',
    needs: [],
    seconds: 20,
    tags: ['kubernetes'],
    run: (stage) => probeAll(stage, options),
  };
  const makeCluster = () => Promise.resolve(options.cluster);
  const { signal, directory, onTarget } = options;
  const run = await runTest(test, {
    makeCluster,
    seed: '',
    signal,
    directory,
    onTarget,
    timeoutMs: TIMEOUT_MS,
  });
  if (run.stop !== undefined) throw run.stop.error;
  return run.result;
}

async function probeAll(stage: Stage, options: ValidateOptions): Promise<Validated> {
  const { profile = 'etcd', only, onProgress } = options;
  const rows = rowsOf(profile).filter(({ what }) => only?.includes(what) ?? true);
  const status = await stage.client.status();
  const attempts = new Attempts(stage, profile === 'kubernetes' ? profile : 'puts');
  // A store may reject puts, or accept and ignore them.
  if (profile === 'etcd' && (await attempts.run(kvProbes['put and get']!)).result !== 'works')
    attempts.writeMode = 'transactions';
  const validation = new Validation(stage, attempts, (row, count) =>
    onProgress?.(count, rows.length, row.title),
  );
  await validation.run(rows);
  const outcomes = withoutConsequences(
    [...validation.outcomes].sort(([a], [b]) => rows.indexOf(a) - rows.indexOf(b)),
  );
  const incidents = validation.otherIncidents;
  const stopReason = validation.stopReason ?? validation.busyReason ?? '';
  const findings = rows.map((row): ApiTableRow => {
    const { area, what, title, isOptional, source } = row;
    const { result, how, dependents }: Outcome = outcomes.get(row) ?? {
      result: 'notTested',
      how: stopReason,
    };
    const notes = {
      ...(how !== undefined && { how }),
      ...(dependents && { dependents }),
      ...(isOptional && { isOptional }),
    };
    return {
      area,
      what,
      title,
      result,
      answer: answers[result],
      ...notes,
      source: sourceOf(source),
    };
  });
  const table = {
    target: stage.target.description.target,
    version: status.type === 'ok' ? status.value.version : '',
    profile,
    findings,
    incidents: incidents.map(({ finding: { kind, observed }, lines }) => ({
      kind,
      observed,
      lines: withSteps(lines).lines,
    })),
    ...(outcomes.size < rows.length && { stopReason }),
  };
  return { table, outcomes, incidents };
}

/** A row cannot show its own behaviour if a row that it builds on is wrong. */
function withoutConsequences(outcomes: readonly [Row, Outcome][]): Outcomes {
  const wrongBasisOf = ({ basis }: Row): Row | undefined => {
    const [row, outcome] = outcomes.find(([{ title }]) => title === basis) ?? [];
    return row && (wrongBasisOf(row) ?? (outcome!.result === 'wrong' ? row : undefined));
  };
  return new Map(
    outcomes.map(([row, outcome]): [Row, Outcome] => {
      if (outcome.result !== 'wrong' || outcome.incident) return [row, outcome];
      const wrongRow = wrongBasisOf(row) ?? row;
      const how = `it builds on the wrong row "${wrongRow.title}", and fails too: ${outcome.how}`;
      return [
        row,
        {
          ...outcome,
          wrongRow,
          ...(wrongRow !== row && { result: 'notTested', how, ownHow: outcome.how }),
        },
      ];
    }),
  );
}
