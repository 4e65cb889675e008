/**
 * Keeps a test going on a store that fails without a fault. It notices a member that has gone
 * silent, crashed or panicked, reports that with the preceding request, and restarts the member.
 *
 * `validate` and the workloads call it, because they have one cluster. Situations and generated
 * cases have the same detection (`hangs.ts`, `survivedPanics.ts`), and go on with a new cluster.
 */
import { findingKinds, findingOf, type FindingDetails } from '../../models';
import { describeInvocation } from '../../reports';
import { op } from '../../src/history';
import { crashFinding, crashOf } from './checks/crash';
import { defineFault } from '../cluster/faults/fault';
import { startStopped } from '../cluster/faults/healing';
import { alone } from '../time/quiet';
import type { UnexpectedExit } from '../cluster/targets/target';
import { crashExcerpt, hasLostPort } from '../cluster/targets/logs/exitReason';
import { describeHang, findHangs, type Hang, type HangOptions, type Probe } from './hangs';
import { lastRequests, precedingRequest } from './lastRequests';
import { hasResponse } from './session';
import type { Stage } from './stage';
import type { ProvenFinding } from './verdict';

export interface Incident extends ProvenFinding {
  readonly member: string;
  /** False for a data race or a sanitizer's report, after which the member works as before. */
  readonly needsRestart: boolean;
}

export interface SupervisorOptions {
  /** For how much responsive time a member must be silent, the first time that one is. */
  readonly silenceMs: number;
  /** A store that needs more restarts than this is given up. */
  readonly restartsMax: number;
}

/** The name under which histories record a restart, as they do a fault. */
const RESTART = 'restart after a failure';
/** Once a hang is proven, a further one only has to be noticed. */
const REPEATED_SILENCE_MS = 2_000;

/** Sends a read, and a write that changes nothing, since a deadlock may stop only the writes. */
const readAndWrite: Probe = async (client, options) => {
  const read = await client.range({ key: client.healthKey }, options);
  if (!hasResponse(read)) return read;
  const key = `${client.healthKey}/absent`;
  const compare = [op.compare(key, 'mod', 1)];
  return client.txn({ compare, success: [op.delete(key)], failure: [op.range(key)] }, options);
};

export class Supervisor {
  private readonly seenCrashes = new Set<UnexpectedExit>();
  private silenceMs: number;
  private restartsLeft: number;

  constructor(
    private readonly stage: Stage,
    options: SupervisorOptions,
  ) {
    this.silenceMs = options.silenceMs;
    this.restartsLeft = options.restartsMax;
  }

  /** Whether a member has crashed or panicked since the last inspection. */
  get hasNewCrash(): boolean {
    return this.newCrashes().length > 0;
  }

  /**
   * Waits until all members respond, and returns what has gone wrong since the last call.
   * @throws MachineBusy, since the next request would be blamed for a hang that goes unnoticed.
   */
  async inspect(signal = this.stage.signal): Promise<readonly Incident[]> {
    const { stage, silenceMs: limitMs } = this;
    // After a crash the others may lack a quorum, so their silence proves nothing.
    const isWhole = (): boolean => !this.hasNewCrash && stage.running.length === stage.names.length;
    const options = { limitMs, signal, probe: readAndWrite, isMoot: () => !isWhole() };
    const silent = isWhole() ? await findHangs(stage, options) : [];
    const isDoubtful = silent.length > 0 && limitMs > REPEATED_SILENCE_MS;
    const hangs = isDoubtful ? await this.stillSilent(silent, options) : silent;
    const crashes = this.newCrashes();
    for (const crash of crashes) this.seenCrashes.add(crash);
    if (hangs.length > 0) this.silenceMs = Math.min(limitMs, REPEATED_SILENCE_MS);
    return [
      ...crashes.map((exit) => this.crashIncident(exit)),
      ...hangs.map((hang) => this.hangIncident(hang)),
    ];
  }

  /** Restarts the members of these incidents. Returns whether the cluster serves again. */
  async recover(incidents: readonly Incident[]): Promise<boolean> {
    const { stage } = this;
    const members = incidents.flatMap(({ member, needsRestart }) => (needsRestart ? member : []));
    if (members.length === 0) return true;
    const { capabilities } = stage.target;
    const isOurs = capabilities.has('kill') && stage.cluster.part === undefined;
    const areMembers = members.every((name) => stage.names.includes(name));
    if (!isOurs || !areMembers || --this.restartsLeft < 0) return false;
    const restart = defineFault({
      name: RESTART,
      colour: '#6b7280',
      needs: ['kill'],
      aim: [...new Set(members)],
      inject: async (cluster, names) => {
        for (const name of names) if (stage.running.includes(name)) await cluster.kill(name);
      },
      heal: startStopped,
    });
    // The stage has recorded a restart that failed.
    return stage.faults.during(restart, () => true).catch(() => false);
  }

  /** Our own load may have starved a member, so it gets another chance without that. */
  private async stillSilent(
    hangs: readonly Hang[],
    options: HangOptions,
  ): Promise<readonly Hang[]> {
    const members = hangs.map(({ member }) => member);
    const brief = { ...options, members, limitMs: REPEATED_SILENCE_MS };
    const again = await alone(() => findHangs(this.stage, brief), options.signal);
    // A deadline ends that wait without a result, and does not take back the first one.
    if (options.signal?.aborted) return hangs;
    return hangs.filter(({ member }) => again.some((hang) => hang.member === member));
  }

  private newCrashes(): readonly UnexpectedExit[] {
    return this.stage.crashes.filter((exit) => !this.seenCrashes.has(exit) && !hasLostPort(exit));
  }

  private crashIncident(exit: UnexpectedExit): Incident {
    const { member, logTail, survived } = exit;
    const { details, lines } = this.contextOf(member, survived?.atMs);
    return {
      member,
      needsRestart: survived?.isDamaged ?? true,
      finding: crashFinding(crashOf(exit), 'alive', details),
      lines: [...lines, `the log of ${member}:`, ...crashExcerpt(logTail)],
    };
  }

  private hangIncident(hang: Hang): Incident {
    const { member } = hang;
    const { details, lines } = this.contextOf(member);
    const since = details.step === undefined ? '' : `, from this request on: ${details.step.text}`;
    const finding = findingOf(findingKinds.hang, {
      ...details,
      observed: `${describeHang(hang)}${since}`,
    });
    return { member, needsRestart: true, finding, lines };
  }

  private contextOf(
    member: string,
    atMs = performance.now(),
  ): { details: Partial<FindingDetails>; lines: readonly string[] } {
    const { stage } = this;
    const history = stage.recorder.history();
    const time = stage.recordings.timeOf(atMs);
    const request = precedingRequest(history, member, time);
    const { fault } = stage.describeObserved();
    const step = request && {
      text: describeInvocation(request),
      member,
      seconds: request.call / 1e9,
    };
    const details = {
      ...(step && { step }),
      ...(fault ? { fault } : { trigger: 'client' as const }),
    };
    return { details, lines: lastRequests(history, member, time) };
  }
}
