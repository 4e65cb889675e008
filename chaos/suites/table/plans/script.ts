/** Writes the script of a row's plan. That needs a new cluster, whose revisions it can repeat. */
import type { Script } from '../../../../reports/result/runReport';
import type { Stage } from '../../../stage';
import { scriptOf } from '../../../stage/script/script';
import { Attempts } from '../attempts';
import type { WriteMode } from '../rowContext';
import { mismatchLike, type RowPlan } from './shrinking';
import { rowOf } from './steps';

export async function scriptOfPlan(
  stage: Stage,
  { steps, mismatch }: RowPlan,
  writeMode: WriteMode,
): Promise<Script> {
  const run = await new Attempts(stage, writeMode).run(rowOf(steps));
  const { sentMs: sinceMs, correct } = mismatchLike(mismatch, run)?.evidence ?? {};
  if (sinceMs === undefined) return { whyNone: 'its plan did not fail on a new cluster' };
  return scriptOf(stage.cluster.transcript, { sinceMs, correct });
}
