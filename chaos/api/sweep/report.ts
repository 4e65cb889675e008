/** Describes the faults, failures and gaps of a sweep. */
import { posix } from 'node:path';

import type { CheckResult } from '../../../reports';
import { counted, listed, plural } from '../../../src/base/helpers/words';
import type { DiskModel } from '../../../src/base/disk/crashState';
import type { CallFault } from '../../cluster/faults/fileCallTrap';
import type { Injection } from './failpoint';
import type { SweepResult } from './options';
import type { Visit } from './visit';

export interface Failure {
  /** The last two faults before it, or all of them once it has been repeated. */
  readonly injections: readonly Injection[];
  /** Failures of the same kind count as one defect while shrinking. */
  readonly kind: string;
  readonly message: string;
  /** The results of the checks, by the name of a history. */
  readonly results: ReadonlyMap<string, readonly CheckResult[]>;
  /** The names of the histories of the clients that ran. */
  readonly histories: readonly string[];
  /** Holds the members' files as the last fault left them, and their logs. */
  readonly directory: string;
  /** The last steps and the members' logs. */
  readonly paragraphs: readonly string[];
  readonly shrinking: keyof typeof shrinkingTexts;
}

const shrinkingTexts = {
  complete: 'It recurred on a store without data, and no milder fault did the same.',
  partial: 'It recurred on a store without data. A milder fault may be enough.',
  unrepeated: 'It did not recur on a store without data, so it may need earlier faults or writes.',
  stopped:
    'It was not repeated, so an earlier fault may have a part in it. That needs time, and a ' +
    'test whose work and check pass again after all data is removed.',
};

const faultNames: Readonly<Record<CallFault, string>> = {
  kill: 'kill',
  power: 'power failure',
  hold: 'delay',
  error: 'I/O error',
};
const LISTED_MAX = 5;

/** Names a fault for the history. */
export function describeInjection({ fault, point, state }: Visit): string {
  const labels = state?.losses.map(({ label }) => label.replace(':', ' ')) ?? [];
  const moment = point ? ` at ${point}` : state ? ` with an unsynced ${listed(labels, 2)}` : '';
  return faultNames[fault] + moment;
}

/** Describes the loss of the first member. The others are given the same state. */
export function describeStates({ states }: Injection): string {
  const [[name, built] = []] = states;
  return (states.size > 1 ? `at ${name}, ` : '') + (built?.description ?? '');
}

function describeCause(injection: Injection): string {
  const { visit, members, call } = injection;
  const noCall = visit.state ? 'while no call was under way' : 'after the work';
  const moment = call ? `at a call to ${call.call} ${call.file} (${call.point})` : noCall;
  const cause = `${faultNames[visit.fault]} of ${listed(members)} ${moment}`;
  return [cause, describeStates(injection)].filter(Boolean).join('; ');
}

export function isRepeated({ shrinking }: Failure): boolean {
  return shrinking === 'complete' || shrinking === 'partial';
}

/** Returns the faults that have proved to be enough, or else the last one. */
export function causesOf(failure: Failure): readonly Injection[] {
  return isRepeated(failure) ? failure.injections : failure.injections.slice(-1);
}

export function causeLines(failure: Failure): readonly string[] {
  const { injections, shrinking } = failure;
  const labels = isRepeated(failure)
    ? ['Cause:', 'Then:']
    : ['Earlier:', 'After:'].slice(-injections.length);
  return [
    ...injections.map((injection, i) => `${labels[i]!.padEnd(8)} ${describeCause(injection)}`),
    `         ${shrinkingTexts[shrinking]}`,
  ];
}

/** `names` are those of the visits that repeat the failure. */
export function describeFailure(failure: Failure, names: readonly string[]): string {
  const { message, directory } = failure;
  // Jest takes all that follows a member's stack trace for its own, so the details come last.
  const [headline, ...details] = message.split('\n');
  return [
    headline,
    ...causeLines(failure),
    `Repeat:  add { only: [${names.map((name) => `'${name}'`).join(', ')}] } to the sweep`,
    `Files:   ${directory}`,
    ...details,
  ].join('\n');
}

export function describeProgress({ visited, remaining }: SweepResult): string {
  const rest =
    remaining === 0
      ? 'none remain'
      : `at least ${remaining} ${plural(remaining, 'remains', 'remain')}`;
  return `The sweep injected ${counted(visited, 'fault')}, and ${rest}.`;
}

export function missWarnings(missed: SweepResult['missed']): readonly string[] {
  const points = [...new Set(missed.map(({ point }) => point))];
  const advice = 'Give `work` more writes, or add an `activity`';
  return points.length === 0
    ? []
    : [`these came too rarely for some of their faults: ${listed(points, LISTED_MAX)}. ${advice}`];
}

export function powerWarnings(
  points: readonly string[],
  mappedFiles: readonly string[],
  disk: DiskModel,
): readonly string[] {
  const filesOf = (...calls: string[]): string[] =>
    points
      .map((point) => point.split(':'))
      .flatMap(([call, file]) => (calls.includes(call!) ? file! : []));
  const named = disk === 'posix' ? [] : [...new Set(filesOf('create', 'rename', 'link', 'mkdir'))];
  const unsynced = named.filter((file) => !filesOf('sync').includes(posix.dirname(file)));
  return [
    ...unsynced.map((file) => `the directory of ${file} was not synced; try { disk: 'posix' }`),
    ...mappedFiles.map((file) => `writes through mmap to ${file} always survive`),
  ];
}
