/** The defects that a search has recorded, and the failures that it could not settle. */
import { join } from 'node:path';
import { sum } from '../../../src/basics/lists';
import { writePlan } from '../format/planFile';
import {
  describeUnconfirmed,
  explains,
  type Counterexample,
  type Defect,
  type Sighting,
  type Unconfirmed,
} from './defects';
import { REPEATS_MIN } from './investigation';
import type { Memory } from './memory';

/** Where a failure comes from. Only a plan that the user gave has a `planFile` already. */
export interface Source extends Pick<Defect, 'caseNumber' | 'earlier'> {
  readonly planFile?: string;
  /** Whether it has been through shrinking. Default false. */
  readonly isShrunk?: boolean;
}

export interface RegisterOptions {
  /** The defects that are known from the start. Their plans run before any case. Default none. */
  readonly memory?: Memory;
  /** Where the plans and logs of defects are kept. */
  readonly directory: string;
  readonly onDefect?: (defect: Defect) => void;
}

export class Register {
  readonly defects: Defect[] = [];
  /** How many cases showed each defect. */
  readonly sightings = new Map<Defect, number>();
  private readonly unsettled: Unconfirmed[] = [];
  private readonly startMs = performance.now();
  private fileCount = 0;

  constructor(private readonly options: RegisterOptions) {}

  /** The new defects, and then the stored ones that this build still has. */
  get allDefects(): readonly Defect[] {
    return [...this.defects, ...(this.options.memory?.defects ?? [])];
  }

  /** The failures that were neither confirmed nor ruled out. They prevent a pass. */
  get unconfirmed(): readonly Unconfirmed[] {
    const symptoms = this.allDefects.map(({ failure }) => failure.symptom);
    return this.unsettled.filter(({ failure }) => !symptoms.includes(failure.symptom));
  }

  /** Returns the path, without an extension, under which the next defect keeps its files. */
  nextPlace(): string {
    return join(this.options.directory, `plan-${++this.fileCount}`);
  }

  defectOf(sighting: Sighting): Defect | undefined {
    return this.defects.find((one) => explains(one, sighting));
  }

  countSighting(defect: Defect | undefined): void {
    if (defect !== undefined) this.sightings.set(defect, this.sightings.get(defect)! + 1);
  }

  /** Records a failure. Returns why it does not count, if it had to recur and did not. */
  async record(
    found: Counterexample,
    replays: Defect['replays'],
    { planFile: savedFile, isShrunk = false, ...source }: Source,
    place = this.nextPlace(),
  ): Promise<string | undefined> {
    const { memory } = this.options;
    const { failure, plan } = found;
    const planFile = savedFile ?? `${place}.json`;
    const isUnproven = failure.needsRepeat && replays.failures < REPEATS_MIN;
    // Only a retry that ran to its end without the failure is evidence against it.
    if (isUnproven && replays.runs > replays.failures)
      return `a failure did not recur: ${failure.actual}; expected: ${failure.expected}`;
    if (!isUnproven && this.isRecorded(found, replays)) return undefined;
    if (savedFile === undefined) await writePlan(planFile, plan);
    if (isUnproven) {
      this.unsettled.push({ failure, planFile });
      return describeUnconfirmed({ failure, planFile });
    }
    const seconds = (performance.now() - this.startMs) / 1_000;
    const isMinimal =
      isShrunk && !plan.isUnfinished && replays.runs > 0 && replays.failures === replays.runs;
    const shrunk = { ...found, ...source, replays, isMinimal, seconds, planFile };
    const defect = memory ? await memory.withoutVariant(shrunk) : shrunk;
    if (defect !== undefined) this.add(defect);
    return undefined;
  }

  /** Whether the search has the defect already, with a plan that is at least as good. */
  private isRecorded(found: Sighting, { failures }: Defect['replays']): boolean {
    const known = this.defectOf(found);
    return known !== undefined && (known.replays.failures > 0 || failures === 0);
  }

  private add(defect: Defect): void {
    const { failure } = defect;
    // Another case may have shown the same defect while this one was compared with stored plans.
    if (this.isRecorded(defect, defect.replays)) return;
    // A defect that needs fewer features replaces the special cases of itself.
    const special = this.defects.filter(
      (one) => one.failure.symptom === failure.symptom && explains(defect, one),
    );
    for (const one of special) this.defects.splice(this.defects.indexOf(one), 1);
    this.defects.push(defect);
    this.sightings.set(defect, 1 + sum(special.map((one) => this.sightings.get(one)!)));
    if (defect.earlier === undefined) this.options.onDefect?.(defect);
  }
}
