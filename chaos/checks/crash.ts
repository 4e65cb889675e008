/** Turns a crash into a finding whose signature is the panic's location, whatever triggered it. */
import { crc32 } from 'node:zlib';

import {
  findingKinds,
  findingOf,
  type Crash,
  type Finding,
  type FindingDetails,
} from '../../models';
import type { RunningCluster, UnexpectedExit } from '../target';
import { lastLine, panicOf, SURVIVAL } from '../targets/exitReason';

/** Returns the unexpected exits of a cluster, followed by the panics that members survived. */
export function crashesIn(cluster: RunningCluster): readonly UnexpectedExit[] {
  return [...cluster.unexpectedExits(), ...(cluster.survivedPanics?.() ?? [])];
}

/** Parses a crash from a member's log. Pass the full `log` if its tail may miss the panic. */
export function crashOf(exit: UnexpectedExit, log = exit.logTail): Crash {
  const { member, exitCode, signal, survived } = exit;
  // The log of a process that is still running may have later panics.
  const panic = panicOf(survived ? exit.logTail : log);
  const reason = panic.reason ?? lastLine(log);
  const exitInfo = survived
    ? ({ process: member, exit: 'no exit', hasSurvived: true } as const)
    : { process: member, exit: signal ?? `exit code ${exitCode}` };
  return { ...exitInfo, ...(reason !== '' && { reason }), ...panic, isPanic: 'reason' in panic };
}

/**
 * Returns a stable id for a crash: the panic's location, or else its message without numbers and
 * quoted values. A crash without a panic is identified by `context` and the exit status.
 */
export function crashSignature(crash: Crash, context: string): string {
  const { function: name, line, reason = '', isPanic, exit } = crash;
  if (line !== undefined) return `crash:${[name, line].filter(Boolean).join('@')}`;
  if (!isPanic) return `crash:${context}:${exit.replaceAll(' ', '-')}`;
  const message = withoutValues(reason);
  return `crash:${[name, crc32(message).toString(16).padStart(8, '0')].filter(Boolean).join('@')}`;
}

const restartSuffixes = {
  serves: '',
  crashes: ' and crashes again on every restart',
  hangs: ' and does not respond after a restart',
} as const;

/** Describes a crash, e.g. `m1 crashed (exit code 2): panic: nil map, in mvcc.restore`. */
export function describeCrash(crash: Crash): string {
  const { process, exit, reason, function: name } = crash;
  const event = crash.hasSurvived ? SURVIVAL : `crashed (${exit})`;
  const summary = `${process} ${event}${restartSuffixes[crash.afterRestart ?? 'serves']}`;
  if (reason === undefined) return summary;
  return `${summary}: ${reason}${name === undefined ? '' : `, in ${name}`}`;
}

/** Builds the finding for a crash. `context` is a stable name of the check or the request. */
export function crashFinding(
  crash: Crash,
  context: string,
  details: Partial<FindingDetails> & Partial<Pick<Finding, 'title'>> = {},
): Finding {
  const { function: name, line } = crash;
  const location = name ?? line;
  const title = crash.hasSurvived
    ? 'A member logged an internal error'
    : findingKinds.crash.failureTitle;
  return findingOf(findingKinds.crash, {
    signature: crashSignature(crash, context),
    title: `${title}${location === undefined ? '' : ` in ${location}`}`,
    observed: describeCrash(crash),
    crash,
    ...details,
  });
}

type Panic = Pick<Crash, 'function' | 'reason'>;

/** Returns the fields of a crash that `isSameCrash` compares. */
export function panicFields({ function: name, reason }: Crash): Panic {
  return { ...(name !== undefined && { function: name }), ...(reason !== undefined && { reason }) };
}

/** Whether one test crashed two builds in the same way. Their line numbers may differ. */
export function isSameCrash(one: Panic, other: Panic): boolean {
  if (one.function !== undefined && one.function === other.function) return true;
  return hasSameReason(one, other);
}

export function hasSameReason(one: Panic, other: Panic): boolean {
  return withoutValues(one.reason ?? '') === withoutValues(other.reason ?? '');
}

function withoutValues(reason: string): string {
  return reason.replaceAll(/"(?:[^"\\]|\\.)*"|\b(?:0x)?[\da-f]*\d[\da-f]*\b/g, '#');
}
