/** The scenario `corruption`: it damages each kind of data file in each way, in turn. */
import { skipped } from '../../../../reports';
import { damageKinds, dataFiles, type DamageKind } from '../../../cluster/faults/fileDamage';
import { Ledger } from '../../../plans/ledger/ledger';
import { inParallel, Undecided, type Stage, type TestContext } from '../../../stage';
import { unsupportedReason } from '../../../cluster/targets/target';
import { maskedName } from '../../../cluster/targets/fileCalls/fileGate';
import { shortLog } from '../../../cluster/targets/makeTarget';
import { peerSweep } from '../sweep';

/** A kind of damage, and the name of a file with its numbers masked. */
const POINT_NAME = new RegExp(`^(${damageKinds.join('|')}):([\\w./-]+)$`);
/** Flips are tried so many times as often as other damage, because each hits different bytes. */
const FLIP_SHARE = 4;

async function pointsOf(stage: Stage, { profile }: TestContext): Promise<readonly string[]> {
  // A member has every kind of file only after a snapshot. The ledger must not see these keys.
  const ledger = new Ledger(stage, profile === 'kubernetes');
  await inParallel(2 * shortLog.snapshotCount!, 20, (i) => ledger.writeFiller(0, i + 1));
  const files = await dataFiles(stage.cluster.dataDirectory!(stage.names[0]!));
  if (files.length === 0) throw new Undecided('the member has no file in its data directory');
  return [...new Set(files.map(maskedName))].flatMap((file) =>
    damageKinds.map((kind) => `${kind}:${file}`),
  );
}

export const corruption = peerSweep({
  name: 'corruption',
  promise: 'A member with a damaged file never serves wrong data, and can be replaced',
  needs: ['files', 'kill', 'stop', 'ownStore'],
  seconds: 10,
  faultName: 'damaged file',
  pointName: POINT_NAME,
  begin: async (stage, context) => {
    const { random } = stage;
    const points = context.point === undefined ? await pointsOf(stage, context) : [context.point];
    const loads = new Map(points.map((point) => [point, 0]));
    return {
      choose: (cluster) => {
        const [point, load] = random.shuffled([...loads]).sort((a, b) => a[1] - b[1])[0]!;
        const [kind, file] = point.split(/:(.*)/) as [DamageKind, string];
        loads.set(point, load + (kind === 'flip' ? 1 / FLIP_SHARE : 1));
        return {
          plan: { cluster, steps: [{ f: 'damage', kind, file, seed: random.integer(1e6) }] },
        };
      },
      pointOf: ({ plan }) =>
        plan.steps
          .flatMap((step) => (step.f === 'damage' ? `${step.kind}:${step.file}` : []))
          .at(-1) ?? '',
    };
  },
  skippedChecks: (target) => {
    const reason = unsupportedReason(['rejoin'], target);
    const replacement = { id: 'replacement', title: 'A damaged member can be replaced' };
    return reason === undefined ? [] : [skipped(replacement, reason)];
  },
});
