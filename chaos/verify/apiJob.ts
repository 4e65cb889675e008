/** The conformance table of `verify`, as a job for the scheduler. The searches start from it. */
import { once } from 'node:events';
import { join } from 'node:path';

import { defineCheck, findingOf, type Finding } from '../../models';
import {
  failed,
  inconclusive,
  passed,
  withSteps,
  type ApiTable,
  type CheckResult,
} from '../../reports';
import { groupBy } from '../../src/basics/lists';
import { kinds } from '../plans/format/kinds';
import { numbered } from '../plans/search/results';
import type { Job, Slot } from '../schedule/job';
import type { Scheduler } from '../schedule/scheduler';
import { stopReasonOf, type ProvenFinding } from '../stage';
import { makeTarget, withoutUsers } from '../targets/makeTarget';
import { keyAreas, rowsOf, type Row } from '../validate/rows';
import { validateFully } from '../validate/validate';
import type { Outcome } from '../validate/validation';
import { flawsIn, sequencesIn, type Leads } from './leads';
import type { PartOptions } from './options';

export const API = 'api';

/** How long the searches of a breadth-first run wait for the first rows. */
const LEADS_WAIT_MS = 4_000;

const behavioursCheck = defineCheck({
  ...kinds.wrongResponse,
  id: `${API}/behaviours`,
  title: 'Each documented behaviour of the API works, or is rejected',
  evidence: { behaviours: 1 },
});

export class ApiJob {
  table: ApiTable | undefined;
  readonly leads: Leads;
  /** Aborts once the searches need not wait for the table any longer. */
  private readonly waiting = new AbortController();
  private finished: readonly CheckResult[] | undefined;
  private readonly outcomes = new Map<string, Outcome>();
  private readonly rows: readonly Row[];
  /** The rows about keys and transactions, which are decided long before the others. */
  private readonly leadRows: readonly Row[];

  /** If `isSearched`, the part `requests` reports the wrong rows that a plan can express. */
  constructor(
    private readonly scheduler: Scheduler,
    private readonly options: PartOptions,
    private readonly isSearched: boolean,
    after?: Job,
  ) {
    const { profile = 'etcd', target, hasTable = true } = options;
    // A cluster that the run did not start keeps its members, users and past for the other parts.
    this.rows = rowsOf(profile).filter(({ needs }) => target.kind !== 'endpoints' || !needs);
    this.leadRows = this.rows.filter(
      ({ area, mayDestroy }) => keyAreas.includes(area) && !mayDestroy,
    );
    const attempts = () => this.leadRows.flatMap(({ what }) => this.outcomes.get(what) ?? []);
    const hasLeads = hasTable && this.leadRows.length > 0;
    this.leads = {
      ready: hasLeads ? once(this.waiting.signal, 'abort') : Promise.resolve(),
      sequences: () => sequencesIn(attempts()),
      flaws: () => flawsIn(attempts()),
    };
    const run = (slot: Slot): Promise<void> => this.run(slot);
    if (!hasTable) this.finished = [];
    else
      scheduler.add({
        name: API,
        kind: 'generated',
        part: API,
        isFirstSlice: true,
        seconds: 10,
        after,
        run,
      });
  }

  get results(): readonly CheckResult[] {
    return (
      this.finished ?? [this.scheduler.leftOutResult(behavioursCheck, 'the conformance table')]
    );
  }

  private async run({ signal, report, turn }: Slot): Promise<void> {
    const { profile = 'etcd', target, onTarget, announce } = this.options;
    const directory = join(this.options.directory, API);
    const endWaiting = (): void => this.waiting.abort();
    // Otherwise the searches wait, so that a seed always gives the same cases.
    if (turn !== undefined) setTimeout(endWaiting, LEADS_WAIT_MS).unref();
    try {
      const { table, incidents } = await validateFully({
        cluster: await makeTarget(withoutUsers(target), directory, { memberCount: 1 }, signal),
        profile,
        only: this.rows.map(({ what }) => what),
        directory,
        signal,
        onTarget,
        onProgress: (done, total) => report(`${API}: ${done} of ${total} rows`, done / total),
        onOutcome: (row, outcome) => {
          this.outcomes.set(row.what, outcome);
          if (this.leadRows.every(({ what }) => this.outcomes.has(what))) endWaiting();
        },
        // A hang must not keep the searches waiting for the rest of their rows.
        onIncident: endWaiting,
      });
      this.table = table;
      this.finished = this.resultsOf(table, incidents);
      announce(API, this.finished);
    } catch (error) {
      const reason = signal.aborted
        ? stopReasonOf(signal)
        : (error as Error).message.split('\n', 1)[0]!;
      this.finished = [inconclusive(behavioursCheck, {}, reason)];
    } finally {
      endWaiting();
    }
  }

  private resultsOf(
    { stopReason }: ApiTable,
    incidents: readonly ProvenFinding[],
  ): readonly CheckResult[] {
    const working = [...this.outcomes.values()].filter(({ result }) => result === 'works');
    const evidence = { counts: { behaviours: working.length } };
    const all = [...incidents, ...this.rows.flatMap((row) => this.failureOf(row) ?? [])];
    const distinct = [...groupBy(all, ({ finding }) => finding.signature).values()];
    const results = distinct.map(([first], i) => {
      const { finding, lines } = first!;
      return failed(numbered(behavioursCheck, i + 1), evidence, finding, {
        title: finding.title,
        ...withSteps(lines),
      });
    });
    if (stopReason !== undefined) {
      const tested = `${this.outcomes.size} of ${this.rows.length} rows`;
      const reason = `only ${tested} were tested; ${stopReason}`;
      return [
        ...results,
        inconclusive(numbered(behavioursCheck, results.length + 1), evidence, reason),
      ];
    }
    return results.length > 0 ? results : [passed(behavioursCheck, evidence)];
  }

  private failureOf(row: Row): ProvenFinding | undefined {
    const { what, area, title, category, source, isOptional } = row;
    const outcome = this.outcomes.get(what);
    if (outcome === undefined || outcome.isUnproven) return undefined;
    const { result, how = '', plan, incident, lines = [] } = outcome;
    if (incident !== undefined) return incident;
    const isNeeded = this.options.profile === 'kubernetes' && !isOptional;
    const kind = {
      wrong: this.isSearched && plan ? undefined : { ...kinds.wrongResponse, category },
      unsupported: isNeeded ? kinds.rejected : undefined,
      noResponse: kinds.broken,
      works: undefined,
      notTested: undefined,
    }[result];
    const finding: Finding | undefined =
      kind &&
      findingOf(kind, {
        signature: `${API}:${`${area} ${what}`.replaceAll(/\W+/g, '-')}`,
        title: `${kind.failureTitle} (${area}: ${title})`,
        observed: `${how}; documented in ${source}`,
        trigger: 'client',
        ...(this.options.profile === 'kubernetes' && { isSentByKubernetes: true }),
      });
    return finding && { finding, lines };
  }
}
