/**
 * The scenario `corruption`: one data file of a stopped member is damaged. That member may refuse
 * to start or to serve. No member may serve wrong data, and the cluster must recover once the
 * member is replaced.
 *
 * Raft cannot survive the loss of an entry or a vote that a quorum still depends on. So the other
 * members commit a write on their own before the damage, and so have every entry and a later term
 * or the same leader.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { defineCheck, findingOf, type FindingKind } from '../../../models';
import { skipped } from '../../../reports';
import { wipeAndRejoin } from '../../faults/adminFaults';
import { crashMember } from '../../faults/fileCallTrap';
import { damageFile, damageKinds, dataFiles, type DamageKind } from '../../faults/fileDamage';
import { inParallel, Undecided, type ProvenFinding } from '../../stage';
import { unsupportedReason } from '../../target';
import { maskedName } from '../../targets/fileCalls/fileGate';
import { peerSearch, type AttemptResult } from '../../plans/ledger/search';
import type { Testbed } from '../../plans/ledger/testbed';
import { shortLog } from '../../suite/snapshots/leftBehind';

/** A kind of damage, and the name of a file with its numbers masked. */
const POINT_NAME = new RegExp(`^(${damageKinds.join('|')}):([\\w./-]+)$`);
/** A damaged member that serves nothing for this long has refused. */
const REFUSAL_MS = 2_500;
/** Enough writes for a snapshot, so that the log alone cannot rebuild the state. */
const WRITES = 120;
/** Flips are tried so many times as often as other damage, because each hits different bytes. */
const FLIP_SHARE = 4;

const servesDamage: FindingKind = {
  kind: 'serves-damaged-data',
  category: 'data',
  failureTitle: 'A member with a damaged file served wrong data instead of refusing to serve',
  effect: 'After a disk error, clients of that member get wrong data without any warning.',
};

const survivesCorruption = defineCheck({
  ...servesDamage,
  id: 'corrupted-files',
  title: 'A damaged file of one member causes no wrong response and no lost write',
  evidence: { faults: 1, operations: 1 },
});

type Counts = Record<'refusals' | 'replacements', number>;

/** Stops a member and damages its newest file of a kind. Returns the damage in words, if any. */
async function stopAndDamage(
  testbed: Testbed,
  victim: number,
  point: string,
): Promise<string | undefined> {
  const { stage, endpoints } = testbed;
  const { cluster, random } = stage;
  const name = stage.names[victim]!;
  const [kind, pattern] = point.split(/:(.*)/) as [DamageKind, string];
  const directory = cluster.dataDirectory!(name);
  const newestFile = async (): Promise<string | undefined> =>
    (await dataFiles(directory)).findLast((file) => maskedName(file) === pattern);
  const earlierFile = kind === 'rollback' ? await newestFile() : undefined;
  // The running member may delete the file first.
  const read = (file: string) => readFile(join(directory, file)).catch(() => undefined);
  const earlier = earlierFile === undefined ? undefined : await read(earlierFile);
  await inParallel(WRITES, 20, (i) => testbed.untilWrites(i % endpoints.length));
  await cluster[random.pick(['kill', 'stop'] as const)](name);
  await testbed.untilWrites((victim + 1) % endpoints.length);
  const file = earlierFile ?? (await newestFile());
  if (file === undefined) return undefined;
  const effect = await damageFile(join(directory, file), kind, random, earlier);
  if (effect !== undefined) stage.note(`${file} of ${name}: ${effect}`);
  return effect && `damage to ${file} of ${name} (${effect})`;
}

/** Starts the damaged member, and compares whatever it serves with the ledger. */
async function startDamaged(
  testbed: Testbed,
  victim: number,
  counts: Counts,
): Promise<ProvenFinding | undefined> {
  const { stage, ledger } = testbed;
  const { cluster, names, random } = stage;
  await cluster.start(names[victim]!);
  cluster.allowExit(names[victim]!);
  if (random.chance(0.5)) {
    // A new leader assumes nothing about the damaged member, which may even win the election.
    await stage.restart(names.toSpliced(victim, 1), 'kill');
    await testbed.untilWrites((victim + 1) % names.length);
  }
  try {
    return await testbed.compare([...ledger.rounds.keys()], [victim], REFUSAL_MS);
  } catch (error) {
    if (!(error instanceof Undecided)) throw error;
    counts.refusals += 1;
    return undefined;
  }
}

/** Compares the healthy members with the ledger, and then all members after a replacement. */
async function checkOthers(
  testbed: Testbed,
  victim: number,
  counts: Counts,
): Promise<ProvenFinding | undefined> {
  const { stage, ledger, endpoints } = testbed;
  const name = stage.names[victim]!;
  const rounds = [...ledger.rounds.keys()];
  await crashMember(stage.cluster, name);
  const defect = await testbed.check(rounds, endpoints.toSpliced(victim, 1));
  if (defect !== undefined) return defect;
  if (!stage.cluster.capabilities.has('rejoin')) return testbed.retire();
  const replacement = wipeAndRejoin();
  await replacement.inject(stage.cluster, [name]);
  await replacement.heal(stage.cluster, [name]);
  counts.replacements += 1;
  return testbed.check(rounds);
}

/** Tries the `chosen` point, or else the one that is rarest in `tried`. */
async function attempt(testbed: Testbed, tried: string[], chosen = ''): Promise<AttemptResult> {
  const { cluster, names, random } = testbed.stage;
  const victim = random.integer(names.length);
  const files = await dataFiles(cluster.dataDirectory!(names[victim]!));
  const patterns = [...new Set(files.map(maskedName))];
  const loadOf = (point: string): number =>
    tried.filter((one) => one === point).length / (point.startsWith('flip:') ? FLIP_SHARE : 1);
  const [leastTried] = random
    .shuffled(patterns.flatMap((pattern) => damageKinds.map((kind) => `${kind}:${pattern}`)))
    .sort((a, b) => loadOf(a) - loadOf(b));
  const point = POINT_NAME.test(chosen) ? chosen : leastTried;
  if (point === undefined) throw new Undecided('the member has no file in its data directory');
  tried.push(point);
  const fault = await stopAndDamage(testbed, victim, point);
  const counts = { refusals: 0, replacements: 0 };
  if (fault === undefined) return { point, fault, counts, defect: await testbed.check() };
  const served = await startDamaged(testbed, victim, counts);
  const signature = `${servesDamage.kind}:${point}`;
  const own = served && {
    ...served,
    finding: findingOf(servesDamage, { observed: served.finding.observed, signature }),
  };
  return { point, fault, counts, defect: (await checkOthers(testbed, victim, counts)) ?? own };
}

export const corruption = peerSearch({
  name: 'corruption',
  promise: 'A member with a damaged file never serves wrong data, and can be replaced',
  needs: ['files', 'kill', 'stop', 'ownStore'],
  cluster: { ...shortLog, electionMs: 500 },
  seconds: 10,
  check: survivesCorruption,
  faultName: 'damaged file',
  pointName: POINT_NAME,
  begin: ({ point }) => {
    const tried: string[] = [];
    return (testbed) => attempt(testbed, tried, point);
  },
  skippedChecks: (target) => {
    const reason = unsupportedReason(['rejoin'], target);
    const replacement = { id: 'replacement', title: 'A damaged member can be replaced' };
    return reason === undefined ? [] : [skipped(replacement, reason)];
  },
});
