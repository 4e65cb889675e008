/**
 * The `endpoints` target: a live cluster that others use. The run does not touch its processes, and
 * is confined to its own key prefix, its own leases and a write budget. Disposal removes all of the
 * run's keys and leases.
 */
import { randomInt } from 'node:crypto';
import { formatMib } from '../../models/memory';
import { EtcdClient, Latency, Login, type TlsOptions } from '../../src/client';
import { COMPACTION_KEY } from '../../src/kubernetes';
import { FIRST_CONTACT_MS, measureLatency, MemberProbe } from './memberProbe';
import { noSuchMember } from './runningMembers';
import { Allowance, intrusionNames, QUOTA_SHARE, type Intrusion } from './storeInUse/allowance';
import { COMMON_PREFIX, Footprint } from './storeInUse/footprint';
import { freeQuotaOf } from './storeInUse/freeQuota';
import { StoreGate } from './storeInUse/gate';
import { BLOCKS_MAX } from './storeInUse/runLeases';
import {
  capabilities,
  TargetError,
  type Capability,
  type Cluster,
  type ClusterDescription,
  type LinkShape,
  type Member,
  type RunningCluster,
  type StoreAccess,
  type StorePart,
} from '../target';
import { WaitTimeout, waitFor } from '../wait';
import {
  restoreMembers,
  commandRunner,
  ControlledUnit,
  type Control,
  type ControlAction,
} from './clusterFile/control';
import { podAbilities, type PodAbilities } from './clusterFile/pods/podAbilities';
import { PodGroup } from './clusterFile/pods/podGroup';
import { leaderAmong } from './leader';
import { abilitiesOf, testClusterAbilities } from './processAbilities';

export interface EndpointsOptions {
  /** `http://host:port` or `host:port` of each member. */
  readonly urls: readonly string[];
  /** CA and client certificate. Default: Node's root CAs, for `https` only. */
  readonly tls?: TlsOptions;
  readonly user?: { readonly name: string; readonly password: string };
  /**
   * Whether the run has exclusive use of the store. If so, any request is allowed, and it is
   * checked as strictly as a store that the run started. Default false.
   */
  readonly isOwn?: boolean;
  /** What the run may do to a live cluster. Default: no intrusive operations, no rate limit. */
  readonly allowance?: Allowance;
  /** Commands that stop and start the members. Default: the members cannot be controlled. */
  readonly control?: Control;
  /** Receives a message for anything the run could not clean up. Default: `allowance.say`. */
  readonly onLeftover?: (line: string) => void;
  /** How long the endpoints may take to respond. Default 10,000 ms. */
  readonly readyLimitMs?: number;
}

const NOT_STARTED_HERE = 'the members were not started by this run';

/** Returns the capabilities of a store whose members the run did not start. */
function abilities(
  isOwn: boolean,
  { intrusions }: Allowance,
  control: EndpointsOptions['control'],
  podSupport: PodAbilities | undefined,
): ReturnType<typeof abilitiesOf> {
  const reasonUnlessAllowed = (name: Intrusion): string | undefined =>
    intrusions.has(name) ? undefined : `others use this store (--allow ${name})`;
  const reasons = Object.fromEntries(
    Object.keys(capabilities).map((name) => [name, NOT_STARTED_HERE]),
  ) as Record<Capability, string | undefined>;
  for (const name of ['kill', 'stop', 'pause'] as const) {
    if (control === undefined) break;
    const hasCommand = control.commands.every((commands) => commands[name] !== undefined);
    reasons[name] = hasCommand ? undefined : `the cluster file has no "${name}"`;
  }
  Object.assign(reasons, podSupport);
  if (isOwn) return abilitiesOf({ ...reasons, ...testClusterAbilities });
  // Assume that the cluster has a leader, since finding out would need a request.
  return abilitiesOf({
    ...reasons,
    compaction: reasonUnlessAllowed('compaction'),
    defragment: reasonUnlessAllowed('defragment'),
    moveLeader: reasonUnlessAllowed('move-leader'),
    hash: reasonUnlessAllowed('hash'),
    ownStore: 'others use this store',
    leader: undefined,
  });
}

/** Like `endpoints`, but first checks the fault-injection sidecars. Throws if they are unusable. */
export async function probedEndpoints(options: EndpointsOptions): Promise<Cluster> {
  const { control, urls } = options;
  return endpoints(options, control?.sidecars && (await podAbilities(control, urls)));
}

/** Creates a target for a cluster that is known only by its endpoints. */
export function endpoints(options: EndpointsOptions, podSupport?: PodAbilities): Cluster {
  const { urls, isOwn = false } = options;
  const allowance = isOwn
    ? new Allowance({ intrusions: intrusionNames })
    : (options.allowance ?? new Allowance());
  const members = urls.map((url, i): Member => {
    const clientUrl = url.includes('://') ? url : `http://${url}`;
    return { name: `m${i + 1}`, clientUrl, pid: undefined, state: 'running' };
  });
  if (members.length === 0) throw new TargetError('noSuchMember', 'no endpoints were given');
  const how = members.map(({ clientUrl }) => clientUrl).join(', ');
  const description = {
    target: 'endpoints',
    how,
    memberCount: members.length,
    ...(isOwn ? { isOwn } : {}),
  };
  const support = abilities(isOwn, allowance, options.control, podSupport);
  const start = async (signal?: AbortSignal): Promise<RunningCluster> => {
    const access = await untilAccessible(options, members, how, signal);
    const running = new RunningEndpoints(description, members, support, allowance, access, options);
    try {
      await running.claim();
      return running;
    } catch (error) {
      await running[Symbol.asyncDispose]();
      const reason = `cannot write keys under ${COMMON_PREFIX}: ${(error as Error).message}`;
      throw new TargetError('notReady', `${how}: ${reason}`, { cause: error });
    }
  };
  return { description, ...support, start };
}

/** Waits until every endpoint responds and permits reads, and returns the credentials. */
async function untilAccessible(
  options: EndpointsOptions,
  members: readonly Member[],
  how: string,
  signal: AbortSignal | undefined,
): Promise<StoreAccess> {
  const limitMs = options.readyLimitMs ?? READY_LIMIT_MS;
  try {
    return await waitFor(
      async () => {
        const latency = new Latency();
        const access = { ...(await resolveAccess(options, members[0]!.clientUrl)), latency };
        for (const { name, clientUrl } of members) {
          const probe = new MemberProbe(clientUrl, access);
          try {
            const status = () => probe.status(Math.min(limitMs, FIRST_CONTACT_MS));
            latency.ms = Math.max(latency.ms, await measureLatency(status));
            const denial = await probe.authError();
            if (denial === undefined) continue;
            throw new TargetError(
              'notReady',
              `${name} (${how}) ${describeDenial(options, denial)}`,
            );
          } finally {
            probe.close();
          }
        }
        return access;
      },
      {
        what: `${how} to respond`,
        limitMs,
        signal,
        isFinal: (error) => error instanceof TargetError,
      },
    );
  } catch (error) {
    if (signal?.aborted) throw new TargetError('aborted', 'aborted before the store responded');
    if (!(error instanceof WaitTimeout)) throw error;
    const cause = error.cause instanceof Error ? error.cause.message : '';
    const hint = hintFor(cause);
    const message = [error.message, cause.replace(/ Resolution note: $/, ''), hint]
      .filter((part) => part !== '')
      .join(': ');
    throw new TargetError('notReady', message, { cause: error });
  }
}

/** Explains a denied read: either no user was given, or the user lacks the permission. */
function describeDenial({ user }: EndpointsOptions, denial: string): string {
  if (user === undefined) return `requires a login (--user): ${denial}`;
  const command = `etcdctl role grant-permission ROLE --prefix=true readwrite ${COMMON_PREFIX}`;
  return `does not let ${user.name} read keys under ${COMMON_PREFIX}: ${denial} (${command})`;
}

const READY_LIMIT_MS = 10_000;
/** Timeout of a login, which is generous because etcd's password check is slow. */
const LOGIN_LIMIT_MS = 5_000;

/** Returns the client credentials. A rejected password throws TargetError, which is not retried. */
export async function resolveAccess(
  { tls, user }: Pick<EndpointsOptions, 'tls' | 'user'>,
  endpoint: string,
): Promise<StoreAccess> {
  const access = { healthKey: `${COMMON_PREFIX}health`, ...(tls === undefined ? {} : { tls }) };
  if (user === undefined) return access;
  const client = new EtcdClient({ endpoints: [endpoint], ...access });
  try {
    const outcome = await client.authenticate(user, { timeoutMs: LOGIN_LIMIT_MS });
    const isDisabled = outcome.type !== 'ok' && outcome.reason === 'authDisabled';
    if (outcome.type === 'ok' || isDisabled) return { ...access, login: new Login(user) };
    const message = `user ${user.name} at ${endpoint}: ${outcome.code}: ${outcome.error}`;
    if (/^(?:unavailable|deadlineExceeded)$/.test(outcome.code)) throw new Error(message);
    throw new TargetError('notReady', message);
  } finally {
    client.close();
  }
}

/** Hints for the most common connection errors. */
const hints: readonly (readonly [RegExp, string])[] = [
  [/self-signed|unable to (?:get|verify)/, 'name the CA to trust with --cacert'],
  [
    /certificate has expired|altnames/,
    'the server certificate has expired or is for another address',
  ],
  [
    /alert (?:number|certificate|bad)|certificate required/,
    'the server requires a client certificate: use --cert and --key',
  ],
  [/before secure TLS|wrong version number/, 'the server does not use TLS; try http://'],
  [/Protocol error|RST_STREAM|Received HTTP|larger than max/, 'this is not a gRPC server'],
  [/Failed to connect|socket hang up|ECONNRESET/, 'the server may require TLS; try https://'],
];

function hintFor(error: string): string {
  return hints.find(([pattern]) => pattern.test(error))?.[1] ?? '';
}

class RunningEndpoints implements RunningCluster {
  readonly capabilities: ReadonlySet<Capability>;
  readonly access: StoreAccess;
  readonly part: StorePart;
  private readonly footprint: Footprint;
  private readonly probes: ReadonlyMap<string, MemberProbe>;
  private readonly units: ReadonlyMap<string, ControlledUnit>;
  private readonly pods: PodGroup | undefined;

  constructor(
    readonly description: ClusterDescription,
    private readonly memberList: readonly Member[],
    support: ReturnType<typeof abilitiesOf>,
    private readonly allowance: Allowance,
    private readonly credentials: StoreAccess,
    private readonly options: Pick<EndpointsOptions, 'control' | 'onLeftover'>,
  ) {
    this.capabilities = support.capabilities;
    this.footprint = new Footprint(randomInt(1, BLOCKS_MAX), {
      ...credentials,
      endpoints: this.urls,
    });
    const { prefix, leases } = this.footprint;
    const isOwn = support.capabilities.has('ownStore');
    const gate = new StoreGate({
      prefix,
      allowance,
      leases,
      ownKeys: isOwn ? [COMPACTION_KEY] : [],
    });
    this.access = { ...credentials, gate, healthKey: `${prefix}health` };
    this.part = { keyPrefix: prefix, leaseRoot: leases.root, spent: allowance.budgetSignal };
    this.probes = new Map(
      memberList.map(({ name, clientUrl }) => [name, new MemberProbe(clientUrl, this.access)]),
    );
    const { commands = [], directory = '', sidecars } = options.control ?? {};
    const hasLeader = async (name: string): Promise<boolean> =>
      (await this.status(name, 1_000)).leaderId !== 0n;
    const pods = sidecars && new PodGroup(sidecars, directory, support, hasLeader);
    this.pods = pods;
    this.units = new Map(
      commands.map((memberCommands, i) => {
        const { name, clientUrl } = memberList[i]!;
        const responds = (timeoutMs: number): Promise<boolean> =>
          this.status(name, timeoutMs).then(
            () => true,
            () => false,
          );
        const perform =
          pods === undefined
            ? commandRunner(name, memberCommands, directory)
            : (action: ControlAction) => pods.perform(name, action);
        return [name, new ControlledUnit({ name, clientUrl, perform, responds })];
      }),
    );
  }

  /** Sets the write budget from the free quota, and reserves a key prefix and lease ids. */
  async claim(): Promise<void> {
    const client = new EtcdClient({ ...this.credentials, endpoints: this.urls });
    try {
      const { freeBytes, isKnown, version } = await freeQuotaOf(client, this.credentials.tls);
      this.allowance.limitBytes(freeBytes, (maxBytes) => {
        const quota = isKnown ? 'its free quota' : 'the usual quota for its database size';
        const share = `${QUOTA_SHARE * 100}% of ${quota}`;
        const versionText = version === '' ? 'unknown version' : `version ${version}`;
        return `${versionText}; at most ${formatMib(maxBytes)} will be written (${share})`;
      });
    } finally {
      client.close();
    }
    await this.footprint.begin(this.capabilities.has('ownStore'));
  }

  members(): readonly Member[] {
    return this.memberList.map((view) => {
      return { ...view, state: this.units.get(view.name)?.state ?? view.state };
    });
  }

  unexpectedExits(): readonly never[] {
    return [];
  }

  status(name: string, timeoutMs?: number): ReturnType<MemberProbe['status']> {
    const probe = this.probes.get(name);
    if (probe) return probe.status(timeoutMs);
    return Promise.reject(noSuchMember(name));
  }

  leader(timeoutMs?: number): Promise<string | undefined> {
    return leaderAmong(this, timeoutMs);
  }

  log(): undefined {
    return undefined;
  }

  kill = this.controlAction('kill');
  stop = this.controlAction('stop');
  start = this.controlAction('start');
  pause = this.controlAction('pause');
  resume = this.controlAction('resume');
  breakConnections = notCapable('reset the connections of');
  limit = notCapable('limit');
  setClock = notCapable('shift the clock of');
  wipe = notCapable('wipe');
  startAnew = notCapable('start');

  cut(from: string, to: string): Promise<void> {
    return this.pods?.cut(from, to) ?? notCapable('cut')();
  }

  shape(from: string, to: string, shape: LinkShape): Promise<void> {
    return this.pods?.shape(from, to, shape) ?? notCapable('slow down')();
  }

  async wasHit(from: string, to: string): Promise<boolean | undefined> {
    return this.pods?.wasHit(from, to);
  }

  mendAll(): Promise<void> {
    return this.pods?.mendAll() ?? notCapable('heal')();
  }

  disk(): never {
    throw new TargetError('notCapable', `${this.description.how}: ${NOT_STARTED_HERE}`);
  }

  allowExit(): void {
    // Exits of members that the run did not start are not monitored.
  }

  peerUrl(): never {
    throw new TargetError('notCapable', `${this.description.how} have no known peer URLs`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const healError = await this.pods?.mendAll().catch((error: Error) => error.message);
    const errors = await restoreMembers(this.units.values());
    await this.pods?.close();
    for (const probe of this.probes.values()) probe.close();
    const left = await this.footprint.end();
    const { onLeftover = (line) => this.allowance.say(line) } = this.options;
    for (const line of [healError, ...errors, left]) if (typeof line === 'string') onLeftover(line);
  }

  private controlAction(action: ControlAction): (name: string) => Promise<void> {
    return (name) => this.units.get(name)?.[action]() ?? notCapable(action)();
  }

  private get urls(): readonly string[] {
    return this.memberList.map(({ clientUrl }) => clientUrl);
  }
}

function notCapable(action: string): () => Promise<never> {
  return () =>
    Promise.reject(
      new TargetError('notCapable', `cannot ${action} a member that is only known by its endpoint`),
    );
}
