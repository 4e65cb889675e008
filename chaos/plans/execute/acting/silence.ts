/**
 * The step `silence`: clients, a peer, a learner or the database stop responding while chores go
 * on. The members must make progress meanwhile, and again afterwards.
 */
import { ROOT_ROLE } from '../../../../models/etcd/permissions';
import { listed } from '../../../../src/base/helpers/words';
import { settleAll } from '../../../time/wait';
import type { StepOf } from '../../format/plan';
import { silentClients, type Party } from '../../format/trafficSteps';
import { REQUEST_MS, type Execution } from '../execution';
import { CaseFailure, type Failure, type KnownFailures } from '../failure';
import { Chores, type ChoreParts } from './chores';
import type { Membership } from './membership';
import { silentClient } from './silentClients';
import { SilentLearner } from './silentLearner';

type SilenceStep = StepOf<'silence'>;

interface Parts extends ChoreParts {
  readonly membership: Membership;
  readonly isKnown: KnownFailures['isKnown'];
}

/** The connections of the clients that are still silent. */
type Clients = Map<Party, Disposable> & Disposable;

/** A member needs a moment to fill the buffers of a client that does not read. */
const FILL_MS = 100;

const descriptions: Readonly<Record<Party, string>> = {
  preface: 'a client stops while it connects',
  request: 'a client stops in the middle of a request',
  gateway: 'a client of the gateway stops in the middle of a request',
  peer: 'the member itself is paused',
  learner: 'a new learner never responds',
  database: 'the database is paused',
};

export class Silence {
  private readonly chores: Chores;

  constructor(
    private readonly execution: Execution,
    private readonly parts: Parts,
  ) {
    this.chores = new Chores(execution, parts);
  }

  async run(step: SilenceStep): Promise<void> {
    const { execution } = this;
    const { members, concurrency } = this.parts;
    const { progress, store } = concurrency;
    const { of: parties, first } = step;
    if (parties.includes('peer') || members.serving.length === 0) await members.recover();
    const chosen = await members.present(step.member);
    const member = members.serving.includes(chosen) ? chosen : members.serving[0]!;
    const revision = execution.sender.namespace.toStore.revision!(store.writtenRevision);
    execution.cluster.transcript?.endAt('a silent party');
    if (step.bytes) execution.lines.push(`other keys get ${step.bytes} bytes of values`);
    await this.chores.grow(step.bytes ?? 0, member);
    const texts = parties.map(describeParty);
    execution.lines.push(`silence at ${execution.names[member]}: ${listed(texts) || 'nobody'}`);
    using learner = new SilentLearner(execution);
    {
      using clients = await this.connectClients(parties, member, revision);
      if (parties.includes('learner')) await learner.add(member);
      if (parties.includes('peer')) await members.inject({ f: 'pause' }, [member]);
      await this.forDatabase(parties, 'pause');
      await execution.sleep(FILL_MS);
      await concurrency.underLoad(step, () => this.work(step, member, learner));
      if (!parties.includes('database')) await this.expectProgressMeanwhile(step, clients);
    }
    execution.lines.push('the silence ends');
    await this.forDatabase(parties, 'resume');
    if (parties.includes('peer') && members.faults.size > 0) await members.recover({ first });
    else await progress.expect({ when: 'after the silence had ended', first });
    await execution.waitFor(() => learner.tryRemove(members.serving[0]!));
  }

  private async connectClients(
    parties: readonly Party[],
    member: number,
    revision: number,
  ): Promise<Clients> {
    const { cluster, sender } = this.execution;
    const token = sender.logsIn
      ? await sender.validToken(ROOT_ROLE, member, REQUEST_MS)
      : undefined;
    const url = cluster.members()[member]!.clientUrl;
    const visit = {
      url,
      tls: cluster.access.tls,
      token,
      isKubernetes: sender.isKubernetes,
      prefix: this.chores.ballastPrefix,
      revision,
    };
    const own = [...new Set(parties)].filter((party) => silentClients.includes(party));
    const clients = new Map(own.map((party) => [party, silentClient(party, visit)]));
    const closeAll = (): void => clients.forEach((client) => client[Symbol.dispose]());
    return Object.assign(clients, { [Symbol.dispose]: closeAll });
  }

  private async forDatabase(parties: readonly Party[], action: 'pause' | 'resume'): Promise<void> {
    const { companions } = this.execution.cluster;
    if (!parties.includes('database') || companions === undefined) return;
    await settleAll(companions.list().map(({ name }) => companions[action](name)));
  }

  /** The chores go to the member of the step, or to another one if that is paused. */
  private async work(step: SilenceStep, silent: number, learner: SilentLearner): Promise<void> {
    const { execution } = this;
    const { members, membership } = this.parts;
    const member = members.serving.includes(silent) ? silent : members.serving[0];
    const chores = member === undefined ? [] : (step.chores ?? []);
    const working = chores.map(async ({ f, atMs = 0 }) => {
      await execution.sleep(atMs);
      execution.lines.push(`${execution.names[member!]}, ${atMs} ms into the silence: ${f}`);
      if (f !== 'remove') await this.chores.run(f, member!);
      else if (!step.of.includes('peer')) await learner.tryRemove(member!);
      else await membership.change({ f: 'remove', member: members.numberOf(silent) });
    });
    await settleAll([...working, execution.sleep(step.ms ?? 0)]);
  }

  /** A known defect of this kind may end with the silence, so the case goes on after it. */
  private async expectProgressMeanwhile(step: SilenceStep, clients: Clients): Promise<void> {
    const { concurrency, isKnown } = this.parts;
    const moment = { when: 'during the silence', first: step.first, isSilent: true };
    try {
      await concurrency.progress.expect(moment);
    } catch (error) {
      if (!(error instanceof CaseFailure) || error.failure.crash) throw error;
      const blocker = await this.findBlocker(clients);
      const failure = { ...error.failure, step, ...(blocker && blockedBy(blocker, step)) };
      if (!isKnown(failure)) throw new CaseFailure(failure);
    }
  }

  /** Disconnects one client after the other, and returns the one whose leaving ends the hang. */
  private async findBlocker(clients: Clients): Promise<Party | undefined> {
    const { progress } = this.parts.concurrency;
    if (clients.size === 0 || (await progress.isMadeSoon())) return undefined;
    for (const [party, client] of clients) {
      client[Symbol.dispose]();
      clients.delete(party);
      if (!(await progress.isMadeSoon())) continue;
      this.execution.lines.push(`the hang ends when this client leaves: ${describeParty(party)}`);
      return party;
    }
    return undefined;
  }
}

function describeParty(party: Party): string {
  return descriptions[party] ?? `a client of ${party} reads nothing`;
}

/** The traits identify a hang even in an unshrunk plan, and shrinking begins with the step. */
function blockedBy(party: Party, step: SilenceStep): Pick<Failure, 'traits' | 'request'> {
  const chores = (step.chores ?? []).map(({ f }) => `blocked beside ${f}`);
  return { traits: [`blocked by ${party}`, ...chores], request: { ...step, of: [party] } };
}
