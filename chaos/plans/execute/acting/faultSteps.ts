/** Runs the steps of a case that are faults or have one, and checks the members after them. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { op } from '../../../../src/history';
import type { BuiltState, Unsynced } from '../../../../src/base/disk/crashState';
import { crashMember } from '../../../cluster/faults/fileCallTrap';
import { damageFile, dataFiles } from '../../../cluster/faults/fileDamage';
import { Random } from '../../../time/random';
import { Undecided } from '../../../stage';
import { maskedName } from '../../../cluster/targets/fileCalls/fileGate';
import { arm, withState } from '../../faults/inject';
import { faultsAtCalls, isAtMessage, selectsCall } from '../../format/faultShapes';
import { nameOfFlag } from '../../format/flags';
import { kinds } from '../../format/kinds';
import type { FaultName, MemberChoice, Plan, RequestStep, Step, StepOf } from '../../format/plan';
import { REFUSAL_MS } from '../../ledger/runDamage';
import type { Concurrency } from '../concurrency';
import type { ContentsReader, Contents } from '../probing/contents';
import { CaseFailure } from '../failure';
import type { Members } from '../members';
import type { Membership } from './membership';
import type { Model } from '../checking/model';
import type { Requester } from '../sending/requester';
import type { Execution } from '../execution';
import { alterMark, assertAlterationNoticed, MARK, MARKED_KEY } from './tampering';

/** A member may write to its files a little after its response. */
const LINGER_MS = 120;
/** Longer than an election timeout, so that a leader who is not heard is replaced. */
const DISTURBANCE_MS = 700;

export interface FaultParts {
  readonly members: Members;
  readonly membership: Membership;
  readonly model: Model;
  readonly requester: Requester;
  readonly contents: ContentsReader;
  readonly concurrency: Concurrency;
}

export class FaultSteps {
  /** For a step whose crash state was drawn: the same step with the state that it built. */
  readonly resolved = new Map<Step, Step>();
  /** What was unsynced at the last power failure. */
  unsynced: Unsynced | undefined;
  readonly lost = new Set<string>();
  /** The state of a member just before a fault that the next step heals. */
  private before: { readonly contents: Contents; readonly source: number } | undefined;

  constructor(
    private readonly execution: Execution,
    private readonly plan: Plan,
    private readonly parts: FaultParts,
  ) {}

  /** Injects a fault. If the next step heals it, the members must come back with the same state. */
  async inject(step: StepOf<FaultName>, next: Step, isAlone: boolean): Promise<void> {
    const { members, model, contents, requester, concurrency } = this.parts;
    const targets = await this.targetsOf(step.member ?? 0);
    const isQuiet = isAlone && !requester.hasLostWrite && !model.hasGaps;
    const source = targets.find((member) => members.serving.includes(member));
    const isRestart = next.f === 'recover' && isQuiet && source !== undefined;
    const before = isRestart ? await contents.read(source) : undefined;
    const inject = async (): Promise<void> => {
      const states = await members.inject(step, targets);
      this.resolve(step, withState(step, states), states);
    };
    await concurrency.underLoad(step, inject);
    if ('direction' in step) await this.execution.sleep(DISTURBANCE_MS);
    if (next.f !== 'recover') {
      await members.expectProgress({ when: 'during the fault' });
      await members.settle();
    }
    this.before = before && { contents: before, source: source! };
  }

  async recover(step: StepOf<'recover'>): Promise<void> {
    const { members, contents, requester } = this.parts;
    const { before } = this;
    this.before = undefined;
    const flags = (this.plan.cluster.flags ?? []).map(nameOfFlag);
    const hasShortLog = flags.includes('--snapshot-catchup-entries');
    const absent = [...members.faults.keys()];
    const isColdStart = members.withRole('voter').every((one) => members.isDown(one));
    if (step.bySnapshot) await members.settle();
    await members.recover({
      snapshot: step.bySnapshot ? { hasShortLog } : undefined,
      first: step.first,
      around: (heal) =>
        this.during(step, absent, async () => {
          await heal();
          if (step.fault !== undefined) await members.untilUpOrDown(absent);
        }),
    });
    // The new leader has committed every entry that it will ever commit of its predecessors.
    if (isColdStart && !requester.contention.isActive) requester.hasLostWrite = false;
    if (before !== undefined)
      await contents.assertUnchanged(before.contents, before.source, members.serving);
  }

  /** Runs the work of a step under its fault, if it has one. `usual` are that fault's targets. */
  async during(
    step: RequestStep | StepOf<'recover'>,
    usual: readonly number[],
    work: () => Promise<void>,
  ): Promise<void> {
    const { execution } = this;
    const { members } = this.parts;
    const { fault } = step;
    if (fault === undefined) return work();
    const choice = fault.member ?? (isAtMessage(fault) ? 'all' : undefined);
    const chosen =
      choice === undefined && usual.length > 0 ? usual : await this.targetsOf(choice ?? 0);
    const isPresent = (member: number): boolean =>
      step.f === 'recover' || !members.faults.has(member);
    const disarm = await arm(
      execution.cluster,
      fault,
      chosen.filter(isPresent).map((one) => execution.names[one]!),
      isAtMessage(fault) ? await this.namesByIds() : undefined,
    );
    const isOneWay = members.isDisturbed && step.f !== 'recover';
    // A crash that only follows its step leaves the responses to that step as certain as any.
    const isCalm = !isAtMessage(fault) && !selectsCall(fault) && faultsAtCalls[fault.f].isCrash;
    members.isDisturbed ||= !isCalm;
    const working = work().then(() =>
      execution.sleep(isAtMessage(fault) ? DISTURBANCE_MS : isCalm ? 0 : LINGER_MS),
    );
    await working.catch(() => undefined);
    const { text, states, crashed } = await disarm().finally(
      () => (members.isDisturbed = isOneWay),
    );
    await working;
    if (text !== '') execution.lines.push(text);
    this.resolve(step, { ...step, fault: withState(fault, states) }, states);
    await members.restart(crashed.map((name) => execution.names.indexOf(name)));
    if (crashed.length > 0) await this.assertAgreement();
  }

  /** Later steps could overwrite a difference, or be blamed for it. */
  private async assertAgreement(): Promise<void> {
    const { members, contents, requester, concurrency } = this.parts;
    const isChanging = requester.contention.isActive || concurrency.traffic.isActive;
    if (!isChanging) await contents.assertAgreement(members.serving);
  }

  /** A damaged member may refuse to serve, but must not serve wrong keys. It is then replaced. */
  async damage({ kind, file, member: choice, seed = 0 }: StepOf<'damage'>): Promise<void> {
    const { execution } = this;
    const member = await this.victimOf(choice);
    if (member === undefined) return;
    const name = execution.names[member]!;
    const random = new Random(String(seed));
    const directory = execution.cluster.dataDirectory!(name);
    const files = (await dataFiles(directory)).filter(
      (one) => maskedName(one) === (file ?? maskedName(one)),
    );
    if (files.length === 0) throw new Undecided(`${name} has no such data file`);
    const chosen = random.pick(files);
    const path = join(directory, chosen);
    // The running member may delete the file first.
    const earlier = kind === 'rollback' ? await readFile(path).catch(() => undefined) : undefined;
    await this.restartAfter(member, async () => {
      const effect = await damageFile(path, kind, random, earlier);
      return `${chosen} of ${name}: ${effect ?? 'unchanged'}`;
    });
    await this.assertNoDamageServed(member);
    await this.replace(member);
  }

  /** Gives the store's corruption checks a cause, unless the member refuses its altered files. */
  async tamper({ member: choice }: StepOf<'tamper'>): Promise<void> {
    const { execution } = this;
    const { members, model, requester } = this.parts;
    const member = await this.victimOf(choice);
    if (member === undefined) return;
    const put = await requester.sendAlone({ step: op.put(MARKED_KEY, MARK), member });
    if (put.type !== 'served') return;
    // A store may keep its latest changes only in its log, until it has a reason to write them.
    await requester.sendAlone({ step: { f: 'defragment' }, member });
    await this.restartAfter(member, () => alterMark(execution, member));
    await assertAlterationNoticed(execution, members, requester, member, model.options.limits);
    await this.replace(member);
  }

  /** Raft survives a damaged file only on a minority. */
  private async victimOf(choice: MemberChoice | undefined): Promise<number | undefined> {
    const { members, requester } = this.parts;
    await members.recover();
    const member = await members.present(choice);
    if (members.serving.length < 3 || !members.serving.includes(member)) return undefined;
    await requester.contention.finish();
    await this.assertAgreement();
    return member;
  }

  /** Kills a member, and starts it once `damage` has said what it did to its files. */
  private async restartAfter(member: number, damage: () => Promise<string>): Promise<void> {
    const { cluster, names, lines } = this.execution;
    const { members } = this.parts;
    const name = names[member]!;
    await members.appendEntry();
    await members.inject({ f: 'kill' }, [member]);
    // The others commit an entry on their own, so that no quorum depends on what is damaged.
    await members.settle();
    await members.appendEntry();
    await members.settle();
    lines.push(await damage(), `start ${name}`);
    cluster.transcript?.endAt('a damaged file');
    members.onInterruption([name]);
    await this.execution.startDoubtful(name);
    await members.untilUpOrDown([member], REFUSAL_MS);
  }

  private async replace(member: number): Promise<void> {
    const { execution } = this;
    const { members, membership, requester } = this.parts;
    await crashMember(execution.cluster, execution.names[member]!);
    // The store may rightly have raised this alarm, and may do so until the member is gone.
    const step = { f: 'alarmDisarm', value: { alarm: 'CORRUPT' } } as const;
    const disarm = () => requester.sendAlone({ step, member: members.serving[0]! }, true);
    await members.settle();
    await disarm();
    await membership.change({ f: 'remove', member: members.numberOf(member) });
    await disarm();
    await membership.change({ f: 'addVoter', member: members.numberOf(member) });
  }

  private async assertNoDamageServed(member: number): Promise<void> {
    const { execution } = this;
    const { members, contents } = this.parts;
    const keysAt = async (one: number) => (await contents.read(one))?.parts.keys;
    const expected = await keysAt(members.serving[0]!);
    const actual = await keysAt(member);
    if (expected === undefined || actual === undefined || actual === expected) return;
    // A write without a response may have taken effect between the two reads.
    if (expected !== (await keysAt(members.serving[0]!))) return;
    const failure = { kind: kinds.servesDamage, symptom: 'damaged-data', expected } as const;
    throw new CaseFailure({ ...failure, actual: `${execution.names[member]} has ${actual}` });
  }

  /** Only root may ask a member for its id, if authentication is on. */
  private async namesByIds(): Promise<ReadonlyMap<bigint, string>> {
    const { execution } = this;
    const names = new Map<bigint, string>();
    for (const [member, { name, state }] of execution.cluster.members().entries()) {
      const status =
        state === 'running' &&
        (await execution.ask(member, (options) => execution.sender.client.status(options)));
      if (status && status.type === 'served') names.set(status.value.header?.memberId ?? 0n, name);
    }
    return names;
  }

  private async targetsOf(choice: MemberChoice | 'all'): Promise<readonly number[]> {
    const { members } = this.parts;
    return choice === 'all'
      ? members.withRole('voter', 'learner')
      : [await members.present(choice)];
  }

  private resolve(step: Step, resolved: Step, states: readonly BuiltState[]): void {
    for (const { label } of states.flatMap(({ losses }) => losses)) this.lost.add(label);
    if (states.length !== 1) return;
    this.resolved.set(step, resolved);
    this.unsynced = states[0]!.unsynced;
  }
}
