/**
 * A shell in the sidecar of a member's pod, used to send signals and cut links.
 *
 * Invariant: no fault outlasts the shell. It heals when its input closes, as when this process is
 * killed, and a watchdog heals when heartbeats stop, as after a lost connection. If the sidecar
 * itself is killed, the next shell removes the leftovers.
 */
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { linkCutters } from '../../containers/linkCutter';
import { REMOVE_QDISC } from '../../containers/linkShaper';
import { PodLinks, probeTools } from '../../containers/podLinks';
import { PodShell } from '../../containers/podShell';
import type { Kubectl } from './kubectl';
import type { PodInfo } from './podFacts';

const SILENCE_SECONDS = 30;
const BEAT_EVERY_MS = 5_000;
const CONNECT_LIMIT_MS = 60_000;
const CLOSE_LIMIT_MS = 10_000;

/** Distinguishes this process's shells from those of other runs. */
const RUN_ID = randomBytes(4).toString('hex');
let shellCount = 0;

/** Only iptables is used: cutting by ARP needs all pods on one subnet, which is rare. */
const cutters = linkCutters.filter(({ at }) => at === 'receiver');
const IPTABLES = cutters.map(({ name }) => name).join(' ');

/** Linux capability numbers. */
const neededCapabilities = { KILL: 5n, NET_ADMIN: 12n } as const;

/** Removes our iptables chain, and succeeds only if there was one. */
const UNCHAIN =
  `unchain() { found=false; for it in ${IPTABLES}; do $it -w -F CRUCIBLE || continue; ` +
  'found=true; $it -w -D INPUT -j CRUCIBLE; $it -w -X CRUCIBLE; done; $found; }';

/** Finds iproute2's tc. A busybox shell may prefer its own, which cannot add a qdisc. */
const FIND_TC =
  'tcFile=$(IFS=:; for it in $PATH; do ' +
  '"$it/tc" -V >/dev/null 2>&1 && echo "$it/tc" && break; done); ' +
  'tc() { "$tcFile" "$@"; }; [ -n "$tcFile" ]';

const REMOVE_LEFTOVERS =
  `if unchain && tc qdisc show | grep 'htb 1: ` + `dev eth0'; then ${REMOVE_QDISC}; fi`;

/**
 * Heals all faults when heartbeats stop. Each `beat` forks a timer that sees only the current
 * `paused` and `shaped`, so call `beat` after changing them.
 */
const WATCHDOG_SCRIPT = [
  'paused= shaped= guard=',
  `heal() { [ -z "$paused" ] || kill -CONT $paused; ` +
    `[ -z "$shaped" ] || ${REMOVE_QDISC}; unchain; }`,
  `beat() { old=$guard; (sleep ${SILENCE_SECONDS}; kill -KILL $$; heal) >/dev/null 2>&1 & ` +
    'guard=$!; [ -z "$old" ] || { kill -KILL $old; wait $old; } 2>/dev/null; return 0; }',
  "trap 'heal >/dev/null 2>&1; kill -KILL $guard' EXIT",
  'trap exit HUP PIPE TERM',
  'beat',
].join('; ');

export class SidecarShell {
  private readonly heartbeat: NodeJS.Timeout;

  private constructor(
    private readonly child: ChildProcessWithoutNullStreams,
    private readonly shell: PodShell,
    readonly links: PodLinks,
  ) {
    const beat = (): void => void shell.succeeds('beat');
    this.heartbeat = setInterval(beat, BEAT_EVERY_MS).unref();
  }

  /** Opens a shell in a pod's sidecar. @throws an error naming a missing permission or tool. */
  static async open(kubectl: Kubectl, podInfo: PodInfo): Promise<SidecarShell> {
    const mark = `crucible-faults.${podInfo.uid}.${RUN_ID}.${(shellCount += 1)}`;
    const child = kubectl.shell(mark);
    const shell = shellOf(child);
    try {
      await shell.run(UNCHAIN, CONNECT_LIMIT_MS).catch((error: Error) => {
        throw new Error(`kubectl exec: ${error.message.replace('the pod ended: ', '').trim()}`);
      });
      await assertHasTools(shell);
      await ensureExclusive(shell, mark, podInfo.uid);
      await shell.run(`${REMOVE_LEFTOVERS}; ${WATCHDOG_SCRIPT}`);
      const tools = await probeTools(shell, cutters);
      // Let healing delete the qdisc only if we can add our own; any other one belongs to the pod.
      if (tools.canSlow) await shell.run('shaped=yes; beat');
      const links = new PodLinks(podInfo.name, podInfo.address, shell, tools);
      return new SidecarShell(child, shell, links);
    } catch (error) {
      await endShell(child);
      throw error;
    }
  }

  get hasEnded(): boolean {
    return this.shell.hasEnded;
  }

  /** Signals all processes of one container. Returns false if it has none. */
  async signal(name: 'KILL' | 'STOP' | 'CONT', containerId: string): Promise<boolean> {
    const files = await this.shell.run(`grep -ls ${containerId} /proc/[0-9]*/cgroup; true`);
    const pids = [...files.matchAll(/(\d+)\/cgroup$/gm)].map(([, pid]) => pid).join(' ');
    if (pids === '') return false;
    // A process, such as a probe, may exit meanwhile, so one successful signal is enough.
    const send = `sent=false; for it in ${pids}; do kill -${name} $it && sent=true; done; $sent`;
    const paused = name === 'STOP' ? pids : '';
    const savePaused = `paused='${paused}'; beat`;
    await this.shell.run(name === 'STOP' ? `${savePaused}; ${send}` : `${send} && ${savePaused}`);
    return true;
  }

  /** Resolves once the shell has healed its faults and exited. */
  async close(): Promise<void> {
    clearInterval(this.heartbeat);
    await endShell(this.child);
  }
}

function shellOf(child: ChildProcessWithoutNullStreams): PodShell {
  // The shell counts as ended only after kubectl's last output has been read.
  const input = new PassThrough();
  input.pipe(child.stdin).on('error', () => undefined);
  child.on('close', () => input.destroy()).on('error', () => input.destroy());
  return new PodShell(input, child.stdout);
}

async function endShell(child: ChildProcessWithoutNullStreams): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exitEvent = once(child, 'exit');
  const killTimer = setTimeout(() => child.kill('SIGKILL'), CLOSE_LIMIT_MS);
  child.stdin.end();
  await exitEvent.finally(() => clearTimeout(killTimer));
}

async function assertHasTools(shell: PodShell): Promise<void> {
  const missing: string[] = [];
  for (const tool of ['grep', 'sleep', 'iptables']) {
    if (!(await shell.succeeds(`command -v ${tool}`))) missing.push(tool);
  }
  if (!(await shell.succeeds(FIND_TC))) missing.push('tc (iproute2)');
  if (missing.length > 0) throw new Error(`the sidecar image has no ${missing.join(', ')}`);
  const status = await shell.run('grep CapEff /proc/self/status');
  const grantedBits = BigInt(`0x${/[0-9a-f]{16}/.exec(status)?.[0] ?? 0}`);
  const deniedNames = Object.entries(neededCapabilities)
    .filter(([, bit]) => ((grantedBits >> bit) & 1n) === 0n)
    .map(([name]) => name);
  if (deniedNames.length === 0) return;
  throw new Error(`the sidecar needs runAsUser: 0 and the capability ${deniedNames.join(' and ')}`);
}

/** Kills this run's stale shells. Throws if another run has one, as it would heal our faults. */
async function ensureExclusive(shell: PodShell, mark: string, uid: string): Promise<void> {
  const pattern = `crucible-faults[.]${uid}[.][0-9a-f.]*`;
  const found = await shell.run(`grep -aos '${pattern}' /proc/[0-9]*/cmdline; true`);
  const others = [...found.matchAll(/(\d+)\/cmdline:(.*)$/gm)].filter((match) => match[2] !== mark);
  if (others.some((match) => !match[2]!.includes(`.${RUN_ID}.`))) {
    const hint = `a disconnected shell exits within ${SILENCE_SECONDS} s`;
    throw new Error(`another run has a shell in the pod (${hint})`);
  }
  if (others.length > 0)
    await shell.succeeds(`kill -KILL ${others.map((match) => match[1]).join(' ')}`);
}
