/**
 * Child process that rehearses an upgrade in an isolated network. It receives its task over IPC,
 * reports each step back, and stops when the channel closes, however the parent exited.
 */
import { counted } from '../../../src/base/helpers/words';
import { removeDirectory } from '../../../src/base/runtime/removeDirectory';
import { TargetError } from '../../cluster/targets/target';
import { versionsOfUnits } from '../../cluster/targets/runningVersions';
import { CopiedMembers } from './copiedMembers';
import type { SealedMessage, SealedWork } from './rehearseData';
import { StartError } from './startFailure';
import { quotaFor, secondsSince, upgradeMembers, type RehearsalReporter } from './upgradeMembers';

async function rehearseOn(
  { copies, plan, directory }: SealedWork,
  reporter: RehearsalReporter,
): Promise<void> {
  let startedMs = performance.now();
  const { command } = plan.upgrades[0]!.older;
  const quotaBytes = quotaFor(plan.databaseBytes);
  const members = new CopiedMembers({ copies, command, directory, quotaBytes });
  reporter.onProgress?.('starting the members on their copies');
  try {
    await using cluster = await members.start(reporter.signal);
    const names = cluster.members().map(({ name }) => name);
    const standIns = names.slice(copies.length);
    for (const { older, newer } of plan.upgrades) {
      const versions = versionsOfUnits(members.units, { older, newer });
      const firstStep = (keys: number) => {
        const what = `${counted(keys, 'key')} in ${names.join(', ')} of etcd ${older.version}`;
        return { what, seconds: secondsSince(startedMs), standIns };
      };
      const isFull = copies.some(({ records }) => records.alarms.includes('NOSPACE'));
      const isUpgraded = () => members.isAtVersion(newer.version);
      const upgrade = { versions, firstStep, isFull, isUpgraded };
      if (!(await upgradeMembers(cluster, upgrade, reporter))) return;
      startedMs = performance.now();
    }
  } catch (error) {
    if (!(error instanceof StartError)) throw error;
    const what = `before any upgrade, ${error.message}`;
    reporter.onStep({ what, seconds: secondsSince(startedMs), failure: error.failure });
  }
}

const stopController = new AbortController();
const send = (message: SealedMessage): Promise<unknown> =>
  new Promise((resolve) => process.send!(message, undefined, {}, resolve));

async function main(work: SealedWork): Promise<void> {
  try {
    await rehearseOn(work, {
      signal: stopController.signal,
      onStep: (step) => void send({ step }),
      onProgress: (progress) => void send({ progress }),
    });
    await send({ end: {} });
  } catch (error) {
    const { message, stack = message } = error as Error;
    await send({ end: error instanceof TargetError ? { refusal: message } : { defect: stack } });
  }
  // If the parent was killed, remove the data copies here: they hold all of the store's secrets.
  if (stopController.signal.aborted) removeDirectory(work.directory);
  process.exit();
}

process.once('disconnect', () => stopController.abort());
process.once('message', (work: SealedWork) => void main(work));
