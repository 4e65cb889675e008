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
import type {
  Panic as LoggedPanic,
  RunningCluster,
  UnexpectedExit,
} from '../../cluster/targets/target';
import { isToolReport, lastLine, panicOf, SURVIVAL } from '../../cluster/targets/logs/exitReason';

/** Returns the unexpected exits of a cluster, followed by the panics that members survived. */
export function crashesIn(cluster: RunningCluster): readonly UnexpectedExit[] {
  return [...cluster.unexpectedExits(), ...(cluster.survivedPanics?.() ?? [])];
}

/** Go marks a panic that was recovered and raised again, as etcd does with many since 3.6. */
const RECOVERED = / \[recovered[^\]]*\]$/;

export function crashOf(exit: UnexpectedExit): Crash {
  const { member, exitCode, signal, survived, logTail, panic = panicOf(logTail) } = exit;
  const exitInfo = survived
    ? ({ process: member, exit: 'no exit', hasSurvived: true } as const)
    : { process: member, exit: signal ?? `exit code ${exitCode}` };
  const crashWith = (own: LoggedPanic): Crash => {
    const reason = own.reason ?? lastLine(logTail);
    return { ...exitInfo, ...(reason !== '' && { reason }), ...own, isPanic: 'reason' in own };
  };
  const crash = crashWith(panic);
  // Earlier releases kept Go's mark in the digest, and most tests read only the tail of the log.
  const formerSignatures = [
    ...new Set([crash, crashWith(panicOf(logTail))].map(markedSignatureOf)),
  ];
  const others = formerSignatures.filter((one) => one !== crashSignature(crash, ''));
  return crash.isPanic && others.length > 0 ? { ...crash, formerSignatures: others } : crash;
}

/**
 * Returns the identity of a crash: its message without numbers and quoted values, and its first two
 * frames without their lines. A crash without a panic has only `context` and its exit status.
 */
export function crashSignature(crash: Crash, context: string, digest = digestOf(crash)): string {
  const { function: name, caller, line, isPanic, exit } = crash;
  if (line === undefined && !isPanic) return `crash:${context}:${exit.replaceAll(' ', '-')}`;
  const place = name === undefined ? line?.replace(/:\d+$/, '') : withoutClosure(name);
  const ofCaller = caller ? `-${checksumOf(withoutClosure(caller))}` : '';
  return `crash:${[place, digest + ofCaller].filter(Boolean).join('@')}`;
}

function markedSignatureOf(crash: Crash): string {
  return crashSignature(crash, '', markedDigestOf(crash));
}

/** Returns a signature without its caller, which a patch or a release may change for one crash. */
export function withoutCaller(signature: string): string {
  return signature.replace(/(?<=[@:][\da-f]{8})-[\da-f]{8}$/, '');
}

/** Earlier releases named a crash by its line, which a patch moves and many panics share. */
export function formerSignatureOf(crash: Crash): string | undefined {
  const { function: name, line, formerPlace } = crash;
  const place = formerPlace ?? [name, line ?? markedDigestOf(crash)].filter(Boolean).join('@');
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

function titleOf({ hasSurvived, reason = '' }: Crash): string {
  if (!hasSurvived) return findingKinds.crash.failureTitle;
  const isRace = isToolReport(reason) && /data race/i.test(reason);
  return isRace ? 'A member has a data race' : 'A member logged an internal error';
}

/** Builds the finding for a crash. `context` is a stable name of the check or the request. */
export function crashFinding(
  crash: Crash,
  context: string,
  details: Partial<FindingDetails> & Partial<Pick<Finding, 'title'>> = {},
): Finding {
  const { function: name, line } = crash;
  const location = name ?? line;
  const title = titleOf(crash);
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
  const hasMessage = [digestOf(crash), markedDigestOf(crash)].includes(digestOf(stored));
  return hasMessage && (stored.function === undefined || names.some(hasName));
}

/** Returns a checksum of a panic message without its numbers and quoted values. */
function digestOf(panic: Panic): string {
  return markedDigestOf({ ...panic, reason: panic.reason?.replace(RECOVERED, '') ?? '' });
}

function markedDigestOf({ reason = '', digest }: Panic): string {
  const message = reason.replaceAll(/"(?:[^"\\]|\\.)*"|\b(?:0x)?[\da-f]*\d[\da-f]*\b/g, '#');
  return digest ?? checksumOf(message);
}

function checksumOf(text: string): string {
  return crc32(text).toString(16).padStart(8, '0');
}
