/** Faults that hit one exact thing: a file system call, a kind of Raft message, or a data file. */
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { checkOptions } from '../targets/checkOptions';
import {
  diskModels,
  everything,
  failedPages,
  stateNamed,
  type DiskModel,
} from '../../../src/base/disk/crashState';
import {
  fileCallKinds,
  isRepeatable,
  messageKinds,
  type FileCall,
  type FileCallKind,
  type MessageKind,
} from '../targets/intercepted';
import { Random } from '../../time/random';
import { TargetError, type RunningCluster } from '../targets/target';
import { pause, waitFor } from '../../time/wait';
import { wipeAndRejoin } from './adminFaults';
import { defineFault, describeAim, forEachMember, type Aim, type Fault } from './fault';
import {
  assertCanLosePower,
  callFaults,
  CRASH_DELAY_MS,
  crashMember,
  FileCallTrap,
  matchesFile,
  type CallFault,
} from './fileCallTrap';
import { damageFile, damageKinds, dataFiles, type DamageKind } from './fileDamage';
import { startStopped } from './healing';
import { messageActions, MessageTrap } from './messageTrap';

const COLOUR = '#b0569a';
/** How long a fault waits for its call or message after the test's work has ended. */
const HIT_LIMIT_MS = 2_000;
/** How much of a member's work a rollback undoes. */
const ROLLBACK_MS = 1_000;
const CATCH_UP_LIMIT_MS = 30_000;
const REPLICATION_MS = 300;

function becomesTrue(condition: () => boolean): Promise<boolean> {
  const wait = { what: 'the fault to fire', limitMs: HIT_LIMIT_MS };
  return waitFor(() => condition() || undefined, wait).catch(() => false);
}

export interface FileCallOptions {
  /** What happens at the call. Default `kill`. */
  readonly fault?: CallFault;
  /** The kind of call. Default: any. */
  readonly call?: FileCallKind;
  /** A part of the file's path within the data directory, or a pattern. Default: any file. */
  readonly file?: string | RegExp;
  /** The exact crash point, as a sweep names it. Default: any. */
  readonly point?: string;
  /** What a power failure loses, as a sweep names it. Default: everything that is unsynced. */
  readonly state?: string;
  /** Which changes count as unsynced, if there is no `state`. Default `journal`. */
  readonly disk?: DiskModel;
  /** How long a member runs on after an `error` before it is killed. Default: until healing. */
  readonly afterErrorMs?: number;
}

/**
 * Injects a kill, a power failure, a hold or an I/O error at the members' next matching file system
 * call. Healing lets a held call proceed, and otherwise restarts the members.
 */
export function atFileCall(aim: Aim = 'random', options: FileCallOptions = {}): Fault {
  checkOptions('atFileCall', options, {
    fault: Object.keys(callFaults),
    call: fileCallKinds,
    file: 'a string or a RegExp',
    point: 'a string',
    state: 'a string',
    disk: diskModels,
    afterErrorMs: 'a number of 0 or more',
  });
  const { fault = 'kill', disk: model = 'journal', afterErrorMs = Infinity } = options;
  const { call, file, point } = options;
  const state = stateNamed(options.state ?? '');
  if (options.state !== undefined && (state === undefined || fault !== 'power'))
    throw new TypeError(`atFileCall: "state" needs the fault 'power', and a name like 'rename:db'`);
  const matches = (next: FileCall): boolean =>
    next.call === (call ?? next.call) &&
    next.point === (point ?? next.point) &&
    matchesFile(next.file, file);
  const place = point ?? [call ?? 'any call', ...(file ? ['on', String(file)] : [])].join(' ');
  const lossAt = (cluster: RunningCluster, name: string) => {
    if (fault === 'power') return state ?? { model, losses: everything };
    return fault === 'error' && cluster.gateOf?.(name)?.log
      ? { model, losses: failedPages }
      : undefined;
  };
  let traps: readonly FileCallTrap[] = [];
  let outcomes: readonly string[] = [];
  return defineFault({
    name: `${fault} ${describeAim(aim)} at ${place}${state ? `, losing ${options.state}` : ''}`,
    needs: callFaults[fault],
    aim,
    colour: COLOUR,
    inject: (cluster, members) => {
      if (fault === 'power')
        assertCanLosePower(cluster, members, state !== undefined || model === 'posix');
      const at = (call ?? file ?? point) === undefined ? (state ?? matches) : matches;
      const delayMs = fault === 'error' ? afterErrorMs : CRASH_DELAY_MS;
      traps = members.map(
        (name) =>
          new FileCallTrap(cluster, name, { fault, at, delayMs, loss: lossAt(cluster, name) }),
      );
      return Promise.resolve();
    },
    outcome: () => outcomes.join('. '),
    hasStruck: () => becomesTrue(() => traps.some(({ hit }) => hit !== undefined)),
    heal: async (cluster, members) => {
      const crashes = traps.map(async (trap, i) => {
        if (fault !== 'error' || trap.hit === undefined || afterErrorMs < Infinity)
          return trap.remove();
        // A member that got an error may keep running without serving.
        return crashMember(cluster, members[i]!, lossAt(cluster, members[i]!)).finally(() =>
          trap.remove(),
        );
      });
      outcomes = (await Promise.all(crashes)).flatMap((built) => built?.description ?? []);
      await startStopped(cluster, members);
    },
  });
}

export interface MessageOptions {
  /** The kind of Raft message. Default `append`. */
  readonly kind?: MessageKind;
  /** What happens to such messages. A kill follows only the first one. Default `hold`. */
  readonly action?: (typeof messageActions)[number];
}

/**
 * Holds, drops or repeats the Raft messages of one kind that the members send, or kills the sender
 * or receiver right after one. Healing delivers the held and the repeated messages.
 */
export function atMessage(aim: Aim = 'leader', options: MessageOptions = {}): Fault {
  checkOptions('atMessage', options, { kind: messageKinds, action: messageActions });
  const { kind = 'append', action = 'hold' } = options;
  if (action === 'repeat' && !isRepeatable(kind))
    throw new TypeError(`atMessage: Raft need not tolerate a repeated ${kind}`);
  let trap: MessageTrap | undefined;
  return defineFault({
    name: `${action} ${kind} of ${describeAim(aim)}`,
    needs: ['messages', 'kill'],
    aim,
    colour: COLOUR,
    inject: async (cluster, senders) => {
      trap = await MessageTrap.set(cluster, { senders, kinds: [kind], action });
    },
    hasStruck: () => becomesTrue(() => trap!.hits.length > 0),
    heal: async (cluster) => {
      await trap?.remove();
      if (trap?.victim !== undefined) await startStopped(cluster, [trap.victim]);
    },
  });
}

export interface CorruptionOptions {
  /** `flip` flips some bits, and `rollback` undoes the last second. Default `flip`. */
  readonly damage?: DamageKind;
  /** A part of the file's path within the data directory, or a pattern. Default: a random file. */
  readonly file?: string | RegExp;
  /** Whether healing discards the members' data. If not, the store must repair it. Default true. */
  readonly replace?: boolean;
}

/** Waits until the running members need nothing that only the stopped ones have. */
async function untilIndependent(cluster: RunningCluster): Promise<void> {
  const wait = { what: 'the other members to catch up', limitMs: CATCH_UP_LIMIT_MS };
  if (cluster.capabilities.has('leader')) await waitFor(() => cluster.leader(), wait);
  await pause(REPLICATION_MS);
  const running = cluster.members().filter(({ state }) => state === 'running');
  const indexes = () =>
    Promise.all(running.map(async ({ name }) => Number((await cluster.status(name)).raftIndex)));
  const newest = Math.max(...(await waitFor(indexes, wait)));
  await waitFor(async () => Math.min(...(await indexes())) >= newest || undefined, wait);
}

/**
 * Kills a minority, damages one data file of each of its members, and starts them again. They may
 * refuse to start. Healing replaces them with new members or, if the target cannot add members,
 * starts them with an empty data directory.
 */
export function corrupt(aim: Aim = 'minority', options: CorruptionOptions = {}): Fault {
  checkOptions('corrupt', options, {
    damage: damageKinds,
    file: 'a string or a RegExp',
    replace: 'a boolean',
  });
  const { damage = 'flip', file, replace = true } = options;
  const name = `${damage} ${file === undefined ? 'a file' : String(file)} of ${describeAim(aim)}`;
  let hasDamaged = false;
  return defineFault({
    name,
    needs: ['files', 'kill'],
    aim,
    colour: COLOUR,
    inject: async (cluster, members, random = new Random(name)) => {
      hasDamaged = false;
      if (2 * members.length >= cluster.members().length)
        throw new TargetError('wrongState', 'Raft survives damaged files only on a minority');
      const chosen = [];
      for (const member of members) {
        const directory = cluster.dataDirectory!(member);
        const files = await dataFiles(directory);
        const matching = files.filter((path) => matchesFile(path, file));
        if (matching.length === 0)
          throw new TargetError('wrongState', `no file matches; ${member} has ${files.join(', ')}`);
        const path = join(directory, random.pick(matching));
        chosen.push({ path, earlier: damage === 'rollback' ? await readFile(path) : undefined });
      }
      if (damage === 'rollback') await pause(ROLLBACK_MS);
      await forEachMember(members, (member) => cluster.kill(member));
      await untilIndependent(cluster);
      for (const { path, earlier } of chosen)
        hasDamaged = (await damageFile(path, damage, random, earlier)) !== undefined || hasDamaged;
      await forEachMember(members, (one) => cluster.start(one).then(() => cluster.allowExit(one)));
    },
    hasStruck: () => hasDamaged,
    heal: async (cluster, members) => {
      if (!hasDamaged || !replace) return startStopped(cluster, members);
      const replacement = wipeAndRejoin();
      await replacement.inject(cluster, members);
      if (cluster.capabilities.has('rejoin')) return replacement.heal(cluster, members);
      await forEachMember(members, (one) => mkdir(cluster.dataDirectory!(one), { mode: 0o700 }));
      await startStopped(cluster, members);
    },
  });
}
