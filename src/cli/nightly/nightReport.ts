/**
 * Collects the results of a night, and turns them into its verdict, its message and its pages.
 *
 * Invariant: the verdict and the message come from memory. Whatever cannot be stored becomes a gap,
 * so a full disk makes the night inconclusive, and never silent.
 */
import type { RunReport, Verdict } from '../../../reports';
import { nightHeadline, nightVerdict } from '../../../reports/nights/headline';
import { messageOf } from '../../../reports/nights/message';
import { writeNightsSummary } from '../../../reports/nights/nightsSummary';
import {
  judgeNights,
  writeNightsFiles,
  type JudgedNights,
} from '../../../reports/nights/writeNights';
import { labelled, type StoredRun } from '../../../reports/result/storedRuns';
import { withoutSecrets } from '../../base/runtime/secrets';
import type { KnownFile } from '../knownOptions';
import { knownOptionsOf } from '../nightsReport';
import type { NightlyOptions } from './options';
import { gapRunOf, type Gap } from './ownRuns';
import type { NightsFolder } from './state';
import { folderWarnings } from './warnings';

export interface NightOutcome {
  readonly verdict: Verdict;
  readonly sentence: string;
  readonly message: string;
  /** The summary, as Markdown. */
  readonly summary: string;
}

type OwnRun = Omit<StoredRun, 'label'>;

function asStored(
  { histories: _histories, series: _series, ...run }: RunReport,
  path = '',
): OwnRun {
  return { ...run, path, operations: 0, memoryMiB: 0 };
}

export class NightReport {
  /** The runs that this night has made, oldest first. */
  readonly runs: OwnRun[] = [];
  /** The work that left no result, or was cut short. */
  readonly gaps: Gap[] = [];
  readonly warnings: string[] = [];
  known: KnownFile | undefined;
  /** Whether the page in `--out` shows this night. */
  isPublished = false;
  private gapPath: string | undefined;

  constructor(
    private readonly folder: NightsFolder,
    public options: NightlyOptions,
  ) {}

  /** Does work whose failure must not cost the night its other results. */
  attempt(title: string, work: () => void): void {
    try {
      work();
    } catch (error) {
      // A full disk fails each attempt to publish, and one reason is enough.
      if (!this.gaps.some((gap) => gap.title === title))
        this.gaps.push({ title, reason: (error as Error).message });
    }
  }

  /** Adds a run that no step has stored. It counts even if it cannot be stored here either. */
  add(run: RunReport): void {
    let path: string | undefined;
    this.attempt('its report', () => (path = this.folder.store(run)));
    this.runs.push(asStored(run, path));
  }

  /** `unfinished` has the steps that will not complete, but have not ended yet. */
  outcome(unfinished: readonly Gap[] = []): NightOutcome {
    const all = this.judged([...this.gaps, ...unfinished]);
    const { acceptCommand } = knownOptionsOf(this.folder.path, this.known);
    return {
      verdict: nightVerdict(all, true),
      sentence: nightHeadline(all).sentence,
      message: messageOf(all, acceptCommand),
      summary: writeNightsSummary(all),
    };
  }

  /** Stores the gaps and the order of the runs, and writes both pages. */
  publish(): void {
    const gapCount = this.gaps.length;
    this.writeFiles();
    // A file that could be written must not show a pass, if another could not.
    if (this.gaps.length > gapCount) this.writeFiles();
  }

  private writeFiles(): void {
    const { folder, gaps, options } = this;
    if (gaps.length > 0)
      this.attempt('its report', () => {
        this.gapPath = folder.store(gapRunOf(gaps, options), this.gapPath);
      });
    const paths = [...this.runs.map(({ path }) => path), this.gapPath];
    this.attempt('its report', () => folder.record(paths.flatMap((path) => path || [])));
    const write = (out: string): void =>
      void writeNightsFiles(this.judged(gaps), folder.path, { out, isOnlyNew: true });
    // Only the page in the private folder links to the runs.
    this.attempt('its report', () => write(folder.path));
    this.attempt('its report', () => {
      write(options.out);
      this.isPublished = true;
    });
  }

  private judged(gaps: readonly Gap[]): JudgedNights {
    const { folder, options } = this;
    const gapRuns = gaps.length === 0 ? [] : [asStored(gapRunOf(gaps, options), this.gapPath)];
    const own = [...this.runs, ...gapRuns].map((run): OwnRun => ({ ...run, isTonight: true }));
    const earlier = folder.earlier.runs.filter(({ target }) => target.clusterName === options.name);
    const all = judgeNights(
      { runs: labelled([...own.reverse(), ...earlier]), unreadable: [] },
      { ...knownOptionsOf(folder.path, this.known), isPartial: options.only !== undefined },
    );
    const remarks = [...this.warnings, ...folderWarnings(folder)];
    return { ...all, remarks: remarks.map((remark) => withoutSecrets(remark)) };
  }
}
