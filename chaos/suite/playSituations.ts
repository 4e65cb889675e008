/**
 * Plays situations, each on a cluster of its own, two at a time; those that measure are alone.
 *
 * Time goes first to what finds most: situations with known finds, more plays of those whose defect
 * this store is known to have, then all others. A failure is played again on a new cluster, as
 * whether it comes back tells how to look for it; what has held, for as long as there is time. A
 * member that exits unexpectedly fails the situation, whatever else it showed.
 */
import { join } from 'node:path';

import type { Counterexample, PropertyResult } from '../../reports';
import { Random } from '../random';
import {
  hasTag,
  play,
  undecided,
  wishesOf,
  type ClusterTest,
  type Judgement,
  type MakeCluster,
  type PlayOptions,
} from '../stage';
import { whyNotAllowed, type Cluster, type UnexpectedExit } from '../target';
import { findsOf, secondsForAll } from './timetable';

export interface PlaySituationsOptions extends PlayOptions {
  /** In the order in which they are played: what finds most for its time comes first. */
  readonly situations: readonly ClusterTest[];
  /** Those that do not fit are left out. */
  readonly seconds: number;
  /** How often one that holds is played while there is time. Default 5. */
  readonly playsMax?: number;
  /** Whether this store is known to have a defect that the situation finds. Default: none. */
  readonly isExpectedToFail?: (situation: ClusterTest) => boolean;
  readonly directory: string;
  readonly signal: AbortSignal;
  readonly onProgress: (text: string) => void;
  /** Told when some had no time: how many, and the seconds for all that the target allows. */
  readonly onLeftOut?: (count: number, secondsForAll: number) => void;
}

interface Played {
  readonly judgement: Judgement;
  readonly story: readonly string[];
  /** Whether its cluster was to be started and did not come up. */
  readonly isUnstarted: boolean;
  readonly exits: readonly UnexpectedExit[];
  readonly seconds: number;
}

const lanes = 2;
/** What did not show itself by then is not worth more of the time. */
const playsMaxDefault = 5;
/** Requests of situations fail for a reason, not for a busy machine. */
const timeoutMs = 5_000;
/** One busy moment of the machine may fail a start in each lane. */
const startFailuresMax = lanes + 1;
const logLinesMax = 40;

export async function playSituations(
  options: PlaySituationsOptions,
): Promise<readonly PropertyResult[]> {
  const { situations, seconds, signal } = options;
  const endMs = performance.now() + seconds * 1_000;
  const played = new Map<ClusterTest, readonly Played[]>();
  const playsOf = (one: ClusterTest): readonly Played[] => played.get(one) ?? [];
  const playing = new Set<string>();
  let startFailures = 0;
  const whyEnded = (): string | undefined => {
    if (signal.aborted) return 'the run was interrupted';
    return startFailures < startFailuresMax
      ? undefined
      : `the store could not be started ${startFailures} times in a row`;
  };
  const isOver = (one: ClusterTest): boolean =>
    whyEnded() !== undefined || performance.now() + one.seconds * 1_000 > endMs;
  const lane = async (waiting: ClusterTest[]): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      if (isOver(next)) continue;
      playing.add(next.name);
      options.onProgress(`situations: ${[...playing].join(', ')}`);
      const play = await playOnce(options, next, playsOf(next).length + 1);
      played.set(next, [...playsOf(next), play]);
      startFailures = play.isUnstarted ? startFailures + 1 : 0;
      playing.delete(next.name);
    }
  };
  const isMeasured = (one: ClusterTest): boolean => hasTag(one, 'measured');
  const whileAnyIs = async (isDue: Due): Promise<void> => {
    for (;;) {
      const due = situations.filter((one) => !isOver(one) && isDue(one, playsOf(one)));
      if (due.length === 0) return;
      const waiting = due.filter((one) => !isMeasured(one));
      await Promise.all(Array.from({ length: lanes }, () => lane(waiting)));
      await lane(due.filter(isMeasured));
    }
  };
  for (const isDue of turnsOf(options)) await whileAnyIs(isDue);
  const results = [...played].map(([one, plays]) => resultOf(one, plays));
  const left = situations.filter((one) => !played.has(one));
  const inOrder = situations.flatMap((one) => results.filter(({ id }) => id === idOf(one)));
  if (left.length === 0) return inOrder;
  const possible = await possibleOf(left, options);
  if (whyEnded() === undefined && possible.length > 0) {
    const all = situations.filter((one) => played.has(one) || possible.includes(one));
    options.onLeftOut?.(left.length, secondsForAll(all, lanes));
  }
  return [...inOrder, leftOut(left, whyEnded())];
}

/** Whether a situation is to be played now, after these plays of it. */
type Due = (situation: ClusterTest, plays: readonly Played[]) => boolean;

function turnsOf(options: PlaySituationsOptions): readonly Due[] {
  const { playsMax = playsMaxDefault, isExpectedToFail = () => false } = options;
  const hasFailedJustNow: Due = (_, plays) =>
    plays.length > 0 && plays.findIndex(isBad) === plays.length - 1;
  const hasLuckLeft = (plays: readonly Played[]): boolean =>
    plays.length < playsMax && !plays.some(isBad);
  const wasPlayed = ({ judgement, isUnstarted }: Played): boolean =>
    judgement.verdict !== 'skipped' && !isUnstarted;
  return [
    (one, plays) => plays.length === 0 && findsOf(one) > 0,
    (one, plays) => plays.some(wasPlayed) && hasLuckLeft(plays) && isExpectedToFail(one),
    (one, plays) => plays.length === 0 || hasFailedJustNow(one, plays),
    (one, plays) =>
      hasFailedJustNow(one, plays) ||
      (plays.some(isHeld) && hasLuckLeft(plays) && !hasTag(one, 'measured')),
  ];
}

/** Those that the target allows. */
async function possibleOf(
  situations: readonly ClusterTest[],
  options: PlaySituationsOptions,
): Promise<readonly ClusterTest[]> {
  const { makeCluster, directory } = options;
  const targets = new Map<string, Promise<Cluster | undefined>>();
  const possible: ClusterTest[] = [];
  for (const one of situations) {
    const { name, needs } = one;
    const wishes = wishesOf(one, options);
    const key = JSON.stringify(wishes);
    const made =
      targets.get(key) ?? makeCluster(join(directory, name), wishes).catch(() => undefined);
    targets.set(key, made);
    const target = await made;
    if (target !== undefined && whyNotAllowed(needs, target) === undefined) possible.push(one);
  }
  return possible;
}

function idOf({ name }: ClusterTest): string {
  return `situations/${name}`;
}

function resultOf(situation: ClusterTest, plays: readonly Played[]): PropertyResult {
  const base = { id: idOf(situation), title: situation.promise };
  const shown = plays.find(isBad) ?? plays.find(isHeld) ?? plays[0]!;
  const seconds = plays.reduce((sum, one) => sum + one.seconds, 0);
  const { judgement, exits } = shown;
  const played = plays.length > 1 ? { played: plays.length } : {};
  if (!isBad(shown)) {
    const seen = judgement.verdict === 'ok' ? judgement.counts : {};
    const counts = { ...played, ...seen };
    const evidence = { seconds, ...(Object.keys(counts).length === 0 ? {} : { counts }) };
    const reason = 'reason' in judgement ? { reason: judgement.reason } : {};
    return { ...base, verdict: judgement.verdict, evidence, ...reason };
  }
  const counts = { played: plays.length, failed: plays.filter(isBad).length };
  const [exit] = exits;
  const found = exit === undefined ? difference(shown) : ended(shown, exit);
  return { ...base, verdict: 'fail', evidence: { seconds, counts }, ...found };
}

function isHeld(one: Played): boolean {
  return one.judgement.verdict === 'ok' && !isBad(one);
}

function isBad({ judgement, exits }: Pick<Played, 'judgement' | 'exits'>): boolean {
  return judgement.verdict === 'fail' || exits.length > 0;
}

function difference({ judgement, story }: Played): Found {
  const { given, due } = judgement as Extract<Judgement, { verdict: 'fail' }>;
  const reason = `${given}; due: ${due}`;
  const lines = [...story, `given: ${given}`, `due:   ${due}`];
  return { reason, counterexample: { title: reason, lines } };
}

interface Found {
  readonly reason: string;
  readonly counterexample: Counterexample;
}

function ended({ story }: Played, { member, exitCode, signal, logTail }: UnexpectedExit): Found {
  const reason = `${member} exited unexpectedly (${signal ?? `exit code ${exitCode}`})`;
  const log = logTail.trimEnd().split('\n').slice(-logLinesMax);
  return {
    reason,
    counterexample: { title: reason, lines: [...story, `the log of ${member}:`, ...log] },
  };
}

async function playOnce(
  options: PlaySituationsOptions,
  test: ClusterTest,
  attempt: number,
): Promise<Played> {
  const { name } = test;
  const startMs = performance.now();
  const seed = `${options.seed}/${attempt}`;
  const makeCluster: MakeCluster = (place, wishes) => {
    const upgraded = upgradedOf(new Random(`${seed}/${name}/versions`), wishes.memberCount);
    return options.makeCluster(place, { upgraded, ...wishes });
  };
  const played = await play(withDoubts(test), {
    ...options,
    seed,
    makeCluster,
    timeoutMs,
    directory: join(options.directory, `${name}-${attempt}`),
    onNotice: (text) => options.onNotice?.(`${name}: ${text}`),
  });
  const { stop, stage } = played;
  // Behind the first line come the logs of members that did not start.
  const judgement =
    stop === undefined
      ? played.found
      : { verdict: stop.verdict, reason: stop.reason.split('\n', 1)[0]! };
  const exits = stage?.unexpectedExits ?? [];
  return {
    judgement,
    exits,
    story: stage && isBad({ judgement, exits }) ? stage.story() : [],
    isUnstarted: stage === undefined && stop?.verdict === 'unknown',
    seconds: (performance.now() - startMs) / 1_000,
  };
}

/** Of two versions each has a member at least; the one member of a small store has either. */
function upgradedOf(random: Random, memberCount = 3): number {
  return memberCount === 1 ? random.integer(2) : 1 + random.integer(memberCount - 1);
}

/** A failure that an interrupted watch may explain decides nothing. */
function withDoubts(test: ClusterTest): ClusterTest {
  return {
    ...test,
    run: async (stage, context) => {
      const judgement = await test.run(stage, context);
      if (judgement.verdict !== 'fail') return judgement;
      const doubt = await stage.whyInDoubt();
      return doubt === undefined
        ? judgement
        : undecided(`${judgement.given}; due: ${judgement.due}; but ${doubt}`);
    },
  };
}

/** One line for all of them: a list would hide what was found. */
function leftOut(left: readonly ClusterTest[], whyEnded: string | undefined): PropertyResult {
  const seconds = left.reduce((sum, one) => sum + one.seconds, 0) / lanes;
  const why = whyEnded ?? `they need ${Math.ceil(seconds)} s more (--minutes, --situation-seconds)`;
  return {
    id: 'situations/left-out',
    title: `${left.length} more situations`,
    verdict: 'skipped',
    evidence: {},
    reason: `skipped, because ${why}: ${left.map(({ name }) => name).join(', ')}`,
  };
}
