/** Helpers that read the arbitraries of the exported option types. */
import type { ClientOptions, OwnFault, PropertyOptions } from 'raft-crucible/property';

export const keys = ({ operations }: PropertyOptions<unknown, unknown>) =>
  operations?.['get']?.map(String);
export const realKeys = ({ operations }: ClientOptions<unknown>) =>
  operations?.['get']?.map(String);
export const labels = ({ argument }: OwnFault<unknown>) => argument?.map(String);
