/**
 * Shell commands that cut the traffic from one pod to another, run inside a pod.
 *
 * `iptables` at the receiver drops segments that carry data or open, close or reset a connection,
 * but lets bare ACKs pass. Dropping those too would stall the other direction, whose data would
 * never be acknowledged. A header without data has at most 80 bytes (IP 20, TCP 20, options 40),
 * and a smaller segment with data has PSH set, because it ends a write.
 *
 * `arp` at the sender needs only busybox, not netfilter. It maps the peer to a nonexistent hardware
 * address, so all packets are lost, including ACKs. The other direction then carries only what TCP
 * sends without acknowledgement.
 */
export interface LinkCutter {
  readonly name: string;
  /** Which end of the link the commands run on. */
  readonly at: 'receiver' | 'sender';
  /** Setup command, which fails if this method does not work in the pod. */
  readonly prepare: string;
  /** Returns the command that cuts the link. `address` is that of the link's other end. */
  cut(address: string): string;
  /** Returns the command that drops a fraction of the packets from an address, if supported. */
  lose?(address: string, share: number): string;
  /** Returns a command that succeeds if the cut for this address has dropped packets. */
  dropped(address: string): string;
  /** Returns the command that undoes all cuts in this pod. */
  heal(addresses: readonly string[]): string;
}

/** An address reserved for documentation, which no pod has. */
const UNUSED_ADDRESS = '192.0.2.1';
const UNUSED_MAC = '02:00:00:00:00:00';

function iptables(binary: string): LinkCutter {
  const command = `${binary} -w`;
  const cut = (address: string): string =>
    `${command} -A CRUCIBLE -s ${address} -p tcp --tcp-flags SYN,PSH,FIN,RST NONE ` +
    `-m length --length :80 -j ACCEPT && ${command} -A CRUCIBLE -s ${address} -j DROP`;
  const lose = (address: string, share: number): string =>
    `${command} -A CRUCIBLE -s ${address} -m statistic --mode random ` +
    `--probability ${share} -j DROP`;
  const flush = `${command} -F CRUCIBLE`;
  return {
    name: binary,
    at: 'receiver',
    prepare:
      `${command} -N CRUCIBLE && ${command} -A INPUT -j CRUCIBLE && ${cut(UNUSED_ADDRESS)} && ` +
      `${flush}`,
    cut,
    lose,
    dropped: (address) => `${command} -nvxL CRUCIBLE | grep -E '^ *[1-9].* DROP .* ${address} '`,
    heal: () => flush,
  };
}

/** Returns a command that succeeds if TCP is retransmitting to `address`, which proves a cut. */
function retransmitsTo(address: string): string {
  const bytes = address.split('.').map((part) => Number(part).toString(16).padStart(2, '0'));
  // /proc/net/tcp prints the address in little-endian hex, also at the end of an IPv6 address.
  const remotePattern = `[^ ]*${bytes.toReversed().join('')}:[^ ]+`;
  // The columns are slot, local address, remote address, state, queues, timer, retransmissions.
  const rowPattern = `^ *[^ ]+ [^ ]+ ${remotePattern} [^ ]+ [^ ]+ [^ ]+ 0*[1-9a-f]`;
  return `cat /proc/net/tcp* | grep -iE '${rowPattern}'`;
}

const arp: LinkCutter = {
  name: 'arp',
  at: 'sender',
  prepare: `arp -i eth0 -s ${UNUSED_ADDRESS} ${UNUSED_MAC} && arp -i eth0 -d ${UNUSED_ADDRESS}`,
  cut: (address) => `arp -i eth0 -s ${address} ${UNUSED_MAC}`,
  dropped: retransmitsTo,
  heal: (addresses) => addresses.map((address) => `arp -i eth0 -d ${address}`).join(' && '),
};

/** Ways to cut a link, in the order they are tried. A kernel may lack some iptables backends. */
export const linkCutters: readonly LinkCutter[] = [
  iptables('iptables-nft'),
  iptables('iptables-legacy'),
  iptables('iptables'),
  arp,
];

/** The network fault tools that work in a pod. */
export interface PodTools {
  /** How the pod's links can be cut; undefined if they cannot. */
  readonly cutter: LinkCutter | undefined;
  readonly canSlow: boolean;
  readonly hasNetem: boolean;
}
