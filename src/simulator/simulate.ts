/**
 * Runs a plan: a safety phase with faults and operations, a liveness phase in which the healed
 * cluster must converge, and then a check of the clients' history. Invariants are checked after
 * every event. Liveness requires, within a time limit, a leader, reads and writes at every member,
 * and the same state everywhere.
 */
import type { JudgeOptions, RuleResult } from '../../models';
import { HistoryRecorder, type History } from '../history';
import { Users } from './access/users';
import { SimClients } from './clients/clients';
import { watchedChange } from './clients/commands';
import { MessageJournal, type JournalledMessage } from './trace/messageJournal';
import { LivenessPhase } from './livenessPhase';
import type { MarkCounts } from './nemesis/marks';
import type { SimFault } from './plan/faults';
import type { SimPlan } from './plan/plan';
import type { TraceRecord } from './trace/trace';
import { Watchers } from './clients/watchers';
import { SimWorld, type SimViolation } from './world';

/** The part of a history check's result that the simulator needs. */
export interface HistoryCheckResult extends Pick<
  RuleResult,
  'rule' | 'promise' | 'verdict' | 'looked' | 'reason'
> {
  readonly violation?: { readonly message: string };
}

export interface SimulateOptions {
  /** Checks the clients' history against models and rules. By default it is not checked. */
  readonly judge?: (history: History) => readonly HistoryCheckResult[];
  /** Stops after the safety phase, without healing or checking the history. Default false. */
  readonly safetyOnly?: boolean;
  /** Number of most recent trace records to keep. Default 256. */
  readonly recordsMax?: number;
  /** Number of most recent messages to keep for a diagram. Default 0. */
  readonly messagesMax?: number;
  /** Switches all random streams to another seed at `atMs`, keeping the plan. Default: never. */
  readonly reseed?: { readonly atMs: number; readonly seed: string };
  /** Whether members share the results of applying entries. Default: in 7 of 8 seeds. */
  readonly sharesApplyCache?: boolean | undefined;
  /** Event limit that stops a livelocked run. Default 3,000,000. */
  readonly eventsMax?: number;
}

export interface SimOutcome {
  readonly verdict: 'ok' | 'violation' | 'undecided';
  /** Set if the verdict is `violation`. */
  readonly violation: SimViolation | undefined;
  /** Why the verdict is `undecided`, if it is. */
  readonly reason: string | undefined;
  /** Hash of the trace; the same plan always gives the same hash. */
  readonly hash: string;
  readonly events: number;
  readonly simulatedMs: number;
  /** Time from healing everything to convergence. */
  readonly convergedMs: number | undefined;
  readonly history: History;
  readonly marks: MarkCounts;
  /** Returns the most recent trace records, oldest first. */
  readonly records: () => readonly TraceRecord[];
  /** The most recent messages in order of arrival; empty unless `messagesMax` is set. */
  readonly messages: () => readonly JournalledMessage[];
}

const boundedWorkInvariant = {
  name: 'boundedWork',
  sentence: 'A run takes a bounded number of events: no member sends or retries endlessly.',
};

/** The history rules that are checked in addition to the linearizability model. */
export const historyRules = ['serializable', 'revisions', 'revisions-cluster'] as const;

/** How to check the history. It is stored in the history, so a saved one is checked alike. */
const judgeOptions: JudgeOptions = { valueModel: 'etcd', rules: historyRules };

/** Default event limit, far above what a correct run needs (about 20 per simulated ms). */
const EVENTS_MAX = 3_000_000;

export function simulate(plan: SimPlan, options: SimulateOptions = {}): SimOutcome {
  return new Simulation(plan, options).run();
}

class Simulation {
  private readonly world: SimWorld;
  private readonly recorder: HistoryRecorder;
  private readonly clients: SimClients;
  private readonly eventsMax: number;
  private readonly watchers: Watchers;
  private readonly users: Users | undefined;
  private readonly journal: MessageJournal | undefined;
  /** A requested switch to another random seed; cleared once it has happened. */
  private reseed: SimulateOptions['reseed'];
  private convergedMs: number | undefined;

  constructor(
    private readonly plan: SimPlan,
    private readonly options: SimulateOptions,
  ) {
    this.eventsMax = options.eventsMax ?? EVENTS_MAX;
    const { messagesMax = 0 } = options;
    if (messagesMax > 0) this.journal = new MessageJournal(messagesMax);
    this.reseed = options.reseed;
    this.recorder = new HistoryRecorder({
      clock: () => this.world.scheduler.nowUs * 1000,
      keepsReferences: true,
      meta: { name: `simulation ${plan.seed}`, model: 'etcd', judge: judgeOptions },
    });
    this.world = new SimWorld(
      {
        plan,
        recordFault: (fault, phase, targets) => this.recordFault(fault, phase, targets),
        memberDown: (member) => {
          this.clients.memberDown(member);
          this.watchers.onMemberDown(member);
        },
        ask: (operation) => this.clients.probe(operation, () => undefined),
        applied: (entry, outcome) => this.users?.applied(entry, outcome),
        sharesWork: options.sharesApplyCache,
      },
      options.recordsMax,
      this.journal,
    );
    const { scheduler, trace, marks, members, streams } = this.world;
    const users = plan.userRequests && new Users(this.world);
    this.users = users;
    this.clients = new SimClients({
      scheduler,
      recorder: this.recorder,
      trace,
      marks,
      members,
      random: streams.get('clients'),
      timeoutMs: plan.options.clientTimeoutMs,
      valueBytes: plan.options.valueBytes,
      freshReads: this.world.freshReads,
      withLogin: users && ((member, request) => users.asRoot(member, request)),
    });
    this.watchers = new Watchers({
      scheduler,
      random: streams.get('watchers'),
      marks,
      trace,
      members,
      delivery: this.world.watches,
    });
  }

  run(): SimOutcome {
    const { world, plan, clients, watchers, users } = this;
    world.begin();
    clients.plan(plan.operations);
    watchers.plan(plan.watchers ?? []);
    users?.plan(plan.userRequests ?? []);
    const advance = (untilMs: number): boolean => this.advance(untilMs);
    if (advance(plan.options.safetyMs) && this.options.safetyOnly !== true) {
      users?.stopPlanned();
      this.convergedMs = new LivenessPhase({ plan, world, clients, watchers, advance }).run();
      users?.awaitExpiry(plan.options.livenessMs, advance);
    }
    // The store's changes tell the checker which operations with unknown outcomes took effect.
    this.recorder.watch(world.changes().map(watchedChange));
    this.recorder.close();
    return this.outcome();
  }

  /** Runs events until `untilMs`. Returns false if a violation ended the run. */
  private advance(untilMs: number): boolean {
    const { world, eventsMax, reseed } = this;
    if (reseed !== undefined && reseed.atMs <= untilMs) {
      this.reseed = undefined;
      if (!this.advance(reseed.atMs)) return false;
      world.streams.reseed(reseed.seed);
    }
    world.run(untilMs, eventsMax);
    if (world.scheduler.events >= eventsMax) {
      world.report(boundedWorkInvariant, `the run did not end within ${eventsMax} events`);
    }
    return world.violation === undefined;
  }

  private outcome(): SimOutcome {
    const { world } = this;
    const history = this.recorder.history();
    const { judge, safetyOnly } = this.options;
    // The history lacks the requests of users, so it cannot explain the state of their cluster.
    const isComplete = safetyOnly !== true && this.users === undefined;
    const shouldCheck = world.violation === undefined && isComplete;
    const results = shouldCheck ? (judge?.(history) ?? []) : [];
    for (const { rule, promise, violation } of results) {
      if (violation !== undefined)
        world.report({ name: rule, sentence: promise }, violation.message);
    }
    // A rule that had no operations to check does not make the run inconclusive.
    const inconclusive = results.find(({ verdict, looked }) => verdict === 'unknown' && looked > 0);
    const reason = inconclusive && (inconclusive.reason ?? `${inconclusive.rule} was inconclusive`);
    return {
      verdict: world.violation !== undefined ? 'violation' : reason ? 'undecided' : 'ok',
      violation: world.violation,
      reason: world.violation === undefined ? reason : undefined,
      hash: world.trace.hash,
      events: world.scheduler.events,
      simulatedMs: world.scheduler.nowUs / 1000,
      convergedMs: this.convergedMs,
      history,
      marks: world.marks.counts(),
      records: () => world.trace.records(),
      messages: () => this.journal?.newest() ?? [],
    };
  }

  private recordFault(fault: SimFault, phase: 'injected' | 'healed', targets: number[]): void {
    const names = targets.map((id) => `n${id}`);
    this.recorder.fault({ fault: fault.kind, phase, targets: names });
  }
}
