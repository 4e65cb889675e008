/** Decides which requests a client records in the history. `RequestOracle` checks all of them. */
import { rangeOptionsOfType } from '../../history';
import type { SimRequest } from '../plan/operations';

const unmodelledOptions = [
  'sortOrder',
  'sortTarget',
  ...rangeOptionsOfType('lowerBound', 'upperBound'),
] as const;

/** Whether the request is recorded, which needs a linearizability model that supports it. */
export function isRecorded({ f, value }: SimRequest): boolean {
  if (f === 'range') return unmodelledOptions.every((name) => value[name] === undefined);
  if (f === 'put') return value.ignoreValue !== true && value.ignoreLease !== true;
  return !f.startsWith('lease');
}
