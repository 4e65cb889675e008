/** Turns the callbacks of the driver and the stores into promises. */

/** Awaits a callback that receives an error, or undefined on success. */
export function untilDone(
  start: (done: (error: Error | undefined) => void) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    start((error) => (error === undefined ? resolve() : reject(error)));
  });
}

/** Awaits a callback that receives either a result or an error. */
export function untilResult<T>(start: (done: (outcome: T | Error) => void) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    start((outcome) => (outcome instanceof Error ? reject(outcome) : resolve(outcome)));
  });
}
