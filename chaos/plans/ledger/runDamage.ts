/**
 * Runs the step `damage`: one data file of a stopped member is damaged. That member may refuse
 * to start or to serve. No member may serve wrong data, and the cluster must recover once the
 * member is replaced.
 *
 * Raft cannot survive the loss of an entry or a vote that a quorum still depends on. So the other
 * members commit a write on their own before the damage, and so have every entry and a later term
 * or the same leader.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findingOf } from '../../../models';
import { wipeAndRejoin } from '../../cluster/faults/adminFaults';
import { crashMember } from '../../cluster/faults/fileCallTrap';
import { damageFile, dataFiles } from '../../cluster/faults/fileDamage';
import { Random } from '../../time/random';
import { inParallel, Undecided, Unsupported, type ProvenFinding } from '../../stage';
import { maskedName } from '../../cluster/targets/fileCalls/fileGate';
import { kinds } from '../format/kinds';
import type { StepOf } from '../format/plan';
import type { StepOutcome } from './outcome';
import type { Testbed } from './testbed';
/** A damaged member that serves nothing for this long has refused. */
export const REFUSAL_MS = 2_500;
/** Enough writes for a snapshot, so that the log alone cannot rebuild the state. */
const WRITES = 120;

type Counts = Record<'refusals' | 'replacements', number>;

/** Stops a member and damages its newest file of a kind. Returns the damage in words, if any. */
async function stopAndDamage(
  testbed: Testbed,
  victim: number,
  { kind, file: pattern, seed = 0 }: StepOf<'damage'>,
): Promise<string | undefined> {
  const { stage, endpoints } = testbed;
  const { cluster, random } = stage;
  const name = stage.names[victim]!;
  const directory = cluster.dataDirectory!(name);
  const newestFile = async (): Promise<string | undefined> =>
    (await dataFiles(directory)).findLast(
      (file) => maskedName(file) === (pattern ?? maskedName(file)),
    );
  const earlierFile = kind === 'rollback' ? await newestFile() : undefined;
  // The running member may delete the file first.
  const read = (file: string) => readFile(join(directory, file)).catch(() => undefined);
  const earlier = earlierFile === undefined ? undefined : await read(earlierFile);
  await testbed.past?.extend(victim);
  await inParallel(WRITES, 20, (i) => testbed.untilWrites(i % endpoints.length));
  await cluster[random.pick(['kill', 'stop'] as const)](name);
  await testbed.untilWrites((victim + 1) % endpoints.length);
  const file = earlierFile ?? (await newestFile());
  if (file === undefined) return undefined;
  const effect = await damageFile(join(directory, file), kind, new Random(String(seed)), earlier);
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

export async function runDamage(testbed: Testbed, step: StepOf<'damage'>): Promise<StepOutcome> {
  const { stage, endpoints } = testbed;
  stage.require(['files', 'kill', 'stop']);
  if (endpoints.length < 3) throw new Unsupported('a damaged file needs three members');
  const victim = stage.random.pick(endpoints);
  const fault = await stopAndDamage(testbed, victim, step);
  const counts = { refusals: 0, replacements: 0 };
  if (fault === undefined) return { counts, defect: await testbed.check() };
  const served = await startDamaged(testbed, victim, counts);
  const signature = [kinds.servesDamage.kind, step.kind, step.file].filter(Boolean).join(':');
  const own = served && {
    ...served,
    finding: findingOf(kinds.servesDamage, { observed: served.finding.observed, signature }),
  };
  return { fault, counts, defect: (await checkOthers(testbed, victim, counts)) ?? own };
}
