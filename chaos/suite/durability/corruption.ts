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
import { inParallel, Undecided, type ProvenFinding, type RunSettings } from '../../stage';
import { unsupportedReason } from '../../target';
import { maskedName } from '../../targets/fileCalls/fileGate';
import type { TargetOptions } from '../../targets/makeTarget';
import { scenarioOf, type Scenario } from '../scenario';
import { search, searchResults, searchSkipReason, type AttemptResult } from '../search/search';
import type { Testbed } from '../search/testbed';
import { shortLog } from '../snapshots/leftBehind';

const SCENARIO = 'corruption';
const POINT_NAME = new RegExp(`^(${damageKinds.join('|')}):([\\w./-]+)$`);
/** etcd accepts a new member only after 5 s without a lost peer, so the clusters mostly wait. */
const CLUSTER_COUNT = 3;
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

interface Damage {
  readonly kind: DamageKind;
  /** The name of the file, with its numbers masked. */
  readonly pattern: string;
}

interface Tally {
  /** How often each damage was tried, by its name for `--point`. */
  readonly tried: Map<string, number>;
  refused: number;
  replaced: number;
}

function clusterOptions({ memberCount = 3 }: RunSettings): TargetOptions {
  return { ...shortLog, memberCount, electionMs: 500 };
}

function nameOf({ kind, pattern }: Damage): string {
  return `${kind}:${pattern}`;
}

/** Stops a member and damages its newest file of a kind. Returns the damage in words, if any. */
async function stopAndDamage(
  testbed: Testbed,
  victim: number,
  { kind, pattern }: Damage,
): Promise<string | undefined> {
  const { stage, endpoints } = testbed;
  const { cluster, random } = stage;
  const name = stage.names[victim]!;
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
  tally: Tally,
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
    tally.refused += 1;
    return undefined;
  }
}

/** Compares the healthy members with the ledger, and then all members after a replacement. */
async function checkOthers(
  testbed: Testbed,
  victim: number,
  tally: Tally,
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
  tally.replaced += 1;
  return testbed.check(rounds);
}

async function attempt(testbed: Testbed, tally: Tally, point = ''): Promise<AttemptResult> {
  const { stage } = testbed;
  const { cluster, names, random } = stage;
  const victim = random.integer(names.length);
  const files = await dataFiles(cluster.dataDirectory!(names[victim]!));
  const patterns = [...new Set(files.map(maskedName))];
  const triesOf = (damage: Damage): number => tally.tried.get(nameOf(damage)) ?? 0;
  const loadOf = (damage: Damage): number =>
    triesOf(damage) / (damage.kind === 'flip' ? FLIP_SHARE : 1);
  const [leastTried] = random
    .shuffled(patterns.flatMap((pattern) => damageKinds.map((kind) => ({ kind, pattern }))))
    .sort((a, b) => loadOf(a) - loadOf(b));
  const [, kind, pattern] = POINT_NAME.exec(point) ?? [];
  const damage = pattern === undefined ? leastTried : { kind: kind as DamageKind, pattern };
  if (damage === undefined) throw new Undecided('the member has no file in its data directory');
  tally.tried.set(nameOf(damage), triesOf(damage) + 1);
  const fault = await stopAndDamage(testbed, victim, damage);
  const origin = { point: nameOf(damage), fault };
  if (fault === undefined) return { ...origin, defect: await testbed.check() };
  const served = await startDamaged(testbed, victim, tally);
  const signature = `${servesDamage.kind}:${nameOf(damage)}`;
  const own = served && {
    ...served,
    finding: findingOf(servesDamage, { observed: served.finding.observed, signature }),
  };
  return { ...origin, defect: (await checkOthers(testbed, victim, tally)) ?? own };
}

export const corruption: Scenario = {
  ...scenarioOf({
    name: SCENARIO,
    promise: 'A member with a damaged file never serves wrong data, and can be replaced',
    needs: ['files', 'kill', 'stop', 'ownStore'],
    skipReason: (target) =>
      searchSkipReason(target) ??
      (target.description.memberCount < 3 ? 'a minority needs three members' : undefined),
    clusterOptions,
    seconds: 10,
    tags: ['timed', 'kubernetes', 'anySize'],
    run: async (stage, context) => {
      const tally: Tally = { tried: new Map(), refused: 0, replaced: 0 };
      const result = await search(stage, context, {
        scenario: SCENARIO,
        check: survivesCorruption,
        faultCount: context.point === undefined ? 4 : 1,
        faultName: 'damaged file',
        clusters: Array.from({ length: CLUSTER_COUNT }, () => clusterOptions(context)),
        attempt: (testbed) => attempt(testbed, tally, context.point),
      });
      const counts = { refusals: tally.refused, replacements: tally.replaced };
      const reason = unsupportedReason(['rejoin'], stage.target);
      const replacement = { id: 'replacement', title: 'A damaged member can be replaced' };
      const results = searchResults(survivesCorruption, result, counts);
      return reason === undefined ? results : [...results, skipped(replacement, reason)];
    },
  }),
  isPoint: (name) => POINT_NAME.test(name),
};
