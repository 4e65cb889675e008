/**
 * Runs companions, the processes that a store depends on. They start before its members, stop after
 * them, and are reached through proxies, so that faults can partition them.
 *
 * Invariant: disposal removes all of their processes, proxies and data, and frees their ports.
 */
import { once } from 'node:events';
import { chmod, mkdtemp, rm } from 'node:fs/promises';
import { closeSync, mkdirSync, openSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runProgram } from '../../../../src/base/runtime/runProgram';
import type { Program, RecordedCompanion } from '../../transcript';
import { isTargetError, TargetError, type Companions, type CompanionView } from '../target';
import { waitUntil, type WaitOptions } from '../../../time/wait';
import { PortReservation } from '../network/freePorts';
import { LinkProxies, type LinkRoute } from '../network/linkProxies';
import { maskLog, superviseLog } from '../logs/logFiles';
import { fileTail, MemberProcess } from '../processes/memberProcess';
import { UnitGroup, type UnitAction } from '../memberUnit';
import { forgetDirectory, rememberDirectory } from '../processes/processRegistry';
import type { CompanionDocument } from './document';
import { expandEnvironment } from './environment';
import type { CommandText } from './fieldReader';
import { expandScript, expandTemplate, templateOf, type Variables } from './template';
import { programEnvironment, withNamedVariables } from '../processes/programEnvironment';

export interface CompanionOptions extends Pick<WaitOptions, 'limitMs' | 'signal'> {
  readonly documents: readonly CompanionDocument[];
  /** The names of the members. */
  readonly names: readonly string[];
  /** Directory of the cluster file. */
  readonly here: string;
  /** Directory for the logs of the companion processes. */
  readonly directory: string;
}

interface Companion {
  readonly document: CompanionDocument;
  readonly unit: MemberProcess;
  readonly port: number;
  readonly variables: Variables;
  readonly logFile: string;
}

const LOG_TAIL_BYTES = 2_048;

/** Expands a command template into program and arguments. A string is run by the shell. */
export function expandCommand(
  text: CommandText,
  variables: Variables,
): { readonly command: string; readonly argv: readonly string[] } {
  if (typeof text === 'string') {
    return {
      command: '/bin/sh',
      argv: ['-c', withNamedVariables(expandScript(text, variables))],
    };
  }
  const [command, ...argv] = text.map((word) => expandTemplate(word, variables));
  return { command: command!, argv };
}

/** Returns a member's name in proxy routes, prefixed so that it cannot clash with a companion's. */
function memberLabel(member: string): string {
  return `member ${member}`;
}

export class RunningCompanions extends UnitGroup implements Companions {
  /** Called before each fault. */
  onFault: (() => void) | undefined;

  private constructor(
    private readonly entries: readonly Companion[],
    private readonly routes: readonly (LinkRoute & { readonly from: string })[],
    private readonly links: LinkProxies,
    private readonly reservation: PortReservation,
    private readonly dataRoot: string,
    private readonly limitMs: number,
  ) {
    super();
  }

  /** Starts the companion processes and resolves once all are ready. */
  static async start(options: CompanionOptions): Promise<RunningCompanions> {
    const { documents, names: members, directory, limitMs, signal } = options;
    // Databases refuse to run as root, so another user must be able to access this directory.
    const dataRoot = await mkdtemp(join(tmpdir(), 'crucible-companions-'));
    rememberDirectory(dataRoot);
    await chmod(dataRoot, 0o755);
    // The ports stay reserved, because a companion that was killed needs its port again.
    const reservation = new PortReservation();
    const ports = [...(await reservation.take(documents.length * (1 + members.length)))];
    const entries = documents.map((document) => {
      const dataDirectory = join(dataRoot, document.name);
      mkdirSync(dataDirectory);
      const port = ports.pop()!;
      const variables = { port, data: dataDirectory, here: options.here, name: document.name };
      const logFile = join(directory, `${document.name}.log`);
      const unit = new MemberProcess({
        name: document.name,
        logFile,
        marker: dataDirectory,
        workingDirectory: dataDirectory,
        ...expandCommand(document.command, variables),
        ...expandEnvironment(document.environment, variables),
        stopSignal: document.stopSignal,
      });
      return { document, unit, port, variables, logFile };
    });
    const routes = entries.flatMap(({ document, port }) =>
      members.map((member) => {
        return { from: memberLabel(member), to: document.name, port, proxyPort: ports.pop()! };
      }),
    );
    const links = await LinkProxies.forRoutes(routes);
    const companions = new RunningCompanions(
      entries,
      routes,
      links,
      reservation,
      dataRoot,
      limitMs,
    );
    try {
      for (const entry of entries) await companions.prepareAndStart(entry, signal);
      return companions;
    } catch (error) {
      await companions[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Returns the placeholders for a member's command, such as `{postgres.port}`. */
  variablesFor(member: string): Variables {
    const routes = this.routes.filter(({ from }) => from === memberLabel(member));
    return Object.fromEntries(routes.map(({ to, proxyPort }) => [`${to}.port`, proxyPort]));
  }

  /** Describes the companions for a script, which starts them without proxies. */
  recorded(): readonly RecordedCompanion[] {
    return this.entries.map(({ document, port, variables }) => {
      const { name, command, prepare, ready } = document;
      const settings = expandEnvironment(document.environment, variables);
      const workingDirectory = String(variables['data']);
      const programOf = (field: string, text: CommandText): Program => {
        const template = templateOf(`${name} ${field}`, text, variables);
        return { ...expandCommand(text, variables), ...settings, template, workingDirectory };
      };
      const proxies = this.routes.filter(({ to }) => to === name).map(({ proxyPort }) => proxyPort);
      return {
        name,
        dataDirectory: workingDirectory,
        ports: { client: [port, ...proxies] },
        program: programOf('command', command),
        prepare: prepare === undefined ? undefined : programOf('prepare', prepare),
        ready: ready === undefined ? undefined : programOf('ready', ready),
      };
    });
  }

  get units(): readonly MemberProcess[] {
    return this.entries.map(({ unit }) => unit);
  }

  list(): readonly CompanionView[] {
    return this.units.map(({ name, state }) => ({ name, state }));
  }

  cut(name: string): void {
    this.onFault?.();
    for (const { from, to } of this.routes) {
      if (to !== name) continue;
      this.links.cut(from, to);
      this.links.cut(to, from);
    }
  }

  breakConnections(name: string): void {
    this.onFault?.();
    this.links.breakConnections(name);
  }

  mendAll(): void {
    this.links.healAll();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.links.close();
    await Promise.all(this.units.map((unit) => unit.killUnlessDown()));
    this.reservation[Symbol.dispose]();
    for (const { logFile } of this.units) maskLog(logFile);
    await rm(this.dataRoot, { recursive: true, force: true, maxRetries: 3 });
    forgetDirectory(this.dataRoot);
  }

  /** A start waits until the companion is ready, so that its startup is not an outage. */
  protected async act(name: string, action: UnitAction): Promise<void> {
    const entry = this.entries.find(({ unit }) => unit.name === name);
    if (!entry) throw new TargetError('noSuchMember', `there is no companion called ${name}`);
    this.onFault?.();
    await (action === 'start' ? this.startAndWait(entry) : entry.unit[action]());
  }

  private async prepareAndStart(entry: Companion, signal?: AbortSignal): Promise<void> {
    const { name, prepare } = entry.document;
    const code = prepare === undefined ? 0 : await run(prepare, entry);
    if (code !== 0) throw errorWithLog(`${name}: "prepare" exited with code ${code}`, entry);
    await this.startAndWait(entry, signal);
  }

  private async startAndWait(entry: Companion, signal?: AbortSignal): Promise<void> {
    const { document, unit, port } = entry;
    const { name, ready } = document;
    await unit.start();
    const isReady = async (): Promise<boolean> => {
      if (unit.state === 'down') throw errorWithLog(`${name} exited during startup`, entry);
      if (ready !== undefined) return (await run(ready, entry)) === 0;
      const socket = connect({ port, host: '127.0.0.1' });
      await once(socket, 'connect').finally(() => socket.destroy());
      return true;
    };
    const options = { intervalMs: 100, signal, isFinal: isTargetError };
    await waitUntil(`${name} to be ready on port ${port}`, this.limitMs, isReady, options);
  }
}

/** Runs a command, appending its output to the log, and returns its exit code. */
async function run(text: CommandText, { unit, variables, logFile }: Companion): Promise<number> {
  const { command, argv } = expandCommand(text, variables);
  const log = openSync(logFile, 'a');
  // While the companion runs, its own process supervises the log.
  const supervision = unit.state === 'down' ? superviseLog(logFile) : undefined;
  try {
    const env = programEnvironment(unit.environment);
    const options = { outputTo: log, cwd: String(variables['data']), env };
    const { exit, error } = await runProgram(command, argv, options);
    if (error) throw error;
    return typeof exit === 'number' ? exit : 1;
  } finally {
    closeSync(log);
    supervision?.[Symbol.dispose]();
  }
}

function errorWithLog(message: string, { logFile }: Companion): TargetError {
  return new TargetError('notReady', `${message}\n${fileTail(logFile, LOG_TAIL_BYTES)}`);
}
