/** Ports for tests and benchmarks, which stay reserved while their servers are down. */
import { PortReservation } from '../cluster/targets/network/freePorts';

/** Our environment for Jest disposes of these when a test file has ended. */
const { testFileResources } = globalThis as { testFileResources?: DisposableStack };

const reservation = new PortReservation();

// A worker of Jest runs hundreds of files. Any other program frees its ports when it exits.
testFileResources?.use(reservation);

/** Returns distinct free ports, which no other process is given until the test file has ended. */
export function reservedPorts(count: number): Promise<readonly number[]> {
  return reservation.take(count);
}
