/**
 * A parsed `/metrics` response: values by metric name, and the versions from labels.
 *
 * Series of one name are summed, except histogram buckets, which keep their labels in the key.
 */

export interface Scrape {
  /** Time of the scrape in milliseconds, on a clock that all scrapes share. */
  readonly atMs: number;
  /** The server's own clock in Unix seconds, if it is known. */
  readonly serverSeconds?: number | undefined;
  readonly numbers: ReadonlyMap<string, number>;
  /** The server version, such as `3.5.16`; empty if it is not reported. */
  readonly version: string;
  /** The Go version, such as `go1.23.11`; empty if the server is not written in Go. */
  readonly goVersion: string;
  /** Number of peers that the member has connected to since it started. */
  readonly peers: number;
  /** The raised alarms, on versions that export them as metrics. */
  readonly alarms: readonly Alarm[];
}

export interface Alarm {
  /** The alarm type, such as `NOSPACE`. */
  readonly kind: string;
  /** The member id in decimal; `0` if etcd did not identify the member. */
  readonly member: string;
}

const METRIC_LINE = /^([a-zA-Z_:][\w:]*)(\{[^}]*\})? (\S+)$/gm;
const VERSION_LINE = /^etcd_server_version\{server_version="([^"]+)"\}/m;
const PEER_LINE = /^etcd_network_active_peers\{/gm;
const ALARM_LINE = /^etcd_debugging_server_alarms\{alarm_type="(\w+)",server_id="(\w+)"\} 1$/gm;
const GO_VERSION_LINE = /^go_info\{version="([^"]+)"\}/m;

export function scrapeOf(text: string, atMs: number, serverSeconds?: number): Scrape {
  const numbers = new Map<string, number>();
  for (const [, name = '', labels = '', value] of text.matchAll(METRIC_LINE)) {
    const key = name.endsWith('_bucket') ? name + labels : name;
    numbers.set(key, (numbers.get(key) ?? 0) + Number(value));
  }
  return {
    atMs,
    serverSeconds,
    numbers,
    version: VERSION_LINE.exec(text)?.[1] ?? '',
    goVersion: GO_VERSION_LINE.exec(text)?.[1] ?? '',
    peers: text.match(PEER_LINE)?.length ?? 0,
    alarms: [...text.matchAll(ALARM_LINE)].map(([, kind = '', id = '0']) => {
      return { kind, member: String(BigInt(`0x${id}`)) };
    }),
  };
}

/** Returns the value of a metric; undefined if the store does not have it. */
export function numberIn({ numbers }: Scrape, name: string): number | undefined {
  return numbers.get(name);
}
