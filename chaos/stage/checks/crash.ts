/** Turns a crash into a finding whose signature is the panic's identity, whatever triggered it. */
import { crc32 } from 'node:zlib';

import {
  findingKinds,
  findingOf,
  type Crash,
  type Finding,
  type FindingDetails,
} from '../../../models';
import { reasonPatternsOf } from '../../../reports/defects/upstream';
import { withoutSecrets } from '../../../src/base/runtime/secrets';
import type { RunningCluster, UnexpectedExit } from '../../cluster/targets/target';
import { lastLine, panicOf, SURVIVAL } from '../../cluster/targets/logs/exitReason';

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
 * Returns the identity of a crash: its message without numbers and quoted values, and its first two
 * frames without their lines. A crash without a panic has only `context` and its exit status.
 */
export function crashSignature(crash: Crash, context: string): string {
  const { function: name, caller, line, isPanic, exit } = crash;
  if (line === undefined && !isPanic) return `crash:${context}:${exit.replaceAll(' ', '-')}`;
  const place = name === undefined ? line?.replace(/:\d+$/, '') : withoutClosure(name);
  const digest = digestOf(crash) + (caller ? `-${checksumOf(withoutClosure(caller))}` : '');
  return `crash:${[place, digest].filter(Boolean).join('@')}`;
}

/** Earlier releases named a crash by its line, which a patch moves and many panics share. */
export function formerSignatureOf(crash: Crash): string | undefined {
  const { function: name, line, formerPlace } = crash;
  const place = formerPlace ?? [name, line ?? digestOf(crash)].filter(Boolean).join('@');
  return line === undefined && !crash.isPanic ? undefined : `crash:${place}`;
}

/** Go numbers the closures of a function, so a patch may change that number too. */
function withoutClosure(name: string): string {
  return name.replace(/(?:\.(?:func|gowrap|deferwrap)?\d+)+$/, '');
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
  return `${summary}: ${withoutSecrets(reason)}${name === undefined ? '' : `, in ${name}`}`;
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
  const [signature, formerSignature] = [crashSignature(crash, context), formerSignatureOf(crash)];
  return findingOf(findingKinds.crash, {
    signature,
    ...(formerSignature && formerSignature !== signature && { formerSignature }),
    title: `${title}${location === undefined ? '' : ` in ${location}`}`,
    observed: describeCrash(crash),
    crash: withReasonPatterns(crash),
    ...details,
  });
}

/** Masking may hide the words by which a later command would find the upstream issue. */
function withReasonPatterns(crash: Crash): Crash {
  const { reason = '' } = crash;
  if (withoutSecrets(reason) === reason) return crash;
  return { ...crash, reasonPatterns: reasonPatternsOf(reason) };
}

/** A stored plan has the digest of its panic message, or the message if the plan is older. */
type Panic = Pick<Crash, 'function' | 'caller' | 'reason'> & { readonly digest?: string };

/** Returns what a stored plan keeps of a crash. It omits the message, which may hold a secret. */
export function panicFields(crash: Crash): Panic {
  const { function: name, caller } = crash;
  return { ...(name && { function: name }), ...(caller && { caller }), digest: digestOf(crash) };
}

/** Whether a crash has the message and the first frame of a stored one. */
export function isSameLocation(stored: Panic, crash: Crash): boolean {
  // An earlier release may have stored a logger's frame, or none.
  const names = [crash.function, crash.formerPlace?.split('@').at(-2)];
  const hasName = (name: string | undefined): boolean =>
    name !== undefined && withoutClosure(name) === withoutClosure(stored.function!);
  return (
    digestOf(stored) === digestOf(crash) && (stored.function === undefined || names.some(hasName))
  );
}

/** Returns a checksum of a panic message without its numbers and quoted values. */
function digestOf({ reason = '', digest }: Panic): string {
  const message = reason.replaceAll(/"(?:[^"\\]|\\.)*"|\b(?:0x)?[\da-f]*\d[\da-f]*\b/g, '#');
  return digest ?? checksumOf(message);
}

function checksumOf(text: string): string {
  return crc32(text).toString(16).padStart(8, '0');
}
