/**
 * tc commands that make a pod's outgoing traffic slow or unreliable: an htb class per receiver,
 * with netem below it. Without netem, as in many small kernels, the receiver's filter adds loss.
 */
import type { LinkShape } from '../target';

const DEVICE = 'dev eth0';
/** Rate of the default class for unshaped traffic: more than any virtual interface carries. */
const UNLIMITED = '10gbit';

/** Probe command that fails if the kernel cannot create a tc class for each receiver. */
export const PROBE_TC_CLASSES =
  `tc qdisc add ${DEVICE} root handle 1: htb default 1 && ` +
  `tc class add ${DEVICE} parent 1: classid 1:1 htb rate ${UNLIMITED} && ` +
  `tc filter add ${DEVICE} parent 1: protocol ip prio 1 u32 ` +
  `match ip dst 192.0.2.1/32 flowid 1:1 && tc qdisc del ${DEVICE} root`;

/** Probe command that fails if the kernel has no netem. */
export const PROBE_NETEM =
  `tc qdisc add ${DEVICE} root netem delay 1ms && ` + `tc qdisc del ${DEVICE} root`;

export const REMOVE_QDISC = `tc qdisc del ${DEVICE} root 2>/dev/null || true`;

/** Returns the tc command that applies a pod's delay, loss and rate limits, by receiver address. */
export function shapeCommand(shapes: ReadonlyMap<string, LinkShape>): string {
  const commands = [
    REMOVE_QDISC,
    `tc qdisc add ${DEVICE} root handle 1: htb default 1`,
    `tc class add ${DEVICE} parent 1: classid 1:1 htb rate ${UNLIMITED}`,
  ];
  let number = 1;
  for (const [address, shape] of shapes) {
    number += 1;
    const { bytesPerSecond } = shape;
    const rate = bytesPerSecond === undefined ? UNLIMITED : `${Math.ceil(bytesPerSecond * 8)}bit`;
    const burst = bytesPerSecond === undefined ? '' : ' burst 16kb cburst 16kb';
    commands.push(
      `tc class add ${DEVICE} parent 1: classid 1:${number} htb rate ${rate}${burst}`,
      `tc filter add ${DEVICE} parent 1: protocol ip prio 1 u32 ` +
        `match ip dst ${address}/32 flowid 1:${number}`,
    );
    const netem = netemOptions(shape);
    if (netem !== '') {
      commands.push(`tc qdisc add ${DEVICE} parent 1:${number} handle ${number}0: netem ${netem}`);
    }
  }
  return commands.join(' && ');
}

/** Returns a command that succeeds if packets to `address` have passed through its tc class. */
export function trafficCheckCommand(
  shapes: ReadonlyMap<string, LinkShape>,
  address: string,
): string {
  const number = [...shapes.keys()].indexOf(address) + 2;
  return `tc -s class show ${DEVICE} classid 1:${number} | grep 'Sent [1-9]'`;
}

/** Returns the netem options for a shape; empty if it needs none. */
function netemOptions({ delayMs, jitterMs = 0, loss, duplicate, reorder }: LinkShape): string {
  const percent = (share: number): string => `${(share * 100).toFixed(2)}%`;
  const options: string[] = [];
  // netem can reorder only packets that it delays.
  const delay = delayMs ?? (reorder === undefined ? undefined : 10);
  if (delay !== undefined) options.push(`delay ${delay}ms${jitterMs > 0 ? ` ${jitterMs}ms` : ''}`);
  if (loss !== undefined) options.push(`loss ${percent(loss)}`);
  if (duplicate !== undefined) options.push(`duplicate ${percent(duplicate)}`);
  if (reorder !== undefined) options.push(`reorder ${percent(reorder)}`);
  return options.join(' ');
}
