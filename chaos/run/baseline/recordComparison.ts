/** The first stage of `verify`, `chaos` and `replay` with a baseline: it compares the records. */
import { join } from 'node:path';

import { defineCheck } from '../../../models';
import { passed, skipped, type CheckResult } from '../../../reports';
import type { Rolls } from '../../../reports/result/changes';
import { describeRecord } from '../../../reports/result/changeText';
import { counted } from '../../../src/base/helpers/words';
import type { ActivityName } from '../../plans/format/ledgerSteps';
import { readPlan } from '../../plans/format/planFile';
import { compareRecords } from '../../suites/record/compareRecords';
import type { Part } from '../../suites/record/facts';
import { partsOf } from '../../suites/record/parts';
import { planPart } from '../../suites/record/parts/plans';
import { rowsPart } from '../../suites/record/parts/rows';
import { Recorder } from '../../suites/record/recorder';
import { resultsOfRecords, type RecordResults } from '../../suites/record/results';
import type { Build } from '../build';
import type { Suite } from '../select';
import type { Side, Pair } from '../../plans/triage/sides';
import type { SessionOptions } from '../test';
import { API, type Validated } from '../../suites/table/results';
import type { OpenedBuild } from '../../plans/search/openBuild';

const upgradeCheck = defineCheck({
  id: 'baseline/upgrade',
  title: 'A cluster keeps its keys, leases, users and members in an upgrade from the baseline',
  failureTitle: 'An upgrade from the baseline failed',
  category: 'outage',
  evidence: { rolls: 1 },
});

export interface RecordStage {
  readonly suite: Suite;
  readonly session: SessionOptions;
  readonly builds: Pair<Build>;
  readonly opened: Pair<OpenedBuild>;
  readonly failsOnChange: boolean;
  readonly scratch: string;
  readonly signal: AbortSignal;
  /** Resolves once an optional part may start, or with false if it may not. */
  readonly hasTime: () => Promise<boolean>;
  readonly onProgress: (text: string) => void;
}

export interface RunningRecords {
  readonly outcome: Promise<RecordOutcome>;
  /** Returns the table of each build that has begun it, which its tests need not make again. */
  readonly tables: () => Promise<Pair<Validated | undefined>>;
}

export interface RecordOutcome extends RecordResults {
  /** The activities in which the builds sync or rename differently. */
  readonly changedActivities: readonly ActivityName[];
  /** The signatures of the panics that both builds have shown. */
  readonly sharedCrashes: readonly string[];
}

function partsFor({ suite: { planFile }, builds, session }: RecordStage): readonly Part[] {
  if (planFile === undefined)
    return partsOf(builds.target.choice, session.settings.profile, builds.baseline.choice);
  const plan = readPlan(planFile);
  // The clients of a ledger work concurrently, so their responses differ from run to run.
  return plan.cluster.ledger ? [] : [planPart('the plan', plan, false)];
}

/** A failed upgrade is a change, or else the baseline fails a rolling restart in the same way. */
function upgradeResults(rolls: Rolls | undefined): readonly CheckResult[] {
  if (rolls === undefined || rolls.upgrade === 'failed') return [];
  if (rolls.upgrade === 'untested') return [skipped(upgradeCheck, rolls.reason!)];
  return [passed(upgradeCheck, { counts: { rolls: rolls.rollback === 'passed' ? 2 : 1 } })];
}

export function compareRecordsOf(stage: RecordStage): RunningRecords {
  const { session, builds, opened, scratch, signal } = stage;
  const { settings } = session;
  const { profile } = settings;
  const recorderOf = (side: Side): Recorder => {
    const onTarget = side === 'target' ? settings.onTarget : undefined;
    return new Recorder(
      builds[side],
      { profile, signal, onTarget, directory: join(scratch, `${side}-record`) },
      opened[side],
    );
  };
  const [target, baseline] = [recorderOf('target'), recorderOf('baseline')];
  const tableOf = async (recorder: Recorder) => (await recorder.recorded(rowsPart.name))?.validated;
  return {
    outcome: outcomeOf(stage, { target, baseline }),
    tables: async () => ({ target: await tableOf(target), baseline: await tableOf(baseline) }),
  };
}

async function outcomeOf(stage: RecordStage, recorders: Pair<Recorder>): Promise<RecordOutcome> {
  const { suite, session, opened, failsOnChange, hasTime, onProgress } = stage;
  const { settings, progress, machine } = session;
  const { profile } = settings;
  const compared = await compareRecords({
    parts: partsFor(stage),
    ...recorders,
    machine,
    checksTable: suite.tests.some(({ name }) => name === API),
    hasTime,
    stores: { target: opened.target.report, baseline: opened.baseline.report },
    onProgress,
    onChange: (line) => progress.line(line),
  });
  // The old failures of a run are those of its own tests.
  const changes = compared.changes.filter(({ trial }) => trial?.outcome !== 'both');
  const listed = changes.filter(({ partOf, trial }) => !partOf && trial?.outcome !== 'untried');
  const doubt = compared.doubt ? ' The comparison is incomplete.' : '';
  progress.line(
    `RECORD: ${counted(listed.length, 'change')}. ${describeRecord(compared.summary)}.${doubt}`,
  );
  const results = resultsOfRecords(
    { ...compared, changes },
    { profile, failsOnChange, planDirectory: join(settings.directory, 'responses') },
  );
  return {
    ...results,
    checks: [...results.checks, ...upgradeResults(compared.summary.rolls)],
    sharedCrashes: compared.changes.flatMap(({ trial, differences: [{ incident }] }) =>
      trial?.outcome === 'both' && incident?.finding.crash?.isPanic ? trial.signature : [],
    ),
    changedActivities: changes.flatMap(({ differences }) =>
      differences.flatMap(({ fact }) =>
        fact.kind === 'files' ? (fact.subject as ActivityName) : [],
      ),
    ),
  };
}
