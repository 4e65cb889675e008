/**
 * The step `inspect`: checks what each member reports about itself. Its status, hashes and health
 * endpoints must be quiet on a healthy cluster, and must show an alarm or a lost quorum.
 */
import { AlarmType, type AlarmMember, type StatusResponse } from '../../../../src/api';
import { reasonIn, type Method } from '../../../../src/etcd/client';
import { sendHttp, urlAt, type HttpResponse } from '../../../../src/etcd/client/http';
import { op } from '../../../../src/history';
import { lastingFaults } from '../../format/faultShapes';
import { kinds } from '../../format/kinds';
import { CaseFailure, type Failure } from '../failure';
import type { Members } from '../members';
import type { Model } from '../checking/model';
import {
  rpcDefinitions,
  type CalmFacts,
  type RequestOf,
  type ResponseOf,
  type RpcName,
} from '../checking/responseFields';
import { REQUEST_MS, type Execution } from '../execution';
import { allAlarms } from '../sending/sender';
import { wrongFieldsOf } from '../checking/wireAudit';

/** A member without a quorum may take long to say so, and only its claim of health counts. */
const DOUBTFUL_MS = 200;
/** How far back from the newest revision the hashes are compared. */
const hashedOffsets = [0n, 1n, 4n];

const noResponse = { kind: kinds.broken, expected: 'a response' };
/** The member's own `compactRevision` has led to the request, so the rejection may be right. */
const contradictedCompaction = {
  kind: { ...kinds.wrongField, failureTitle: 'HashKV contradicts itself about a compaction' },
  expected: 'a hash of each revision after the compactRevision that this member has reported',
};

export class Inspection {
  /** Each hash that a member has given, by the revisions at which it begins and ends. */
  private readonly hashes = new Map<string, { readonly hash: number; readonly member: string }>();
  private lastRevision = 0n;
  /** The requests of the current attempt that a voter has not served. */
  private refusals: Failure[] = [];

  constructor(
    private readonly execution: Execution,
    private readonly members: Members,
    private readonly model: Model,
    private readonly isKnown: (failure: Failure) => boolean,
  ) {}

  /** A change may still be spreading, so a failure counts only if it lasts. */
  async run(): Promise<void> {
    const { execution } = this;
    const seen = new Map<string, boolean>();
    let failure: Failure | undefined;
    execution.lines.push('ask each member for its status, its hashes and its health');
    await this.members.settle();
    await execution.problemAfterWait(async () => {
      this.refusals = [];
      const found = [...(await this.ofServing()), ...(await this.ofCutOff()), ...this.refusals];
      // The triage gets the known ones too, although they are not given the time to pass.
      const all = found.map((one) => ({ ...one, needsRepeat: true }));
      for (const one of all) if (!seen.has(one.symptom)) seen.set(one.symptom, this.isKnown(one));
      failure = all.find(({ symptom }) => !seen.get(symptom));
      return failure?.actual;
    }, execution.patienceMs / 5);
    if (failure !== undefined) throw new CaseFailure(failure);
  }

  private async ofServing(): Promise<readonly Failure[]> {
    const { execution, members, model } = this;
    const { serving } = members;
    if (serving.length === 0) return [];
    const learners = members.withRole('learner').filter((one) => !members.faults.has(one));
    const asked = [...serving, ...learners];
    const read = await execution.send(serving[0]!, op.range(execution.sender.client.healthKey));
    const statuses = await Promise.all(asked.map((one) => this.ask(one, 'status', {})));
    const { alarms } = (await this.ask(serving[0]!, 'alarm', allAlarms)) ?? {};
    if (alarms === undefined || statuses.slice(0, serving.length).includes(undefined)) return [];
    const [state, ...others] = model.isOn && model.isSettled ? model.states : [];
    const { limits } = model.options;
    const { compacted = -Infinity } = (others.length === 0 && state?.kv) || {};
    // The store may go on compacting during the inspection.
    const unknownMax = model.compactedMax(performance.now() + execution.patienceMs);
    const isKnown = compacted >= Math.max(unknownMax, model.adoptedAt || -1);
    const voterIds = statuses.slice(0, serving.length).map((one) => one!.header?.memberId ?? 0n);
    const facts = {
      voterIds: execution.cluster.capabilities.has('leader') ? voterIds : undefined,
      leader: statuses[0]!.leader,
      alarmCount: alarms.length,
      revision: read.type === 'served' ? BigInt(read.revision) : statuses[0]!.header!.revision,
      hasKeys: state && model.states.every(({ kv }) => kv.current.length > 0),
      isAuthEnabled: others.length === 0 ? state?.rules.isEnabled : undefined,
      compacted: isKnown
        ? BigInt(execution.sender.namespace.toStore.revision!(compacted))
        : undefined,
      limits,
    };
    const failures = asked.map(async (member, i) => {
      // A learner cannot log a user in.
      if (statuses[i] === undefined) return [];
      const calm = { ...facts, isLearner: learners.includes(member) };
      const ofStatus = wrongFieldsOf('status', statuses[i], { request: {}, calm });
      const ofVoter = calm.isLearner
        ? []
        : [
            ...(await this.ofRpcs(member, calm)),
            ...(await this.ofHealth(member, alarms, statuses[i])),
          ];
      return [...ofStatus, ...ofVoter].map((one) => ({
        ...one,
        actual: `${execution.names[member]}: ${one.actual}`,
      }));
    });
    const all = (await Promise.all(failures)).flat();
    this.lastRevision = facts.revision;
    return all;
  }

  private async ofRpcs(member: number, calm: CalmFacts): Promise<readonly Failure[]> {
    const failures: Failure[] = [];
    const checked = async <R extends RpcName>(rpc: R, request: RequestOf<R>) => {
      const response = await this.ask(member, rpc, request);
      if (response) failures.push(...wrongFieldsOf(rpc, response, { request, calm }));
      return response;
    };
    await checked('memberList', { linearizable: false });
    await checked('authStatus', {});
    const { capabilities, versions } = this.execution.cluster;
    // Two versions may hash the same data differently.
    if (!capabilities.has('hash') || versions !== undefined) return failures;
    const { compactRevision: first = calm.revision } =
      (await checked('hashKv', { revision: 0n })) ?? {};
    const revisions = new Set([
      ...hashedOffsets.map((offset) => calm.revision - offset),
      this.lastRevision,
    ]);
    // A store need not have any revision before the one that it started with.
    const start = this.execution.sender.namespace.toStore.revision!(1);
    for (const revision of [...revisions].filter((one) => one > first && one >= start)) {
      const response = await checked('hashKv', { revision });
      if (response) failures.push(...this.ofHash(member, response, revision));
    }
    return failures;
  }

  /** A hash depends on nothing but the history that it covers, and on all of that. */
  private ofHash(
    member: number,
    { hash, compactRevision }: ResponseOf<'hashKv'>,
    revision: bigint,
  ): readonly Failure[] {
    const from = `revisions ${compactRevision} to `;
    const span = `${from}${revision}`;
    const actual = `the hash of ${span} is ${hash}`;
    const earlier = this.hashes.get(span) ?? { hash, member: this.execution.names[member]! };
    this.hashes.set(span, earlier);
    if (earlier.hash !== hash) {
      const expected = `${earlier.hash}, as ${earlier.member} has said`;
      return [{ kind: kinds.hashes, symptom: 'safeguard:changing hash', actual, expected }];
    }
    const [same] =
      [...this.hashes].find(
        ([other, one]) => other !== span && other.startsWith(from) && one.hash === hash,
      ) ?? [];
    if (same === undefined) return [];
    const kind = { ...kinds.silentSafeguard, failureTitle: 'Two revisions have the same hash' };
    return [
      {
        kind,
        symptom: 'safeguard:constant hash',
        actual,
        expected: `another one than that of ${same}`,
      },
    ];
  }

  private async ofHealth(
    member: number,
    alarms: readonly AlarmMember[],
    status: StatusResponse,
  ): Promise<readonly Failure[]> {
    const isSound = alarms.every(({ alarm }) => alarm === AlarmType.NOSPACE);
    const cause =
      alarms.length === 0 ? 'no alarm' : alarms.map(({ alarm }) => AlarmType[alarm]).join(', ');
    const healthByPath = {
      '/health': alarms.length === 0,
      '/health?exclude=NOSPACE': isSound,
      '/readyz': alarms.every(({ alarm }) => alarm !== AlarmType.CORRUPT),
      // A corrupt member may refuse all reads, and so also that of this endpoint.
      ...(isSound && { '/livez': true }),
    };
    const failures: Failure[] = [];
    for (const [path, isHealthy] of Object.entries(healthByPath)) {
      const response = await this.get(member, path, REQUEST_MS);
      if (response && (response.status === 200) !== isHealthy)
        failures.push(wrongHealth(path, response, `with ${cause}`));
    }
    const version = await this.get(member, '/version', REQUEST_MS);
    if (version?.status === 200 && !version.text.includes(`"${status.version}"`))
      failures.push({
        kind: kinds.wrongField,
        symptom: 'field:/version',
        actual: `/version -> ${version.text}`,
        expected: status.version,
      });
    return failures;
  }

  private async ofCutOff(): Promise<readonly Failure[]> {
    const { execution, members } = this;
    const voters = members.withRole('voter');
    if (members.isDisturbed || voters.length < 2 || !execution.cluster.capabilities.has('leader'))
      return [];
    const isCutOff = (member: number): boolean => {
      const fault = members.faults.get(member);
      return fault ? lastingFaults[fault].isolates : !members.serving.includes(member);
    };
    const failures = voters.filter(isCutOff).flatMap((member) =>
      ['/health', '/readyz'].map(async (path) => {
        const response = await this.get(member, path, DOUBTFUL_MS);
        return response?.status === 200
          ? [wrongHealth(path, response, `at ${execution.names[member]}, without a quorum`)]
          : [];
      }),
    );
    const reads = voters.filter(isCutOff).map((member) => this.ofRequiredLeader(member));
    return (await Promise.all([...failures, ...reads])).flat();
  }

  private async ofRequiredLeader(member: number): Promise<readonly Failure[]> {
    const { execution } = this;
    const { client } = execution.sender;
    const options = { endpoint: member, timeoutMs: DOUBTFUL_MS, requireLeader: true };
    const read = await client.range({ key: client.healthKey, serializable: true }, options);
    if (read.type !== 'ok') return [];
    const failureTitle = 'A member without a quorum served a request that required a leader';
    const actual = `${execution.names[member]} serves a serializable read with "hasleader"`;
    const kind = { ...kinds.silentSafeguard, failureTitle };
    return [{ kind, symptom: 'safeguard:required leader', actual, expected: 'rejected' }];
  }

  private async ask<R extends RpcName>(
    member: number,
    rpc: R,
    request: RequestOf<R>,
  ): Promise<ResponseOf<R> | undefined> {
    const method = rpcDefinitions[rpc] as Method<RequestOf<R>, { header: undefined }>;
    const reply = await this.execution.call(member, method, request);
    if (reply.type === 'served') return reply.value as ResponseOf<R>;
    // A corrupt store may refuse anything, and one that compacts by itself may have just done so.
    const { reason } = reasonIn(reply.error);
    const isExcused =
      'isUnsupported' in reply ||
      (reply.type === 'rejected' && reply.code === 'dataLoss') ||
      (reason === 'compacted' && this.model.compactedMax(performance.now()) > 1);
    if (isExcused || !this.members.serving.includes(member)) return undefined;
    const actual = `${this.execution.names[member]}: ${rpc} fails (${reply.error})`;
    const symptom = `safeguard:no ${rpc}` as const;
    const isOfPast = reason === 'compacted' && 'revision' in request && request.revision !== 0n;
    this.refusals.push({ ...(isOfPast ? contradictedCompaction : noResponse), symptom, actual });
    return undefined;
  }

  /** Returns nothing if the store lacks the endpoint, which is optional, or does not respond. */
  private async get(
    member: number,
    path: string,
    timeoutMs: number,
  ): Promise<HttpResponse | undefined> {
    const { cluster } = this.execution;
    const { tls, latency } = cluster.access;
    const url = urlAt(path, cluster.members()[member]!.clientUrl, tls);
    // A slow member's claim of health must arrive too.
    const options = { tls, timeoutMs: latency?.extend(timeoutMs) ?? timeoutMs };
    const response = await sendHttp(url, options).catch(() => undefined);
    return response?.status === 200 || response?.status === 503 ? response : undefined;
  }
}

function wrongHealth(path: string, { status, text }: HttpResponse, situation: string): Failure {
  const isSilent = status === 200;
  const [endpoint] = path.split('?');
  const claim = isSilent ? 'an unhealthy member as healthy' : 'a healthy member as unhealthy';
  return {
    kind: {
      ...kinds[isSilent ? 'silentSafeguard' : 'noisySafeguard'],
      failureTitle: `${endpoint} reported ${claim}`,
    },
    symptom: `safeguard:${isSilent ? 'silent' : 'noisy'} ${endpoint}`,
    actual: `${path} -> ${status} ${text.trim().slice(0, 200)}, ${situation}`,
    expected: `status ${isSilent ? 503 : 200}`,
  };
}
