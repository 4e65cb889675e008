/**
 * The histories of one test: one for its script, and one for each group of clients. All histories
 * share one clock and record all faults. Every event is written to its file at once, so the history
 * survives if the runner is killed.
 */
import { closeSync, mkdirSync, openSync, rmSync, writeSync } from 'node:fs';
import { dirname, join } from 'node:path';

import type { NamedHistory } from '../../reports';
import { maskedHistoryLine } from '../../reports/result/maskedResult';
import { HistoryRecorder, type HistoryMeta } from '../../src/history';

type FaultStep = Parameters<HistoryRecorder['fault']>[0];

/** Rules that can check a script's history, which records large values only by their size. */
export const scriptRules = ['revisions', 'revisions-cluster'] as const;

export class Recordings {
  readonly startMs = performance.now();
  /** When a fault last took effect, or began to be healed. */
  faultMoment = -Infinity;
  private readonly recorders = new Map<string, HistoryRecorder>();
  private readonly files: number[] = [];
  /** Events of the faults that are still active, copied into histories that start later. */
  private activeSteps: readonly FaultStep[] = [];

  /** `mainName` names the main history. If `directory` is undefined, no files are written. */
  constructor(
    private readonly mainName: string,
    private readonly directory: string | undefined,
    private readonly meta: HistoryMeta,
  ) {}

  /** Nanoseconds since the stage opened. */
  readonly clock = (): number => this.timeOf(performance.now());

  /** Converts a time on the clock of `performance` to that of the histories. */
  timeOf(ms: number): number {
    return (ms - this.startMs) * 1e6;
  }

  /** Returns the recorder of the main history, creating it for the test script if needed. */
  main(): HistoryRecorder {
    const { mainName } = this;
    return this.recorders.get(mainName) ?? this.begin(mainName, { judge: { rules: scriptRules } });
  }

  begin(name: string, meta: HistoryMeta, keepsReferences = true): HistoryRecorder {
    if (this.recorders.has(name)) throw new Error(`a history named ${name} already exists`);
    const file = this.openFile(name);
    const recorder = new HistoryRecorder({
      clock: this.clock,
      keepsReferences,
      meta: { name, ...this.meta, ...meta },
      ...(file === undefined
        ? {}
        : { sink: { write: (line) => writeSync(file, maskedHistoryLine(line)) } }),
    });
    for (const step of this.activeSteps) recorder.fault(step);
    this.recorders.set(name, recorder);
    return recorder;
  }

  fault(step: FaultStep): void {
    this.main();
    const otherSteps = this.activeSteps.filter(({ fault }) => fault !== step.fault);
    this.activeSteps = step.phase === 'healed' ? otherSteps : [...this.activeSteps, step];
    for (const recorder of this.recorders.values()) recorder.fault(step);
    if (step.phase === 'injected' || step.phase === 'heal') this.faultMoment = this.clock();
  }

  /** Ends a history, so that it gets no later faults. */
  end(name: string): void {
    this.recorders.get(name)?.close();
  }

  /** Removes a history other than the main one, with its folder. */
  discard(name: string): void {
    this.end(name);
    this.recorders.delete(name);
    if (this.directory) rmSync(join(this.directory, name), { recursive: true, force: true });
  }

  /** Returns the path of a history's file, relative to the directory. */
  fileOf(name: string): string {
    return name === this.mainName ? 'history.jsonl' : `${name}/history.jsonl`;
  }

  histories(): readonly NamedHistory[] {
    return [...this.recorders].map(([name, recorder]) => ({
      name,
      ...(this.directory === undefined ? {} : { file: this.fileOf(name) }),
      history: recorder.history(),
    }));
  }

  close(): void {
    // Write a history even if the script sent no requests.
    this.main();
    for (const recorder of this.recorders.values()) recorder.close();
    for (const file of this.files.splice(0)) closeSync(file);
  }

  private openFile(name: string): number | undefined {
    if (this.directory === undefined) return undefined;
    const path = join(this.directory, this.fileOf(name));
    mkdirSync(dirname(path), { recursive: true });
    this.files.push(openSync(path, 'w'));
    return this.files.at(-1);
  }
}
