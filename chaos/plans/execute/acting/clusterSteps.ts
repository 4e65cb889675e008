/** Runs the steps of a plan that are neither a request nor a check of the whole case. */
import { Undecided } from '../../../stage';
import {
  isFault,
  type ClusterStep,
  type FaultName,
  type RebuildStep,
  type Step,
} from '../../format/plan';
import type { Execution } from '../execution';
import type { KnownFailures } from '../failure';
import type { BulkLeases } from '../probing/bulkLeases';
import { Inspection } from '../probing/inspection';
import { fillQuota } from '../sending/fillQuota';
import type { Watches } from '../sending/watches';
import type { FaultParts, FaultSteps } from './faultSteps';
import { rebuild } from './rebuild';
import { Silence } from './silence';
import { tryUnsafeChanges } from './unsafeChanges';

interface Parts extends FaultParts, Pick<KnownFailures, 'isKnown'> {
  readonly faultSteps: FaultSteps;
  readonly bulkLeases: BulkLeases;
  readonly watches: Watches;
}

type Action = Exclude<ClusterStep, { readonly f: 'check' | 'compare' }>;

export class ClusterSteps {
  private readonly inspection: Inspection;
  private readonly silence: Silence;

  constructor(
    private readonly execution: Execution,
    private readonly parts: Parts,
  ) {
    this.inspection = new Inspection(execution, parts.members, parts.model, parts.isKnown);
    this.silence = new Silence(execution, parts);
  }

  /** A fault and a silence are judged while they last, so they end their own load before that. */
  run(step: Action, next: Step, isAlone: boolean): Promise<void> {
    if (isFault(step)) return this.parts.faultSteps.inject(step, next, isAlone);
    if (step.f === 'silence') return this.silence.run(step);
    return this.parts.concurrency.underLoad(step, () => this.act(step));
  }

  private async act(step: Exclude<Action, { readonly f: FaultName | 'silence' }>): Promise<void> {
    const { execution } = this;
    const { members, membership, model, requester, watches } = this.parts;
    const { faultSteps, concurrency, bulkLeases } = this.parts;
    switch (step.f) {
      case 'recover':
        return faultSteps.recover(step);
      case 'workload':
        return concurrency.traffic.run(step);
      case 'damage':
        return faultSteps.damage(step);
      case 'tamper':
        return faultSteps.tamper(step);
      case 'unsafeChanges':
        await tryUnsafeChanges(
          execution,
          members,
          await members.present(step.member),
          model.options.limits.isStrict,
        );
        return membership.expectRoles();
      case 'inspect':
        return requester.contention.isActive ? undefined : this.inspection.run();
      case 'manyLeases':
        if (members.serving.length === 0) await members.recover();
        return bulkLeases.grant(step.count, members.serving);
      case 'stall':
      case 'resume':
        execution.lines.push(`${step.f} the client of the stream "${step.stream}"`);
        return watches.read(step.f === 'resume', step.stream);
      case 'lead':
        return members.lead(await members.chosen(step.member));
      case 'upgrade':
        return members.upgrade(await members.present(step.member));
      case 'wait':
        execution.lines.push(`wait ${step.ms} ms`);
        return execution.sleep(step.ms);
      case 'fill':
        return fillQuota(execution, members, requester, model.options.limits);
      case 'progress':
        if (!(await execution.sender.requestsProgress(members.serving[0]))) return undefined;
        if (watches.all.length > 0) execution.lines.push('request progress on every watch stream');
        return watches.requestProgress();
      case 'unwatch':
        return watches.unwatch(step);
      case 'close':
        execution.lines.push(
          `close ${step.stream ? `the stream "${step.stream}"` : 'all streams'}`,
        );
        return watches.close(step.stream);
      case 'until':
        return requester.until(step.key, step.isGone === true);
      case 'section':
        return;
      case 'activity':
      case 'traffic':
      case 'diverge':
      case 'elect':
        throw new Undecided(`${step.f} needs a cluster with a ledger`);
      case 'force':
      case 'restore':
        return this.rebuild(step);
      default:
        return membership.change(step);
    }
  }

  /** The new cluster must have only its own members, and all other state of the old one. */
  private async rebuild(step: RebuildStep): Promise<void> {
    const { members, membership, model, contents } = this.parts;
    await members.recover();
    const parts = { ...(await contents.read(members.serving[0]!))?.parts };
    delete parts.members;
    await rebuild(this.execution, members, step);
    if (step.bump) model.bump(step.bump);
    await membership.expectRoles();
    for (const member of members.serving)
      await contents.assertUnchanged({ parts }, member, members.serving);
  }
}
