/**
 * Writes a bash script that repeats a transcript with the store's binary, and curl or etcdctl.
 *
 * Invariants:
 * - Text from users and stores appears only in single quotes, or in a comment of one line.
 * - A script exits with 0 only if it observed the correct behaviour.
 * - A script holds no secret, and no file or command of the user. Those come from its variables.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Crash } from '../../../models';
import type { Script } from '../../../reports/result/runReport';
import type { MemberAddResponse, StatusResponse } from '../../../src/api';
import { shellWord } from '../../../src/base/helpers/shell';
import { packageDirectory } from '../../../src/base/runtime/packageDirectory';
import { withoutSecrets } from '../../../src/base/runtime/secrets';
import {
  storeVariables,
  withoutNamedVariables,
} from '../../cluster/targets/processes/programEnvironment';
import { etcdctlWords, leaseWord, NotExpressible } from './etcdctl';
import { gatewayPath, gatewayValue } from '../../../src/etcd/client/gateway';
import { binaryOf, companionLines, configureLine, programWords, tlsLines } from './programs';
import {
  isRead,
  isServed,
  isUnanswered,
  stepsOf,
  type Exchange,
  type ObservedDefect,
  type ScriptStep,
  type StreamWrite,
} from './steps';
import type { Message, Program, Transcript } from '../../cluster/transcript';
import { identifier, namesMembers, scriptInputs, Variables } from './variables';
import { comment, comparedFields, expectationOf, verdictLines } from './verdict';

const STEPS_MAX = 200;
const CHARACTERS_MAX = 200_000;
/** Starting curl takes about this long, so a shorter pause needs no `sleep`. */
const PAUSE_MS_MIN = 50;
const FIRST_PORT = 22_379;
const HOST = '127.0.0.1';
const OVERLAP = "doubt 'requests that overlapped in the test were sent one after another'";
/** These calls wait for later ones, or run long enough for a fault to hit them. */
const BLOCKING = /^(?:Lock|Campaign|Observe|Defragment|Compact|Snapshot)$/;
/** The patterns of bash have no `(?:`. */
const STORE_VARIABLES = storeVariables.map(({ source }) => source.replaceAll('(?:', '(')).join('|');

/** Returns what identifies a crash in a log, as far as possible on other releases too. */
export function observedCrash({
  function: name,
  line,
  isPanic,
  reason = '',
}: Crash): ObservedDefect {
  const [words] = /^[^\d".]*/.exec(withoutSecrets(reason, () => '.'))!;
  return { logText: name ?? line ?? (isPanic ? words : '') };
}

export function scriptOf(transcript: Transcript | undefined, observed: ObservedDefect): Script {
  if (transcript === undefined) return { whyNone: 'the members were not processes of this run' };
  const { actions, members } = transcript;
  const { command, argv, template } = actions.find((action) => action.type === 'start')!.program;
  const words = [command, ...argv].map((word) =>
    withoutNamedVariables(word).replaceAll(members[0]!.dataDirectory, 'DIR'),
  );
  const flags = template?.values['flags'];
  const commandLine = withoutSecrets(
    template
      ? `the "command" of the cluster file${flags ? `, with ${flags}` : ''}`
      : words.map(shellWord).join(' '),
  );
  const setup = { memberCount: members.filter(({ isHelper }) => !isHelper).length, commandLine };
  return { setup, ...textOf(transcript, observed) };
}

function textOf(transcript: Transcript, observed: ObservedDefect): Script {
  const { end } = transcript;
  if (end !== undefined && end.atMs < (observed.untilMs ?? Infinity))
    return { whyNone: `the test used ${end.cause}` };
  const steps = stepsOf(transcript, observed);
  if (steps.length === 0) return { whyNone: 'no single response shows the defect' };
  if (steps.length > STEPS_MAX) return { whyNone: `it would have ${steps.length} steps` };
  try {
    const script = new Writer(transcript, observed, steps).script();
    return script.text.length > CHARACTERS_MAX ? { whyNone: 'its data is too large' } : script;
  } catch (error) {
    if (!(error instanceof NotExpressible)) throw error;
    return { whyNone: `${clientOf(transcript)} cannot send ${error.message}` };
  }
}

function clientOf({ hasGateway }: Transcript): 'curl' | 'etcdctl' {
  return hasGateway ? 'curl' : 'etcdctl';
}

class Writer {
  private readonly lines: string[] = [];
  private readonly variables = new Variables();
  private readonly programs = new Map<string, string>();
  /** The exchanges that run in the background, with their numbers. */
  private readonly pending = new Map<Exchange, number>();
  private readonly ports: string[] = [];
  /** The members that run and are not paused. */
  private readonly awake = new Set<string>();
  /** The members whose configuration files exist. */
  private readonly configured = new Set<string>();
  /** When the requests so far ended, as far as the script sends them one after another. */
  private readonly busyMs = { reads: 0, writes: 0 };
  /** When the last step ended. It is infinite while members start, as `ready` waits for those. */
  private clockMs = Infinity;

  constructor(
    private readonly transcript: Transcript,
    private readonly observed: ObservedDefect,
    private readonly steps: readonly ScriptStep[],
  ) {
    const { variables } = this;
    for (const { name, dataDirectory, ports } of [
      ...transcript.members,
      ...transcript.companions,
    ]) {
      variables.define(dataDirectory, `$DIR/${name}`);
      for (const [use, numbers] of Object.entries(ports)) {
        const variable = identifier(`${name}_${use}`);
        this.ports.push(variable);
        for (const port of numbers) variables.definePort(port, `$${variable}`);
      }
    }
    for (const { name, configDirectory, host } of transcript.members) {
      variables.define(configDirectory, `$DIR/${name}.config`);
      if (host !== HOST) variables.define(host, HOST);
    }
  }

  script(): Script & { readonly text: string } {
    const { steps, ports, transcript, variables } = this;
    const { logText } = this.observed;
    const { nextPortCount } = transcript;
    this.writeSteps();
    const binary = variables.word(binaryOf(steps.find((step) => step.type === 'start')!.program));
    const helpers = readFileSync(join(packageDirectory(), 'chaos/stage/script/helpers.sh'), 'utf8');
    const members = transcript.members.flatMap(({ name, isHelper }) => (isHelper ? [] : name));
    const names = [...variables.inputs.keys()];
    const text = [
      '#!/usr/bin/env bash',
      '# Starts a cluster on 127.0.0.1 in a temporary directory, and tries to show one defect.',
      `# Usage: ${names.map((name) => `${name}=... `).join('')}bash reproduce.sh [BINARY]`,
      '# Exit code: 1 if the defect occurs, 0 if the correct behaviour is observed, otherwise 2.',
      `NEEDS='${names.join(' ')}'`,
      `BINARY=${binary}`,
      `MEMBERS='${members.join(' ')}'`,
      `CONTENTS='${comparedFields().join('|')}'`,
      `CLIENT=${clientOf(transcript)}`,
      `PORTS=\${PORTS:-${ports.map((_, i) => FIRST_PORT + i * (nextPortCount + 1)).join(' ')}}`,
      `read -r ${ports.join(' ')} _ <<<"$PORTS"`,
      logText === undefined ? 'unset CRASH' : `CRASH=${shellWord(logText)}`,
      `STORE_VARIABLES=${shellWord(STORE_VARIABLES)}`,
      '\nsteps() {',
      ...this.lines.map((line) => `  ${line}`),
      '}\n',
      helpers,
    ].join('\n');
    scriptInputs.set(text, variables.inputs);
    const needs = { portCount: ports.length, ...(nextPortCount > 0 && { nextPortCount }) };
    return { text, ...needs, variables: names, client: clientOf(transcript) };
  }

  private writeSteps(): void {
    const { steps, lines, variables } = this;
    const { members, companions, startup, tls } = this.transcript;
    if (tls) lines.push(...tlsLines(tls, variables));
    lines.push(...companions.flatMap((companion) => companionLines(companion, variables)));
    for (const [i, step] of steps.entries()) {
      this.advanceTo(step.atMs);
      this.write(step, i);
      if (startup.isOneByOne && members[i]?.isHelper === false)
        lines.push(`retry is_listening "$${step.member}_client"`);
      if (i !== members.length - 1) continue;
      if (startup.init) lines.push(`retry run ${programWords(startup.init, variables)}`);
      this.meetMembers();
    }
    for (const exchange of this.pending.keys()) this.finish(exchange);
    if (this.observed.logText !== undefined) lines.push(`survive ${[...this.awake].join(' ')}`);
  }

  /** Gives the members the roles that they had, since a test picks its targets by role. */
  private meetMembers(): void {
    const { calls, members } = this.transcript;
    const firstMs = this.steps.slice(members.length).find(({ type }) => type !== 'ready')?.atMs;
    const sent = JSON.stringify(
      gatewayValue(
        this.steps.flatMap((step) =>
          'requests' in step && namesMembers(step.rpc) ? step.requests : [],
        ),
      ),
    );
    let leader: string | undefined;
    for (const { rpc, member, responses, endMs } of calls) {
      const status = responses[0]?.message as StatusResponse | undefined;
      if (rpc !== 'Status' || status === undefined || endMs > firstMs!) continue;
      const id = String(status.header?.memberId);
      if (id === String(status.leader)) leader = member;
      if (sent.includes(`"${id}"`) && this.variables.defineMember(id, `$${member}_id`))
        this.lines.push(`identify ${member}`);
    }
    const others = [...this.awake].filter((name) => name !== leader);
    if (leader !== undefined && others.length > 0)
      this.lines.push(`lead ${leader} ${others.join(' ')}`);
  }

  private advanceTo(atMs: number): void {
    for (const exchange of this.pending.keys()) if (exchange.endMs < atMs) this.finish(exchange);
    const pauseMs = atMs - this.clockMs;
    if (pauseMs >= PAUSE_MS_MIN) this.lines.push(`sleep ${(pauseMs / 1_000).toFixed(1)}`);
    this.clockMs = pauseMs === -Infinity ? atMs : Math.max(this.clockMs, atMs);
  }

  private write(step: ScriptStep, index: number): void {
    const { type, member } = step;
    if (type === 'exchange') this.send(step, index);
    else if (type === 'write') this.writeToStream(step, this.steps[index - 1]!);
    else if (type === 'start') this.start(member, step.program);
    else if (type === 'signal') {
      this.lines.push(`signal ${member} ${step.signal.slice(3)}`);
      if (step.signal === 'SIGCONT') this.awake.add(member);
      else this.awake.delete(member);
    } else {
      this.lines.push(`${type} ${member}`);
      if (type === 'wipe') this.configured.delete(member);
    }
  }

  private start(member: string, program: Program): void {
    const { variables, lines } = this;
    const { files, isHelper } = this.transcript.members.find(({ name }) => name === member)!;
    for (const file of this.configured.has(member) ? [] : files)
      lines.push(configureLine(file, variables));
    this.configured.add(member);
    const words = programWords(program, variables, !isHelper);
    lines.push(
      this.programs.get(member) === words ? `start ${member}` : `start ${member} ${words}`,
    );
    this.programs.set(member, words);
    if (!isHelper) this.awake.add(member);
    this.clockMs = Infinity;
  }

  /** The script waits for a response after a write, unless the next request follows at once. */
  private writeToStream({ stream, request, atMs }: StreamWrite, previous: ScriptStep): void {
    const { lines } = this;
    const number = this.pending.get(stream);
    if (number === undefined || !this.transcript.hasGateway) return;
    const isAdjacent =
      previous.type === 'write' &&
      previous.stream === stream &&
      atMs - previous.atMs < PAUSE_MS_MIN;
    const start = isAdjacent ? lines.pop() : `write ${number}`;
    const json = this.variables.word(JSON.stringify(gatewayValue(request)), stream.rpc);
    lines.push(comment(stream.rpc, [request]), `${start} ${json}`);
  }

  private send(step: Exchange, index: number): void {
    const { member, rpc, token, atMs, endMs, responses, isStream, compared } = step;
    // The script asks for the lease id that the store chose, so that later steps can name it.
    const isChosen = rpc === 'LeaseGrant' && isServed(step) && !step.requests[0]!['ID'];
    const lease = isChosen && { ID: responses[0]!['ID'] };
    const requests = step.requests.map((request) => ({ ...request, ...lease }));
    const isBackground =
      isStream ||
      this.stepsDuring(step).some(
        ({ type }) => type === 'signal' || (type === 'exchange' && BLOCKING.test(rpc)),
      );
    const hasGivenUp = !isStream && isUnanswered(step) && (step.error || step.isEvidence);
    const isOpened = isStream && this.transcript.hasGateway;
    const verb = isBackground ? `${isOpened ? 'open' : 'begin'} ${index}` : this.verbOf(step);
    const words = [
      token !== undefined && `token=${this.variables.word(token)}`,
      verb === 'must' && step === this.suspect && 'enough=is_answer',
      hasGivenUp && `seconds=${Math.max(0.001, (endMs - atMs) / 1_000).toFixed(3)}`,
      compared ? `compare '${compared.join(' ')}'` : `${verb} ${member}`,
      ...this.variables.words(this.wordsOf(rpc, requests).slice(0, isOpened ? 1 : Infinity), rpc),
    ];
    if (!isBackground) this.noteOverlap(step);
    if (!isOpened) this.lines.push(comment(rpc, requests));
    this.lines.push(words.filter(Boolean).join(' '));
    if (compared) return;
    if (isBackground) this.pending.set(step, index);
    else this.finish(step);
  }

  /** The last write before a crash may have caused it later, so a correct store may reject it. */
  private get suspect(): ScriptStep | undefined {
    if (this.observed.logText === undefined) return undefined;
    return this.steps.findLast((step) => step.type === 'exchange' && !isRead(step));
  }

  private stepsDuring({ atMs, endMs }: Exchange): readonly ScriptStep[] {
    return this.steps.filter((other) => other.atMs > atMs && other.atMs < endMs);
  }

  /** A defect may need its requests to overlap, so its absence is not shown by a sequence. */
  private noteOverlap(step: Exchange): void {
    const { busyMs, lines } = this;
    const kind = isRead(step) || step.rpc === 'Authenticate' ? 'reads' : 'writes';
    const isOverlapping = step.atMs < Math.max(busyMs.writes, kind === 'reads' ? 0 : busyMs.reads);
    if (isOverlapping && !lines.includes(OVERLAP)) lines.push(OVERLAP);
    busyMs[kind] = Math.max(busyMs[kind], step.endMs);
  }

  /** How many writes fit into a quota depends on timing, so the script writes until it is full. */
  private verbOf(step: Exchange): string {
    if (step.isEvidence) return 'send';
    if (step.error?.reason === 'noSpace') return 'overflow';
    return isServed(step) && !(this.isFilled && step.rpc === 'Put') ? 'must' : 'send';
  }

  private get isFilled(): boolean {
    return this.steps.some((step) => 'error' in step && step.error?.reason === 'noSpace');
  }

  private wordsOf(rpc: string, requests: readonly Message[]): readonly string[] {
    if (!this.transcript.hasGateway) return etcdctlWords(rpc, requests);
    const path = gatewayPath(rpc);
    if (path === undefined) throw new NotExpressible(rpc);
    return [path, requests.map((request) => JSON.stringify(gatewayValue(request))).join('')];
  }

  /** Waits for a response, compares it if it is evidence, and keeps what later steps need of it. */
  private finish(step: Exchange): void {
    const { lines, variables } = this;
    const { rpc, responses, error, isEvidence, isStream } = step;
    const { hasGateway } = this.transcript;
    const number = this.pending.get(step);
    const isCrash = this.observed.logText !== undefined;
    const hasEnded = isEvidence === true || error !== undefined || isServed(step) || isCrash;
    if (this.pending.delete(step)) {
      if (!hasEnded) return;
      lines.push(`${isStream ? 'cancel' : 'finish'} ${number}`);
    }
    this.clockMs = Math.max(this.clockMs, step.endMs);
    if (isEvidence) {
      const hasRevision = !this.isFilled && gatewayPath(rpc)?.startsWith('kv/') === true;
      lines.push(
        ...verdictLines(step, {
          variables,
          hasGateway,
          hasRevision,
          isConcurrent: lines.includes(OVERLAP),
        }),
      );
    } else if (number !== undefined || this.verbOf(step) === 'send') {
      const isSignalled = this.stepsDuring(step).some(({ type }) => type === 'signal');
      const mayHaveCrashed = isCrash && !isSignalled;
      lines.push(
        expectationOf(step, { mayHaveCrashed, isSuspect: step === this.suspect }, variables),
      );
    }
    const { token, member } = (responses[0] ?? {}) as Partial<MemberAddResponse & { token: '' }>;
    const [field, value] = token === undefined ? ['ID', member?.ID] : ['token', token];
    const name = `${field}${this.steps.indexOf(step)}`;
    const define = token === undefined ? 'defineMember' : 'define';
    if (value !== undefined && variables[define](String(value), `$${name}`))
      lines.push(`${name}=$(field ${field})`);
    if (hasGateway || rpc !== 'LeaseGrant' || !isServed(step)) return;
    // etcdctl lets the store choose the id of a lease, and takes ids in hexadecimal.
    const id = String(responses[0]!['ID']);
    lines.push(`lease${identifier(id)}=$(field ID)`);
    variables.define(leaseWord(id), `$(printf %x "$lease${identifier(id)}")`);
    variables.define(`"lease":"${id}"`, `lease:$lease${identifier(id)}`);
  }
}
