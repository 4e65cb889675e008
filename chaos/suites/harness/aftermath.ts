/** The checks at the end of a test: no watch got an excess response, and nothing is left behind. */
import type { FindingKind } from '../../../models';
import { firstResult } from '../../../src/base/helpers/lists';
import type { WatchAudit } from '../../plans/execute/checking/watchAudit';
import { violation, unlessUnsupported, type FailVerdict, type Stage } from '../../stage';
import { Control, ResponsiveTime } from '../../time/clock';
import { gaugesOf, type Gauges } from './gauges';
import type { Situation } from './situation';

/** For how much responsive time a gauge may stay too high without falling. */
const SETTLE_MS = 15_000;
/** Most gauges recover at once, so the pause between samples starts short and doubles. */
const pauseMs = { first: 25, longest: 500 };

const watchGauges = ['etcd_debugging_mvcc_watcher_total', 'etcd_debugging_mvcc_watch_stream_total'];

const leftBehind: FindingKind = {
  kind: 'left-behind',
  failureTitle: 'A member still counted watches after their clients had closed them',
  category: 'resources',
};

/** The audits of all streams of a test, for the check at its end. */
export const auditsByStage = new WeakMap<Stage, WatchAudit[]>();

/** Returns the gauges that are too high or too low, as text, once they have stopped recovering. */
async function unrecoveredGauges(
  stage: Stage,
  endpoint: number,
  before: Gauges,
  floor: number,
): Promise<string | undefined> {
  let lowestSum = Infinity;
  const control = new Control(stage.cluster.access.latency?.ms);
  using time = new ResponsiveTime({ isStopped: () => control.isLate });
  for (let waitMs = pauseMs.first; ; waitMs = Math.min(pauseMs.longest, 2 * waitMs)) {
    const now = await control.run(() => gaugesOf(stage, endpoint));
    const growthOf = (name: string): number => now.get(name)! - before.get(name)!;
    const wrong = watchGauges.filter((name) => growthOf(name) > 0 || now.get(name)! < floor);
    if (wrong.length === 0) return undefined;
    const sum = wrong.reduce((total, name) => total + Math.abs(growthOf(name)), 0);
    if (sum < 0.9 * lowestSum) {
      lowestSum = sum;
      time.restart();
    }
    if (time.hasReached(SETTLE_MS)) {
      const changes = wrong.map((name) => `${name} ${now.get(name)}, was ${before.get(name)}`);
      return `${changes.join('; ')}, unchanged for ${SETTLE_MS / 1_000} s`;
    }
    await stage.sleep(waitMs);
  }
}

/** Adds the end-of-test checks to a test that closes all its watches before it returns. */
export function withAftermathChecks(situation: Situation): Situation {
  return withGaugeChecks(situation, -Infinity, { kind: leftBehind });
}

/** A gauge must also not fall below `floor`. The details describe the failure of a gauge. */
export function withGaugeChecks(
  situation: Situation,
  floor: number,
  details: Pick<FailVerdict, 'kind' | 'title' | 'cause'>,
): Situation {
  const run: Situation['run'] = async (stage, context) => {
    const baselines = await Promise.all(
      stage.names.map((_, endpoint) => gaugesOf(stage, endpoint).catch(unlessUnsupported)),
    );
    const verdict = await situation.run(stage, context);
    if (verdict.verdict === 'fail') return verdict;
    const failure = firstResult(auditsByStage.get(stage) ?? [], (audit) => audit.firstFailure());
    if (failure !== undefined || verdict.verdict !== 'ok') return failure ?? verdict;
    for (const [endpoint, before] of baselines.entries()) {
      if (before === undefined) continue;
      const leak = await unrecoveredGauges(stage, endpoint, before, floor).catch(unlessUnsupported);
      if (leak === undefined) continue;
      const actual = `${stage.names[endpoint]} reports ${leak}`;
      return violation(actual, 'the earlier values', details);
    }
    return verdict;
  };
  return { ...situation, run };
}
