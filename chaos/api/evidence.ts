/**
 * A pass needs evidence that the test could have failed.
 *
 * Invariant: clients pass only if, for each fault of the test, writes that were acknowledged before
 * it were read after it. The groups that ran when a fault began must provide that evidence.
 */
import { lstatSync } from 'node:fs';
import { join } from 'node:path';

import type { Stage } from '../stage';
import type { Capability } from '../cluster/targets/target';
import { tryListDirectory } from '../../src/base/runtime/systemFiles';
import { inconclusive, overallVerdict, type CheckResult } from '../../reports';
import { faultsOf, type TestedFault } from './testedFaults';

const check = { id: 'could-fail', title: 'The test could have noticed lost writes' };
const diskNeeds: readonly Capability[] = ['disk', 'power', 'slowDisk'];

/** Clients get this many responses before a fault, unless that takes longer than `PROGRESS_MS`. */
const PROGRESS_COUNT = 50;
const PROGRESS_MS = 2_000;

/** A group of clients, as far as its evidence is concerned. */
export interface ClientEvidence {
  /** The number of operations that have succeeded. */
  readonly okCount: number;
  properties(): Promise<readonly CheckResult[]>;
  /** Says what the test must add to notice a loss at these faults; undefined if nothing. */
  findGap(faults: readonly TestedFault[]): string | undefined;
}

interface Lifetime {
  readonly start: number;
  end: number;
  readonly isLoad: boolean;
  /** The data files when the clients started, and whether they changed before a disk fault. */
  readonly files: string;
  hasUsedDisk?: boolean;
  warmUp?: Promise<void>;
}

/** Lets clients work for a moment. `count` returns how many of their operations have succeeded. */
export async function awaitProgress(stage: Stage, count: () => number): Promise<void> {
  await stage.becomesTrue(stage.healLimitMs / 3, () => count() > 0);
  if (count() > 0) await stage.becomesTrue(PROGRESS_MS, () => count() >= PROGRESS_COUNT);
}

export class TestEvidence {
  private readonly lifetimes = new Map<ClientEvidence, Lifetime>();
  private resetAt = 0;

  constructor(private readonly stage: Stage) {}

  add(group: ClientEvidence, isLoad: boolean): void {
    const start = this.stage.recordings.clock();
    this.lifetimes.set(group, { start, end: Infinity, isLoad, files: this.dataFiles() });
  }

  /** Excuses the faults so far, because they hit a cluster that had no data on purpose. */
  reset(): void {
    this.resetAt = this.stage.recordings.clock();
  }

  /** Gives new clients time to write something that the fault could lose. */
  async beforeFault(needs: readonly Capability[]): Promise<void> {
    for (const [group, lifetime] of this.lifetimes) {
      if (lifetime.end !== Infinity) continue;
      if (!lifetime.isLoad)
        await (lifetime.warmUp ??= awaitProgress(this.stage, () => group.okCount));
      if (needs.some((need) => diskNeeds.includes(need))) this.noteDiskUse(lifetime);
    }
  }

  /** Runs the checks of a group, and adds an inconclusive one if they passed without evidence. */
  async check(group: ClientEvidence): Promise<readonly CheckResult[]> {
    const results = await group.properties();
    const lifetime = this.lifetimes.get(group)!;
    lifetime.end = Math.min(lifetime.end, this.stage.recordings.clock());
    const gap = overallVerdict(results) === 'ok' ? this.findGap(group, lifetime) : undefined;
    return gap === undefined ? results : [...results, inconclusive(check, {}, gap)];
  }

  /** Returns the faults that came after all clients had been checked. */
  faultsAfterChecks(): readonly TestedFault[] {
    const end = Math.max(
      ...[...this.lifetimes.values()].map(({ end, isLoad }) => (isLoad ? 0 : end)),
    );
    return faultsOf(this.stage).filter(({ start }) => start > end);
  }

  private findGap(group: ClientEvidence, own: Lifetime): string | undefined {
    const checked = [...this.lifetimes.values()].filter((one) => one === own || !one.isLoad);
    const runningAt = (time: number) =>
      checked.filter(({ start, end }) => start < time && time < end);
    const faults: TestedFault[] = [];
    for (const fault of faultsOf(this.stage).filter(({ start }) => start > this.resetAt)) {
      // Clients that start during a fault of some members test its healing.
      const isLate = runningAt(fault.start).length === 0 && !fault.hitsAll;
      const moments = isLate ? fault.moments.slice(-1) : fault.moments;
      const groups = runningAt(isLate ? moments[0]!.time : fault.start);
      if (groups.includes(own)) faults.push({ ...fault, moments });
      if (groups.length > 0) continue;
      return fault.start < own.start
        ? `no clients ran before "${fault.name}". Start them before the first fault`
        : `toHold() had stopped the clients before "${fault.name}". Call it after the last fault`;
    }
    const { scriptedFaults } = this.stage;
    if (scriptedFaults.some(({ isOnDisk, start }) => isOnDisk && runningAt(start).includes(own)))
      this.noteDiskUse(own);
    const gap = group.findGap(faults);
    if (gap !== undefined || own.hasUsedDisk !== false) return gap;
    return (
      "the clients' writes changed no file in any `dataDirectory` before the disk fault, which " +
      'affects nothing else. Make the store keep its data there'
    );
  }

  private noteDiskUse(lifetime: Lifetime): void {
    lifetime.hasUsedDisk ??= this.dataFiles() !== lifetime.files;
  }

  /** Describes the members' data files, so that a write to any of them changes the result. */
  private dataFiles(): string {
    const { cluster, names } = this.stage;
    if (!diskNeeds.some((need) => cluster.capabilities.has(need))) return '';
    return names
      .flatMap((name) => cluster.info?.(name).dataDirectory ?? [])
      .map(describeFiles)
      .join();
  }
}

function describeFiles(path: string): string {
  try {
    const stats = lstatSync(path);
    if (!stats.isDirectory()) return `${path} ${stats.size} ${stats.mtimeMs}`;
    return tryListDirectory(path)
      .map((name) => describeFiles(join(path, name)))
      .join();
  } catch {
    // The member has deleted the file, or its disk has failed.
    return '';
  }
}
