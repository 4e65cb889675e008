/**
 * Writes a bash script that repeats a transcript with the store's binary, and curl or etcdctl.
 *
 * Invariant: text from users and stores appears only in single quotes, or in a comment of one line.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Crash } from '../../models';
import { describeFields } from '../../models/etcd/etcdDescribe';
import type { Script } from '../../reports/runReport';
import type { MemberAddResponse, StatusResponse, WatchResponse } from '../../src/api';
import { escapeTerminal } from '../../src/basics/escapes';
import { shellWord } from '../../src/basics/shell';
import { shortened } from '../../src/basics/words';
import { plainMessage } from '../../src/client';
import { packageDirectory } from '../../src/runtime/packageDirectory';
import { storeVariables, withoutNamedVariables } from '../targets/programEnvironment';
import { etcdctlWords, NotExpressible } from './etcdctl';
import { gatewayPath, gatewayValue } from './gateway';
import { isServed, isUnanswered, stepsOf } from './steps';
import type { Exchange, Offence, ScriptStep } from './steps';
import type { Message, Program, Transcript } from './transcript';
import { Variables } from './variables';

const STEPS_MAX = 200;
const CHARACTERS_MAX = 200_000;
/** Starting curl takes about this long, so a shorter pause needs no `sleep`. */
const PAUSE_MS_MIN = 50;
const FIRST_PORT = 22_379;
/** These calls wait for later ones, or run long enough for a fault to hit them. */
const BLOCKING = /^(?:Lock|Campaign|Observe|Defragment|Compact|Snapshot)$/;
/** The patterns of bash have no `(?:`. */
const STORE_VARIABLES = storeVariables.map(({ source }) => source.replaceAll('(?:', '(')).join('|');

/** Returns what identifies a crash in a log, as far as possible on other releases too. */
export function offenceOfCrash({ function: name, line, isPanic, reason = '' }: Crash): Offence {
  return { logText: name ?? line ?? (isPanic ? /^[^\d".]*/.exec(reason)![0] : '') };
}

export function scriptOf(transcript: Transcript | undefined, offence: Offence): Script {
  if (transcript === undefined) return { whyNone: 'the members were not processes of this run' };
  const { actions, members } = transcript;
  const { command, argv } = actions.find((action) => action.type === 'start')!.program;
  const words = [command, ...argv].map((word) =>
    withoutNamedVariables(word).replaceAll(members[0]!.dataDirectory, 'DIR'),
  );
  const setup = { memberCount: members.length, commandLine: words.map(shellWord).join(' ') };
  return { setup, ...textOf(transcript, offence) };
}

function textOf(transcript: Transcript, offence: Offence): Script {
  const { end } = transcript;
  if (end !== undefined && end.atMs < (offence.untilMs ?? Infinity))
    return { whyNone: `the test used ${end.cause}` };
  const steps = stepsOf(transcript, offence);
  if (steps.length === 0) return { whyNone: 'no single response shows the defect' };
  if (steps.length > STEPS_MAX) return { whyNone: `it would have ${steps.length} steps` };
  const words = steps.flatMap((step) => (step.type === 'start' ? step.program.argv : []));
  if (words.some((word) => withoutNamedVariables(word) !== word))
    return { whyNone: "the store's command uses a variable whose value may be a secret" };
  try {
    const script = new Writer(transcript, offence, steps).script();
    return script.text.length > CHARACTERS_MAX ? { whyNone: 'its data is too large' } : script;
  } catch (error) {
    if (!(error instanceof NotExpressible)) throw error;
    return { whyNone: `${clientOf(transcript)} cannot send ${error.message}` };
  }
}

function clientOf({ hasGateway }: Transcript): string {
  return hasGateway ? 'curl' : 'etcdctl';
}

function comment(label: string, messages: readonly Message[]): string {
  const texts = messages.map((one) => describeFields(plainMessage(one, ['header']), false));
  return `# ${escapeTerminal(shortened(`${label} ${texts.join(', ')}`, 300))}`;
}

/** Returns a response as JSON. Only for keys and progress is its revision the same everywhere. */
function responseJson(isAboutKeys: boolean | undefined, message: Message): string {
  const { header, events, created, canceled } = message as Partial<WatchResponse>;
  const isProgress = events?.length === 0 && !created && !canceled;
  const hasRevision = isProgress || isAboutKeys;
  const revision = hasRevision && { header: gatewayValue({ revision: header?.revision }) };
  return JSON.stringify({ ...revision, ...(gatewayValue(message) as object) });
}

class Writer {
  private readonly lines: string[] = [];
  private readonly variables = new Variables();
  private readonly programs = new Map<string, string>();
  /** The exchanges that run in the background, with their numbers. */
  private readonly pending = new Map<Exchange, number>();
  private readonly ports: string[] = [];
  /** When the last step ended. It is infinite while members start, as `ready` waits for those. */
  private clockMs = Infinity;

  constructor(
    private readonly transcript: Transcript,
    private readonly offence: Offence,
    private readonly steps: readonly ScriptStep[],
  ) {
    for (const { name, dataDirectory, ports } of transcript.members) {
      this.variables.define(dataDirectory, `$DIR/${name}`);
      for (const [use, numbers] of Object.entries(ports)) {
        this.ports.push(`${name}_${use}`);
        for (const port of numbers) this.variables.definePort(port, `$${name}_${use}`);
      }
    }
  }

  script(): Required<Pick<Script, 'text' | 'portCount'>> {
    const { steps, ports, transcript } = this;
    const { logText, isAboutAccess } = this.offence;
    for (const [i, step] of steps.entries()) {
      if (i === transcript.members.length) this.meetMembers();
      this.advanceTo(step.atMs);
      this.write(step, i);
    }
    for (const exchange of this.pending.keys()) this.finish(exchange);
    const { command } = steps.find((step) => step.type === 'start')!.program;
    const helpers = readFileSync(join(packageDirectory(), 'chaos/reproduce/helpers.sh'), 'utf8');
    const text = [
      '#!/usr/bin/env bash',
      '# Starts a cluster on 127.0.0.1 in a temporary directory, and tries to show one defect.',
      '# Usage: bash reproduce.sh [BINARY]',
      '# Exit code: 1 if the defect occurs, 0 if it does not, 2 if the steps cannot be run.',
      `BINARY=${shellWord(command)}`,
      `CLIENT=${clientOf(transcript)}`,
      `PORTS=\${PORTS:-${ports.map((_, i) => FIRST_PORT + i).join(' ')}}`,
      `read -r ${ports.join(' ')} _ <<<"$PORTS"`,
      logText === undefined ? 'unset CRASH' : `CRASH=${shellWord(logText)}`,
      `COMPARE=${isAboutAccess ? 'outcomes' : 'contents'}`,
      `STORE_VARIABLES=${shellWord(STORE_VARIABLES)}`,
      '\nsteps() {',
      ...this.lines.map((line) => `  ${line}`),
      '}\n',
      helpers,
    ].join('\n');
    return { text, portCount: ports.length };
  }

  /** Gives the members the roles that they had, since a test picks its targets by role. */
  private meetMembers(): void {
    const { calls, members, hasGateway } = this.transcript;
    const firstMs = this.steps.slice(members.length).find(({ type }) => type !== 'ready')?.atMs;
    const sent = JSON.stringify(
      gatewayValue(this.steps.flatMap((step) => ('requests' in step ? step.requests : []))),
    );
    let leader: string | undefined;
    for (const { rpc, member, responses, endMs } of hasGateway ? calls : []) {
      const status = responses[0]?.message as StatusResponse | undefined;
      if (rpc !== 'Status' || status === undefined || endMs > firstMs!) continue;
      const id = String(status.header?.memberId);
      if (id === String(status.leader)) leader = member;
      if (sent.includes(id) && this.variables.define(id, `$${member}_id`))
        this.lines.push(`identify ${member}`);
    }
    if (leader !== undefined && members.length > 1) this.lines.push(`lead ${leader}`);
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
    else if (type === 'start') this.start(member, step.program);
    else if (type === 'signal') this.lines.push(`signal ${member} ${step.signal.slice(3)}`);
    else this.lines.push(`${type} ${member}`);
  }

  private start(member: string, { argv, environment, workingDirectory }: Program): void {
    const word = (text: string): string => this.variables.word(text);
    // An inherited value may be a secret, so the script inherits it too.
    const settings = Object.entries(environment).map(([name, value]) =>
      process.env[name] === value && /^\w+$/.test(name)
        ? `${name}="$${name}"`
        : word(`${name}=${value}`),
    );
    const flags = argv.map((one) => `${one.startsWith('--') ? '\\\n    ' : ''}${word(one)}`);
    const directory = workingDirectory === undefined ? '.' : word(workingDirectory);
    const program = [directory, ...settings, '"$BINARY"', ...flags].join(' ');
    const isSame = this.programs.get(member) === program;
    this.lines.push(isSame ? `start ${member}` : `start ${member} ${program}`);
    this.programs.set(member, program);
    this.clockMs = Infinity;
  }

  private send(step: Exchange, index: number): void {
    const { member, rpc, token, atMs, endMs, responses } = step;
    // The script asks for the lease id that the store chose, so that later steps can name it.
    const isChosen = rpc === 'LeaseGrant' && isServed(step) && !step.requests[0]!['ID'];
    const lease = isChosen && { ID: responses[0]!['ID'] };
    const requests = step.requests.map((request) => ({ ...request, ...lease }));
    const during = this.steps.slice(index + 1).filter((next) => next.atMs < endMs);
    const isBackground =
      rpc === 'Watch' ||
      during.some(({ type }) => type === 'signal' || (type === 'exchange' && BLOCKING.test(rpc)));
    const hasGivenUp = rpc !== 'Watch' && isUnanswered(step) && (step.error || step.isEvidence);
    const words = [
      token !== undefined && `token=${this.variables.word(token)}`,
      hasGivenUp && `seconds=${Math.max(0.001, (endMs - atMs) / 1_000).toFixed(3)}`,
      isBackground ? `begin ${index}` : this.verbOf(step),
      member,
      ...this.wordsOf(rpc, requests).map((text) => this.variables.word(text, 'request')),
    ];
    this.lines.push(comment(rpc, requests), words.filter(Boolean).join(' '));
    if (isBackground) this.pending.set(step, index);
    else this.finish(step);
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
    const { rpc, responses, error, isEvidence } = step;
    const number = this.pending.get(step);
    const hasEnded = isEvidence === true || error !== undefined || isServed(step);
    if (this.pending.delete(step) && hasEnded)
      lines.push(`${rpc === 'Watch' ? 'cancel' : 'finish'} ${number}`);
    this.clockMs = Math.max(this.clockMs, step.endMs);
    if (isEvidence && isServed(step)) {
      const texts = responses.map((one) =>
        variables.word(
          responseJson(!this.isFilled && gatewayPath(rpc)?.startsWith('kv/'), one),
          'request',
        ),
      );
      lines.push(comment('With the defect:', responses), `defect_if ${texts.join(' ')}`);
    } else if (isEvidence)
      lines.push(`defect_if_error ${shellWord(isUnanswered(step) ? 'no response' : error!.error)}`);
    const { token, member } = (responses[0] ?? {}) as Partial<MemberAddResponse & { token: '' }>;
    const [field, value] = token === undefined ? ['ID', member?.ID] : ['token', token];
    const name = `${field}${this.steps.indexOf(step)}`;
    if (value !== undefined && variables.define(String(value), `$${name}`))
      lines.push(`${name}=$(field ${field})`);
  }
}
