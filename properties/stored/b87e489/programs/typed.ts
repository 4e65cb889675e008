/** A helper that reads the clock of a recorder's options. */
import { HistoryRecorder, type HistoryRecorderOptions } from 'raft-crucible';

export const now = ({ clock }: HistoryRecorderOptions): number => clock();
export const recorder = (options: HistoryRecorderOptions) => new HistoryRecorder(options);
