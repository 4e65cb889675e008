/** Observes a cluster after a crash: how many members it takes, and whether they come back. */
import type { Outage } from '../../../models/controls';
import { op } from '../../../src/history';
import { MachineBusy } from '../../time/clock';
import { healCompanions, inOrder, startStopped } from '../../cluster/faults/healing';
import { waitForService } from '../../time/service';
import { TargetError } from '../../cluster/targets/target';
import { hasLostPort } from '../../cluster/targets/logs/exitReason';
import { pause } from '../../time/wait';
import type { Execution } from '../execute/execution';
import { isAnswer } from '../execute/checking/reply';

/** A state that is not reached in this time stays unknown. */
const LIMIT_MS = 10_000;
/** A member may respond just before it exits, and the members of a cluster exit one by one. */
const EXIT_DELAY_MS = 300;

/** Restarts the crashed members, so the case must be over. @throws if the run is stopped. */
export async function observeOutage(execution: Execution, signal: AbortSignal): Promise<Outage> {
  const { cluster, names } = execution;
  const { client } = execution.sender;
  const exitCount = (): number => cluster.unexpectedExits().length;
  const hasCrashed = (name: string): boolean =>
    cluster.unexpectedExits().some(({ member }) => member === name);
  const survivors = (): readonly string[] => names.filter((name) => !hasCrashed(name));
  const hasQuorum = (): boolean => 2 * survivors().length > names.length;
  // A linearizable read shows that a member has applied whatever crashed the others.
  const serveUnless = async (
    members: readonly string[],
    isExcused: (name: string) => boolean,
  ): Promise<boolean> => {
    const probe = async (name: string, timeoutMs: number): Promise<string | undefined> => {
      if (isExcused(name)) return undefined;
      const member = names.indexOf(name);
      if (isAnswer(await execution.send(member, op.range(client.healthKey), timeoutMs))) return;
      client.reconnect(member);
      return name;
    };
    const options = { limitMs: LIMIT_MS, signal, intervalMs: 100 };
    const silent = await waitForService(members, probe, options).catch((error: unknown) => {
      // The crash is a finding even if its effect cannot be measured.
      if (error instanceof MachineBusy) return members;
      throw error;
    });
    if (silent.length > 0) return false;
    await pause(EXIT_DELAY_MS, signal);
    signal.throwIfAborted();
    return true;
  };

  const isCompanionDown = cluster.unexpectedExits().some(({ isCompanion }) => isCompanion);
  const isSettled =
    !isCompanionDown && (await serveUnless(names, (name) => !hasQuorum() || hasCrashed(name)));
  const crashed = names.filter(hasCrashed);
  const othersServe = isSettled ? hasQuorum() : undefined;
  const outage = { members: names.length, crashed: crashed.length, othersServe };
  if (!cluster.capabilities.has('kill')) return outage;
  const countBefore = exitCount();
  // A companion of the members may have crashed too, such as their database.
  const restarted = crashed.length > 0 ? crashed : names;
  await inOrder(healCompanions, startStopped)(cluster, restarted).catch((error: unknown) => {
    if (!(error instanceof TargetError)) throw error;
  });
  const isKnown = await serveUnless(restarted, () => exitCount() > countBefore);
  if (!isKnown || cluster.unexpectedExits().some(hasLostPort)) return outage;
  const again = cluster.unexpectedExits().slice(countBefore);
  if (again.some(({ member, isCompanion }) => isCompanion ?? crashed.includes(member)))
    return { ...outage, afterRestart: 'crashes' };
  // The restart has restored a quorum, and a survivor has then applied the fatal entry.
  const total = names.filter(hasCrashed).length;
  return { ...outage, crashed: total, ...(again.length === 0 && { afterRestart: 'serves' }) };
}
