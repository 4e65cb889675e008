/** Reads what one process holds: its live heap if it offers that, and its anonymous memory. */
import { constants, readdirSync } from 'node:fs';

import { KIB, MIB } from '../../../src/base/helpers/sizes';
import { canAccess } from '../../../src/base/runtime/systemFiles';
import type { TlsOptions } from '../../../src/etcd/client';
import { HttpTimeout, sendHttp, urlAt } from '../../../src/etcd/client/http';
import { MachineLimit, type Member } from '../../cluster/targets/target';
import { Undecided, Unsupported } from '../../stage';
import { MEMORY_UNMEASURABLE_REASON as REASON } from '../../stage/checks/memory';
import { memberMiB } from '../../stage/gauges/memorySampler';
import { sitesIn, type Sites } from './sites';

/** A `member` belongs to a store that has no leader, or no peers. */
export type Role = 'leader' | 'follower' | 'member' | 'proxy';
/** `bytes` and `objects` are those of the live heap, and `anonymous` is the memory beside it. */
export type Quantity = 'bytes' | 'objects' | 'anonymous' | 'goroutines' | 'files';
export type Amounts = Partial<Record<Quantity, number>>;

export interface Reading {
  readonly role: Role;
  readonly amounts: Amounts;
  /** How much each quantity changes without a leak. */
  readonly noise: Amounts;
  /** Says where the bytes were allocated, and where the goroutines wait. */
  readonly sites: Partial<Record<Quantity, Sites | undefined>>;
}

export type Meter = () => Promise<Reading>;

/** What a process holds after a full collection of its garbage. */
export interface LiveHeap {
  readonly bytes: number;
  /** Objects reveal a far smaller leak than bytes do. Default: unknown. */
  readonly objects?: number | undefined;
}

interface Heap extends LiveHeap {
  /** What the runtime has taken from the system for itself, with garbage and free pages. */
  readonly heldBytes?: number;
  readonly sites?: Sites;
}

const noiseOfCounts: Amounts = { bytes: 96 * KIB, objects: 200, goroutines: 5, files: 3 };
/** Beside a measured heap, this has only to show what that cannot, and must not slow the search. */
const anonymousNoise = { alone: 2 * MIB, besideHeap: 8 * MIB };

const HEAP = '/debug/pprof/heap?gc=1&debug=1';
const GOROUTINES = '/debug/pprof/goroutine?debug=1';
const TIMEOUT_MS = 30_000;
/** A store with its own protocol may wait for ever for the rest of what looks like a request. */
const OWN_PROTOCOL_TIMEOUT_MS = 3_000;

/** @throws Unsupported if the process can be measured in no way. */
export async function meterOf(
  role: Role,
  member: () => Member,
  tls: TlsOptions | undefined,
  hasOwnApi = false,
  liveHeap?: () => Promise<LiveHeap>,
): Promise<Meter> {
  const { name, clientUrl, ports, pid } = member();
  const port = ports?.['pprof'];
  const page = async (path: string, timeoutMs = TIMEOUT_MS): Promise<string> => {
    const url = urlAt(path, clientUrl, tls);
    if (port) Object.assign(url, { protocol: 'http:', port });
    return (await sendHttp(url, { tls, timeoutMs, responseBytesMax: 256 * MIB })).text;
  };
  const firstPage = (path: string): Promise<string> =>
    hasOwnApi && port === undefined
      ? page(path, OWN_PROTOCOL_TIMEOUT_MS).catch(() => '')
      : page(path).catch(unlessTimeout);
  const hasProfile = liveHeap === undefined && /^# HeapAlloc = /m.test(await firstPage(HEAP));
  const mayBeGo = hasProfile || !hasOwnApi;
  const isGo = mayBeGo && (await firstPage(GOROUTINES)).startsWith('goroutine profile');
  const hasFiles = canAccess(`/proc/${pid}/fd`, constants.R_OK);
  const hasAnonymous = memberMiB(member()) !== null;
  const readHeap: (() => Promise<Heap>) | undefined = hasProfile
    ? async () => heapIn(await page(HEAP))
    : liveHeap;
  if (readHeap === undefined && !hasAnonymous)
    throw new Unsupported(REASON, { cause: new MachineLimit(REASON) });
  const noise = { ...noiseOfCounts, anonymous: anonymousNoise[readHeap ? 'besideHeap' : 'alone'] };

  return async () => {
    if (member().pid !== pid) throw new Undecided(`${name} exited while it was being measured`);
    // These come first, because each of our requests takes a socket and goroutines for a moment.
    const files = hasFiles ? readdirSync(`/proc/${pid}/fd`).length : undefined;
    const goroutines = isGo ? await page(GOROUTINES) : undefined;
    // Go empties its pools of spare objects only in the second collection.
    if (isGo && hasProfile) await page('/debug/pprof/heap?gc=1');
    // Writing a profile takes memory, which its own statistics do not yet include.
    const anonymousBytes = (memberMiB(member()) ?? NaN) * MIB;
    const heap = await readHeap?.();
    const amounts: Amounts = {
      ...(heap && { bytes: heap.bytes }),
      ...(heap?.objects !== undefined && { objects: heap.objects }),
      ...(hasAnonymous && { anonymous: anonymousBytes - (heap?.heldBytes ?? heap?.bytes ?? 0) }),
      ...(goroutines && { goroutines: numberIn(goroutines, /total (\d+)/) }),
      ...(files && { files }),
    };
    if (Object.values(amounts).some(Number.isNaN))
      throw new Undecided(`the memory of ${name} could not be read`);
    const sites = { bytes: heap?.sites, goroutines: goroutines ? sitesIn(goroutines) : undefined };
    return { role, amounts, noise, sites };
  };
}

function heapIn(profile: string): Heap {
  const statistics = profile.slice(Math.max(0, profile.lastIndexOf('# HeapAlloc')));
  const statistic = (name: string): number =>
    numberIn(statistics, new RegExp(`^# ${name} = (\\d+)`, 'm'));
  const heldBytes = statistic('Sys') - (statistic('HeapReleased') || 0);
  return {
    bytes: statistic('HeapAlloc'),
    objects: statistic('HeapObjects') || undefined,
    ...(heldBytes > 0 && { heldBytes }),
    sites: sitesIn(profile),
  };
}

/** A port that speaks only gRPC closes the connection. A silent one may still have a profile. */
function unlessTimeout(error: unknown): string {
  if (error instanceof HttpTimeout) throw new Undecided('a member did not send its heap profile');
  return '';
}

function numberIn(text: string, pattern: RegExp): number {
  return Number(pattern.exec(text)?.[1]);
}
