/** Reads what one process holds, by the most exact measure that it offers. */
import { constants, readdirSync } from 'node:fs';

import { KIB, MIB } from '../../../src/base/helpers/sizes';
import { canAccess } from '../../../src/base/runtime/systemFiles';
import type { TlsOptions } from '../../../src/etcd/client';
import { HttpTimeout, sendHttp, urlAt } from '../../../src/etcd/client/http';
import { MachineLimit, type Member } from '../../cluster/targets/target';
import { Undecided, Unsupported } from '../../stage';
import { MEMORY_UNMEASURABLE_REASON as REASON } from '../../stage/checks/memory';
import { memberMiB } from '../../stage/gauges/memorySampler';

/** A `member` belongs to a store that has no leader, or no peers. */
export type Role = 'leader' | 'follower' | 'member' | 'proxy';
export type Quantity = 'bytes' | 'objects' | 'goroutines' | 'files';
export type Amounts = Partial<Record<Quantity, number>>;

interface Measure {
  readonly measure: 'live heap' | 'anonymous memory';
  /** How much each quantity changes without a leak. */
  readonly noise: Amounts;
  /** How much growth may be garbage that the process has not yet collected. */
  readonly garbageBytes: number;
}

export interface Reading extends Measure {
  readonly role: Role;
  readonly amounts: Amounts;
  /** The profiles that say where bytes were allocated and where goroutines wait. */
  readonly profiles: Partial<Record<Quantity, string | undefined>>;
}

export type Meter = () => Promise<Reading>;

const liveHeap: Measure = {
  measure: 'live heap',
  noise: { bytes: 96 * KIB, objects: 200, goroutines: 5, files: 3 },
  garbageBytes: 0,
};
const anonymousMemory: Measure = {
  measure: 'anonymous memory',
  noise: { ...liveHeap.noise, bytes: 2 * MIB },
  garbageBytes: 64 * MIB,
};

const HEAP = '/debug/pprof/heap?gc=1&debug=1';
const GOROUTINES = '/debug/pprof/goroutine?debug=1';
const TIMEOUT_MS = 30_000;

/** @throws Unsupported if the process can be measured in no way. */
export async function meterOf(
  role: Role,
  member: () => Member,
  tls: TlsOptions | undefined,
  hasOwnApi = false,
): Promise<Meter> {
  const { name, clientUrl, ports, pid } = member();
  const port = ports?.['pprof'];
  const page = async (path: string): Promise<string> => {
    const url = urlAt(path, clientUrl, tls);
    if (port) Object.assign(url, { protocol: 'http:', port });
    return (await sendHttp(url, { tls, timeoutMs: TIMEOUT_MS })).text;
  };
  const serves = async (path: string, heading: RegExp): Promise<boolean> =>
    (!hasOwnApi || port !== undefined) && heading.test(await page(path).catch(unlessTimeout));
  const hasHeap = await serves(HEAP, /^heap profile/);
  const isGo = await serves(GOROUTINES, /^goroutine profile/);
  const hasFiles = canAccess(`/proc/${pid}/fd`, constants.R_OK);
  if (!hasHeap && memberMiB(member()) === null)
    throw new Unsupported(REASON, { cause: new MachineLimit(REASON) });

  return async () => {
    if (member().pid !== pid) throw new Undecided(`${name} exited while it was being measured`);
    // These come first, because each of our requests takes a socket and goroutines for a moment.
    const files = hasFiles ? readdirSync(`/proc/${pid}/fd`).length : undefined;
    const goroutines = isGo ? await page(GOROUTINES) : undefined;
    // Go empties its pools of spare objects only in the second collection.
    if (isGo) await page('/debug/pprof/heap?gc=1');
    const heap = hasHeap ? await page(HEAP) : undefined;
    const amounts: Amounts = {
      bytes: heap ? numberIn(heap, /^# HeapAlloc = (\d+)/m) : (memberMiB(member()) ?? NaN) * MIB,
      ...(heap && { objects: numberIn(heap, /^# HeapObjects = (\d+)/m) }),
      ...(goroutines && { goroutines: numberIn(goroutines, /total (\d+)/) }),
      ...(files && { files }),
    };
    if (Object.values(amounts).some(Number.isNaN))
      throw new Undecided(`the memory of ${name} could not be read`);
    const profiles = { bytes: heap, goroutines };
    return { ...(hasHeap ? liveHeap : anonymousMemory), role, amounts, profiles };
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
