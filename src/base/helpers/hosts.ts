/** Strips the brackets that URLs put around IPv6 addresses, for use in sockets and certificates. */
export function bareHost(hostname: string): string {
  return hostname.replaceAll(/^\[|\]$/g, '');
}
