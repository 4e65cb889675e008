/** The watch hub of a simulated member. */
import { WatchHub, type StateMachine } from '../../reference/kv';
import type { SimRuntime } from '../devices/simRuntime';
import type { SimulationOptions } from '../plan/plan';

/** Creates a watch hub with small buffers, so that slow watchers fall behind and must catch up. */
export function newWatchHub(
  machine: StateMachine,
  runtime: SimRuntime,
  limits: SimulationOptions['watches'],
): WatchHub {
  let isScheduled = false;
  const hub = new WatchHub(machine, {
    ...limits,
    streamEventsMax: 4,
    catchUpRevisions: 3,
    catchUpWatchers: 2,
    onPumpDue: () => {
      if (isScheduled) return;
      isScheduled = true;
      runtime.defer(pump);
    },
  });
  const pump = (): void => {
    isScheduled = false;
    if (!hub.pump()) return;
    isScheduled = true;
    runtime.defer(pump);
  };
  return hub;
}
