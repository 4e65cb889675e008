/**
 * Finds code that escapes from virtual time through a global that it saved when it was loaded.
 *
 * The observers here slow down the whole process. They watch only the rerun of a plan that is
 * already suspect, because it left a real timer behind or did not replay.
 */

import { createHook } from 'node:async_hooks';
import type { Session } from 'node:inspector';

import { realProcess } from './realProcess';
import { current, realOf } from './simulation';
import { TestMistake } from './testMistake';

/** Advice for a store whose libraries may have saved the real globals. */
export const SETUP_ADVICE = [
  'To put saved globals on virtual time, load the setup module before any other module:',
  "  Jest or Vitest config:  setupFiles: ['raft-crucible/property/setup']",
  '  Node:                   node --require raft-crucible/property/setup',
].join('\n');

export interface Escape {
  /** What the store used, such as `a real timer`. */
  readonly what: string;
  readonly frames: readonly string[];
}

const FRAMES_CAPTURED = 40;
const FRAMES_SHOWN = 6;
/** Frames of Node and of the engine's built-in functions. */
const INTERNAL_FRAME = /[ (]node:|\(<anonymous>\)$/;

/** Counts the real timers that keep the process alive. This is cheap enough for every run. */
export function countRealTimers(): number {
  let count = 0;
  for (const type of (realProcess as NodeJS.Process).getActiveResourcesInfo()) {
    if (type === 'Timeout' || type === 'Immediate') count++;
  }
  return count;
}

/** Returns the stack of the store's code that triggered `observer`; undefined for other code. */
function callerOf(observer: (...args: never[]) => void): readonly string[] | undefined {
  if (current.simulation === undefined) return undefined;
  const { stackTraceLimit } = Error;
  const holder = { stack: '' };
  Error.stackTraceLimit = FRAMES_CAPTURED;
  Error.captureStackTrace(holder, observer);
  Error.stackTraceLimit = stackTraceLimit;
  const frames = holder.stack.split('\n').slice(1);
  // Test frameworks use real timers and clocks to buffer console output, which is harmless.
  if (frames.some((frame) => /node:internal\/console|Console\.\w+ /.test(frame))) return undefined;
  const callers = frames.filter((frame) => !INTERNAL_FRAME.test(frame));
  // The forwarding `Date` builds its results with the real one.
  if (callers.length === 0 || callers[0]!.includes('RunDate')) return undefined;
  return callers.slice(0, FRAMES_SHOWN);
}

/** Reruns a plan, and returns the first place at which the store created a real timer. */
export async function findRealTimer(rerun: () => Promise<unknown>): Promise<Escape | undefined> {
  let frames: readonly string[] | undefined;
  const init = (_: number, type: string): void => {
    if (type === 'Timeout' || type === 'Immediate') frames ??= callerOf(init);
  };
  const hook = createHook({ init }).enable();
  await rerun().catch(() => undefined);
  hook.disable();
  return frames && { what: 'a real timer', frames };
}

/**
 * Reruns a plan, and returns the first place at which the store called the real `Math.random` or
 * read the real clock. Nothing can wrap a saved reference, but a breakpoint still sees its calls.
 */
export async function findRealCall(rerun: () => Promise<unknown>): Promise<Escape | undefined> {
  const session = debuggerSession();
  if (session === undefined) return undefined;
  const RealDate = realOf(Date);
  const names = new Map([
    [breakOnCall(session, realOf(Math.random)), 'the real Math.random'],
    [breakOnCall(session, RealDate.now), 'the real Date.now'],
    [breakOnCall(session, RealDate), 'the real Date'],
    [breakOnCall(session, realOf(process.hrtime)), 'the real process.hrtime'],
  ]);
  let escape: Escape | undefined;
  const onPause = ({ params }: { params: { hitBreakpoints?: string[] | undefined } }): void => {
    const what = names.get(params.hitBreakpoints?.[0] ?? 'none');
    const frames = escape === undefined ? callerOf(onPause) : undefined;
    if (what !== undefined && frames !== undefined) escape = { what, frames };
  };
  session.on('Debugger.paused', onPause);
  await rerun().catch(() => undefined);
  session.disconnect();
  return escape;
}

/** Returns undefined if Node has no inspector, if it is unsafe, or if a user may be debugging. */
function debuggerSession(): Session | undefined {
  const node = realProcess as NodeJS.Process;
  if (!node.features.inspector) return undefined;
  // Attaching the inspector to Jest's sandbox can crash Node.
  const isInSandbox = !(realProcess instanceof Object);
  if (isInSandbox) return undefined;
  const inspector = node.getBuiltinModule('node:inspector');
  if (inspector.url() !== undefined) return undefined;
  const session = new inspector.Session();
  session.connect();
  session.post('Debugger.enable');
  return session;
}

/** Returns the id of the new breakpoint. A session on its own thread responds synchronously. */
function breakOnCall(session: Session, target: object): string | undefined {
  const holder = realProcess as Record<string, unknown>;
  let id: string | undefined;
  holder['raftCrucibleBreakpoint'] = target;
  const expression = 'process.raftCrucibleBreakpoint';
  session.post('Runtime.evaluate', { expression }, (_, evaluated) => {
    const { objectId } = evaluated.result;
    session.post('Debugger.setBreakpointOnFunctionCall', { objectId }, (_, set) => {
      id = (set as { breakpointId: string } | undefined)?.breakpointId;
    });
  });
  delete holder['raftCrucibleBreakpoint'];
  return id;
}

export function escapeText({ what, frames }: Escape): string {
  const summary = `the store uses ${what}, through a reference from before the test:`;
  return [summary, ...frames, SETUP_ADVICE].join('\n');
}

/** @throws TestMistake if the rerun of a plan creates a real timer. */
export async function requireNoRealTimer(rerun: () => Promise<unknown>): Promise<void> {
  const escape = await findRealTimer(rerun);
  if (escape !== undefined) throw new TestMistake(escapeText(escape));
}
