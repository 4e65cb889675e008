/** A URL has an IPv6 address in brackets; sockets and certificates take it without. */
export function bareHost(hostname: string): string {
  return hostname.replaceAll(/^\[|\]$/g, '');
}
