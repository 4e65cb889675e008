/**
 * Runs a plan: a safety phase with faults and operations, a liveness phase in which the healed
 * cluster must converge, and then a check of the clients' history. Invariants are checked after
 * every event. Liveness requires, within a time limit, a leader, reads and writes at every member,
 * and the same state everywhere.
 */
import type { JudgeOptions, RuleResult } from '../../models';
import type { History } from '../history';
import { Users } from './access/users';
import { SimClients } from './clients/clients';
import { watchedChange } from './plan/commands';
import type { JournalledMessage } from './trace/messageJournal';
import { LivenessPhase } from './livenessPhase';
import type { MarkCounts } from './trace/marks';
import type { SimPlan } from './plan/plan';
import type { TraceRecord } from './trace/trace';
import { Watchers } from './clients/watchers';
import { SimWorld, type SimViolation, type WorldOptions, type WorldHooks } from './world';

/** The part of a history check's result that the simulator needs. */
export interface HistoryCheckResult extends Pick<
  RuleResult,
  'rule' | 'promise' | 'verdict' | 'looked' | 'reason'
> {
  readonly violation?: { readonly message: string };
}

export interface SimulateOptions extends WorldOptions {
  /** Checks the clients' history against models and rules. By default it is not checked. */
  readonly judge?: (history: History) => readonly HistoryCheckResult[];
  /** Stops after the safety phase, without healing or checking the history. Default false. */
  readonly safetyOnly?: boolean;
  /** Switches all random streams to another seed at `atMs`, keeping the plan. Default: never. */
  readonly reseed?: { readonly atMs: number; readonly seed: string };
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
  private readonly clients: SimClients;
  private readonly watchers: Watchers;
  private readonly users: Users | undefined;
  /** A requested switch to another random seed; cleared once it has happened. */
  private reseed: SimulateOptions['reseed'];
  private convergedMs: number | undefined;

  constructor(
    private readonly plan: SimPlan,
    private readonly options: SimulateOptions,
  ) {
    this.reseed = options.reseed;
    const hooks: WorldHooks = {
      memberDown: (member) => {
        this.clients.calls.memberDown(member);
        this.watchers.onMemberDown(member);
      },
      ask: (operation) => this.clients.send(operation),
      applied: (member, entry, outcome) => {
        this.users?.applied(entry, outcome);
        this.clients.oracle?.applied(member, entry, outcome);
      },
    };
    this.world = new SimWorld(plan, hooks, options);
    this.world.recorder.addMeta({ model: 'etcd', judge: judgeOptions });
    this.users = plan.userRequests && new Users(this.world);
    this.clients = new SimClients(this.world, this.users);
    this.watchers = new Watchers(this.world);
  }

  run(): SimOutcome {
    const { world, plan, clients, watchers, users } = this;
    world.begin();
    clients.plan([...plan.operations, ...(plan.requests ?? [])]);
    watchers.plan(plan.watchers ?? []);
    users?.plan(plan.userRequests ?? []);
    const advance = (untilMs: number): boolean => this.advance(untilMs);
    if (advance(plan.options.safetyMs) && this.options.safetyOnly !== true) {
      users?.stopPlanned();
      this.convergedMs = new LivenessPhase({ plan, world, clients, watchers, advance }).run();
      users?.awaitExpiry(plan.options.livenessMs, advance);
    }
    // The store's changes tell the checker which operations with unknown outcomes took effect.
    world.recorder.watch(world.stateMachines.changes().map(watchedChange));
    world.recorder.close();
    return this.outcome();
  }

  /** Runs events until `untilMs`. Returns false if a violation ended the run. */
  private advance(untilMs: number): boolean {
    const { world, reseed } = this;
    const { eventsMax = EVENTS_MAX } = this.options;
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
    const history = world.recorder.history();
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
      messages: () => world.journal?.newest() ?? [],
    };
  }
}
