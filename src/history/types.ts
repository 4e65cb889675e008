/**
 * The history types: what was invoked, what was returned and which faults were injected.
 *
 * Workloads write events; checkers and reports read paired operations. An event file is JSONL in
 * real-time order, and `id` pairs an invocation with its completion. Operations keep the position
 * of both events, which breaks ties between equal timestamps.
 */

import type { WatchLog } from './watches';

/** `ok`: took effect. `fail`: had no effect. `info`: may take effect at any time, or never. */
export type Outcome = 'ok' | 'fail' | 'info';

export type EventType = 'invoke' | Outcome;

/** One line of a history: an invocation or its completion. */
export interface HistoryEvent {
  readonly id: number;
  /** A logical client; it has at most one operation open at a time. */
  readonly process: number;
  readonly type: EventType;
  /** The operation name, as the model defines it: `read`, `write`, `cas`, `put`, `txn`, ... */
  readonly f: string;
  readonly key?: string;
  readonly value?: unknown;
  /** Nanoseconds on a monotonic clock, from an origin that the run chooses. */
  readonly time: number;
  /** The store's revision from the response header. */
  readonly rev?: number;
  /** Revision at which the key that was read was last modified; 0 for a missing key. */
  readonly mod?: number;
  /** The error message. A `fail` with an error was rejected and observed nothing. */
  readonly error?: string;
  /** The member that received the request or sent the response. */
  readonly member?: string;
}

/** A fault's progress: `inject` and `heal` when a step starts, `injected` and `healed` after. */
export type FaultPhase = 'inject' | 'injected' | 'heal' | 'healed' | 'failed';

export interface FaultRecord {
  readonly fault: string;
  readonly phase: FaultPhase;
  /** The members that the fault affects. */
  readonly targets: readonly string[];
  readonly time: number;
  readonly detail?: unknown;
}

/** The first line of a history file. Additional fields are preserved. */
export interface HistoryMeta {
  readonly name?: string;
  /** Name of the model that the workload was written for. */
  readonly model?: string;
  /** The tool that wrote the history, such as `jepsen`; set only if that affects its meaning. */
  readonly recorder?: string;
  readonly [field: string]: unknown;
}

/** The `recorder` of a history whose outcomes were stated by the test that ran it. */
export const LIVE_RECORDER = 'raft-crucible';

/** Whether nothing may be guessed. The runs of older versions have only `judge`. */
export const isLive = (meta: HistoryMeta | undefined): boolean =>
  meta?.recorder === LIVE_RECORDER || meta?.['judge'] !== undefined;

/** One change as a watcher saw it. A `null` value is a deletion. */
export interface WatchedChange {
  readonly rev: number;
  readonly key: string;
  readonly value: unknown;
}

/** An invocation paired with its completion. */
export interface Operation {
  readonly id: number;
  readonly process: number;
  readonly f: string;
  readonly key: string | undefined;
  /** Value of the invocation. */
  readonly input: unknown;
  /** Value of the completion; undefined when the outcome is `info`. */
  readonly output: unknown;
  /** Time of the invocation in nanoseconds. */
  readonly call: number;
  /** Time of the completion; Infinity when the outcome is `info`. */
  readonly return: number;
  readonly outcome: Outcome;
  readonly rev?: number | undefined;
  readonly mod?: number | undefined;
  readonly error?: string | undefined;
  readonly member?: string | undefined;
  /**
   * Positions of the two events among all events, which order events with equal times. Without
   * them, equal times count as overlapping, which never causes a false failure.
   */
  readonly callIndex?: number | undefined;
  readonly returnIndex?: number | undefined;
  /** Line number of the invocation in the source file. */
  readonly line?: number | undefined;
}

/** An operation that a reader may still change. */
export type RawOperation = { -readonly [Name in keyof Operation]: Operation[Name] };

/** An incomplete last line, as left by a run that was killed. */
export interface TornLine {
  /** The file that contains the line, if the run has several files. */
  readonly file?: string;
  readonly line: number;
  readonly text: string;
}

/** The operations of a file as they are if its fields have other roles. */
export interface OtherReading {
  /** The value of `--fields` that selects this reading, and the one that rules it out. */
  readonly fields: string;
  readonly asRead: string;
  /** `fields` for showing to users, with `FIELD` for each field that only the data suggests. */
  readonly advice?: string | undefined;
  readonly operations: readonly Operation[];
}

export interface History {
  readonly meta: HistoryMeta;
  /** The operations, in invocation order. */
  readonly operations: readonly Operation[];
  readonly faults: readonly FaultRecord[];
  /** All changes since the first revision, in revision order, if the run recorded them. */
  readonly watch?: readonly WatchedChange[];
  /** The responses of individual watches, if the run recorded them. */
  readonly watches?: readonly WatchLog[];
  readonly torn?: TornLine;
  /** Notes on how ambiguous input was interpreted, and how to override that. */
  readonly readings?: readonly string[];
  /** Record fields that were not recognized and were ignored. */
  readonly unread?: readonly string[];
  /** Set if no key field was found: the likeliest field, and the operations keyed by it. */
  readonly otherKeys?: {
    readonly field: string;
    /** The user's `--fields` entries, to include when suggesting a new `--fields` value. */
    readonly told?: string;

    readonly operations: readonly Operation[];
  };
  /** Set if the meaning of the fields was inferred: the other meanings that they could have. */
  readonly otherReadings?: readonly OtherReading[];
  /** Set if the field with the results was guessed: the value of `--fields` that confirms it. */
  readonly guessedFields?: string;
  /**
   * The separate histories, if a file had several meta lines (a run of several workloads). They are
   * independent of each other, and `operations` contains the operations of all of them.
   */
  readonly sections?: readonly History[];
}

/** Reads text in chunks; `end` returns the history. Both throw HistoryError on bad input. */
export interface HistoryReader {
  push(chunk: string): void;
  end(): History;
}

/** An output file. The path is '' if the output is a single file. */
export interface WrittenFile {
  readonly path: string;
  readonly lines: Iterable<string>;
}

export interface RecordedCompletion {
  readonly type: Outcome;
  readonly value?: unknown;
  readonly rev?: number;
  readonly mod?: number;
  readonly error?: string;
  readonly member?: string;
}
