/** Records etcdctl commands and output, masking ids, addresses and times, to compare stores. */
import type {
  Etcdctl,
  EtcdctlRun,
  RunningEtcdctl,
} from '../../../../../src/etcd/client/testing/etcdctl';

export class EtcdctlSession {
  readonly lines: string[] = [];

  constructor(private readonly etcdctl: Etcdctl) {}

  /** Runs a command and records it with all its output. */
  async type(args: readonly string[], stdin = ''): Promise<EtcdctlRun> {
    const run = await this.etcdctl.run(args, stdin);
    this.record(args, `${run.stdout}${errorsOf(run.stderr)}= ${run.code}`);
    return run;
  }

  /**
   * Starts a long-running command, waits until its output matches `until`, and stops it. Records
   * the part of the output that `recorded` matches, by default all of it.
   */
  async follow(
    args: readonly string[],
    until: RegExp,
    interact: (running: RunningEtcdctl) => Promise<unknown> | void = () => undefined,
    recorded = /^[^]*$/,
  ): Promise<void> {
    const running = this.etcdctl.start(args);
    try {
      await interact(running);
      const printed = await running.until(until);
      this.record(args, recorded.exec(printed)?.[0] ?? printed);
    } finally {
      await running.stop();
    }
  }

  /** Runs a command without recording it. */
  async quietly(args: readonly string[]): Promise<void> {
    await this.etcdctl.stdoutOf(args);
  }

  /** Runs a command and returns the first 16-digit hex id in its output. */
  async idFrom(args: readonly string[]): Promise<string> {
    const id = /\b[0-9a-f]{16}\b/.exec((await this.type(args)).stdout)?.[0];
    if (id === undefined) throw new Error(`etcdctl ${args.join(' ')} printed no id`);
    return id;
  }

  private record(args: readonly string[], text: string): void {
    const command = args.map((arg) => (/^[\w./=-]+$/.test(arg) ? arg : `'${arg}'`)).join(' ');
    this.lines.push(...normalize(`$ etcdctl ${command}\n${text}`).trimEnd().split('\n'));
  }
}

/** Returns stderr without the client's own log lines. */
function errorsOf(stderr: string): string {
  return stderr
    .split(/(?<=\n)/)
    .filter((line) => !line.startsWith('{"level"'))
    .join('');
}

function normalize(text: string): string {
  return text
    .replace(/(https?:\/\/)?127\.0\.0\.1:\d+/g, '<endpoint>')
    .replace(/("(?:cluster_id|member_id|raft_term|ClusterID|MemberID|RaftTerm)" ?: ?)\d+/g, '$1<n>')
    .replace(/("(?:ID|id|lease|Lease)" ?: ?)\d{10,}/g, '$1<id>')
    .replace(/("ttl":)\d+/g, '$1<time>')
    .replace(/\b[0-9a-f]{16}\b/g, '<id>')
    .replace(/remaining\(\d+s\)/g, 'remaining(<time>)')
    // etcd lists the keys of a lease in no particular order.
    .replace(/keys\(\[(.*)\]\)/g, (_, keys: string) => `keys(${keys.split(' ').sort().join()})`)
    .replace(/took = [\w.µ]+/g, 'took = <time>');
}
