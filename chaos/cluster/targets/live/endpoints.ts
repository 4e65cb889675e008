/**
 * The `endpoints` target: a live cluster that others use. The run does not touch its processes, and
 * is confined to its own key prefix, its own leases and a write budget. Disposal removes all of the
 * run's keys and leases.
 */
import { randomInt } from 'node:crypto';
import { formatMib } from '../../../../models/memory';
import { EtcdClient, Latency, Login, type TlsOptions } from '../../../../src/etcd/client';
import { COMPACTION_KEY } from '../../../../src/etcd/kubernetes';
import { FIRST_CONTACT_MS, measureLatency, MemberProbe } from '../memberProbe';
import { RunningMembers } from '../runningMembers';
import { Allowance, intrusionNames, QUOTA_SHARE, type Intrusion } from './allowance';
import { COMMON_PREFIX, Footprint } from './footprint';
import { freeQuotaOf } from './freeQuota';
import { StoreGate } from './gate';
import { BLOCKS_MAX } from './runLeases';
import {
  capabilities,
  isTargetError,
  TargetError,
  type Capability,
  type Cluster,
  type ClusterDescription,
  type LinkShape,
  type RunningCluster,
  type StoreAccess,
  type StorePart,
} from '../target';
import { WaitTimeout, waitFor } from '../../../time/wait';
import { abilitiesOf, lacking, testClusterAbilities, type Abilities } from '../abilities';
import { ControlledUnit, restoreMembers, runCommand, type Control } from '../clusterFile/control';
import { podAbilities } from '../clusterFile/pods/podAbilities';
import { PodGroup } from '../clusterFile/pods/podGroup';
import type { MissingReason, Reasons } from '../clusterOptions';
import type { UnitAction } from '../memberUnit';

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

type LiveStore = EndpointsOptions & { readonly allowance: Allowance };

const NOT_STARTED_HERE = 'the members were not started by this run';

/** Returns the capabilities of a store whose members the run did not start. */
function abilities(
  isOwn: boolean,
  { intrusions }: Allowance,
  control: EndpointsOptions['control'],
  podSupport: Reasons | undefined,
): Abilities {
  const reasonUnlessAllowed = (name: Intrusion): string | undefined =>
    intrusions.has(name) ? undefined : `others use this store (--allow ${name})`;
  const names = Object.keys(capabilities) as Capability[];
  const reasons = lacking<Capability, MissingReason>(names, NOT_STARTED_HERE);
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
export function endpoints(options: EndpointsOptions, podSupport?: Reasons): Cluster {
  const { isOwn = false } = options;
  const allowance = isOwn
    ? new Allowance({ intrusions: intrusionNames })
    : (options.allowance ?? new Allowance());
  const urls = options.urls.map((url) => (url.includes('://') ? url : `http://${url}`));
  if (urls.length === 0) throw new TargetError('noSuchMember', 'no endpoints were given');
  const how = urls.join(', ');
  const store = { ...options, urls, allowance };
  const memberCount = urls.length;
  const description = { target: 'endpoints', how, memberCount, ...(isOwn && { isOwn }) };
  const support = abilities(isOwn, allowance, options.control, podSupport);
  const start = async (signal?: AbortSignal): Promise<RunningCluster> => {
    const access = await untilAccessible(store, signal);
    const running = new RunningEndpoints(description, support, access, store);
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
async function untilAccessible(options: LiveStore, signal?: AbortSignal): Promise<StoreAccess> {
  const { urls, readyLimitMs: limitMs = READY_LIMIT_MS } = options;
  const how = urls.join(', ');
  const attempt = async (): Promise<StoreAccess> => {
    const latency = new Latency();
    const access = { ...(await resolveAccess(options, urls[0]!)), latency };
    for (const [i, url] of urls.entries()) {
      using probe = new MemberProbe(url, access);
      const status = () => probe.status(Math.min(limitMs, FIRST_CONTACT_MS));
      latency.ms = Math.max(latency.ms, await measureLatency(status));
      const denial = await probe.authError();
      if (denial === undefined) continue;
      throw new TargetError('notReady', `m${i + 1} (${how}) ${describeDenial(options, denial)}`);
    }
    return access;
  };
  const what = `${how} to respond`;
  try {
    return await waitFor(attempt, { what, limitMs, signal, isFinal: isTargetError });
  } catch (error) {
    if (signal?.aborted) throw new TargetError('aborted', 'aborted before the store responded');
    if (!(error instanceof WaitTimeout)) throw error;
    const cause = error.cause instanceof Error ? error.cause.message : '';
    const hint = hints.find(([pattern]) => pattern.test(cause))?.[1];
    const parts = [error.message, cause.replace(/ Resolution note: $/, ''), hint];
    throw new TargetError('notReady', parts.filter(Boolean).join(': '), { cause: error });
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
  using client = new EtcdClient({ endpoints: [endpoint], ...access });
  const outcome = await client.authenticate(user, { timeoutMs: LOGIN_LIMIT_MS });
  const isDisabled = outcome.type !== 'ok' && outcome.reason === 'authDisabled';
  if (outcome.type === 'ok' || isDisabled) return { ...access, login: new Login(user) };
  const message = `user ${user.name} at ${endpoint}: ${outcome.code}: ${outcome.error}`;
  if (/^(?:unavailable|deadlineExceeded)$/.test(outcome.code)) throw new Error(message);
  throw new TargetError('notReady', message);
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

class RunningEndpoints extends RunningMembers {
  readonly part: StorePart;
  private readonly footprint: Footprint;
  private readonly pods: PodGroup | undefined;

  constructor(
    description: ClusterDescription,
    support: Abilities,
    private readonly credentials: StoreAccess,
    private readonly store: LiveStore,
  ) {
    const { urls, allowance, control } = store;
    const footprint = new Footprint(randomInt(1, BLOCKS_MAX), { ...credentials, endpoints: urls });
    const { prefix, leases } = footprint;
    const ownKeys = support.capabilities.has('ownStore') ? [COMPACTION_KEY] : [];
    const gate = new StoreGate({ prefix, allowance, leases, ownKeys });
    const { commands = [], directory = '', sidecars } = control ?? {};
    const hasLeader = async (name: string): Promise<boolean> =>
      (await this.status(name, 1_000)).leaderId !== 0n;
    const pods = sidecars && new PodGroup(sidecars, directory, support, hasLeader);
    const placed = urls.map((clientUrl, i) => {
      const name = `m${i + 1}`;
      const responds = (timeoutMs: number): Promise<boolean> =>
        this.status(name, timeoutMs).then(Boolean, () => false);
      const perform = (action: UnitAction): Promise<void> =>
        pods?.perform(name, action) ?? runCommand(name, action, commands[i]!, directory);
      return { name, clientUrl, unit: new ControlledUnit({ name, clientUrl, perform, responds }) };
    });
    const access = { ...credentials, gate, healthKey: `${prefix}health` };
    super({ description, capabilities: support.capabilities, placed, access });
    this.part = { keyPrefix: prefix, leaseRoot: leases.root, spent: allowance.budgetSignal };
    this.footprint = footprint;
    this.pods = pods;
  }

  /** Sets the write budget from the free quota, and reserves a key prefix and lease ids. */
  async claim(): Promise<void> {
    using client = new EtcdClient({ ...this.credentials, endpoints: this.store.urls });
    const { freeBytes, isKnown, version } = await freeQuotaOf(client, this.credentials.tls);
    this.store.allowance.limitBytes(freeBytes, (maxBytes) => {
      const quota = isKnown ? 'its free quota' : 'the usual quota for its database size';
      const share = `${QUOTA_SHARE * 100}% of ${quota}`;
      const versionText = version === '' ? 'unknown version' : `version ${version}`;
      return `${versionText}; at most ${formatMib(maxBytes)} will be written (${share})`;
    });
    await this.footprint.begin(this.capabilities.has('ownStore'));
  }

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

  protected async stopAll(): Promise<void> {
    const healError = await this.pods?.mendAll().catch((error: Error) => error.message);
    const errors = await restoreMembers(this.parts.placed.map(({ unit }) => unit));
    await this.pods?.close();
    this.closeProbes();
    const left = await this.footprint.end();
    const { onLeftover = (line) => this.store.allowance.say(line) } = this.store;
    for (const line of [healError, ...errors, left]) if (typeof line === 'string') onLeftover(line);
  }

  /** No cold start is recorded, because a supervisor may restart the members by itself. */
  protected override async act(name: string, action: UnitAction): Promise<void> {
    await (this.store.control ? this.memberNamed(name).unit[action]() : notCapable(action)());
  }
}

function notCapable(action: string): () => Promise<never> {
  return () =>
    Promise.reject(
      new TargetError('notCapable', `cannot ${action} a member that is only known by its endpoint`),
    );
}
