/**
 * Runs companions, the processes that a store depends on. They start before its members, stop after
 * them, and are reached through proxies, so that faults can partition them.
 *
 * Invariant: disposal removes all of their processes, proxies and data.
 */
import { chmod, mkdtemp, rm } from 'node:fs/promises';
import { closeSync, mkdirSync, openSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runProgram } from '../../../src/runtime/runProgram';
import { TargetError, type Companions, type CompanionView } from '../../target';
import { waitFor } from '../../wait';
import { freePorts } from '../freePorts';
import { LinkProxies, type LinkRoute } from '../linkProxies';
import { fileTail, MemberProcess } from '../memberProcess';
import { forgetDirectory, rememberDirectory } from '../processRegistry';
import type { LoggedUnit } from '../runningMembers';
import type { CommandText, CompanionDocument } from './document';
import { expandScript, expandTemplate, type Variables } from './template';
import { programEnvironment, withNamedVariables } from '../programEnvironment';

export interface CompanionOptions {
  readonly documents: readonly CompanionDocument[];
  readonly members: readonly string[];
  /** Directory of the cluster file. */
  readonly here: string;
  /** Directory for the logs of the companion processes. */
  readonly directory: string;
  readonly readyLimitMs: number;
  readonly signal?: AbortSignal | undefined;
}

interface Companion {
  readonly document: CompanionDocument;
  readonly unit: MemberProcess;
  readonly port: number;
  readonly variables: Variables;
  readonly logFile: string;
}

/** The proxied connection from one member to one companion process. */
interface CompanionRoute extends LinkRoute {
  readonly from: string;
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

export class RunningCompanions implements Companions {
  private constructor(
    private readonly entries: readonly Companion[],
    private readonly routes: readonly CompanionRoute[],
    private readonly links: LinkProxies,
    private readonly dataRoot: string,
    private readonly readyLimitMs: number,
  ) {}

  /** Starts the companion processes and resolves once all are ready. */
  static async start(options: CompanionOptions): Promise<RunningCompanions> {
    const { documents, members, directory } = options;
    // Databases refuse to run as root, so another user must be able to access this directory.
    const dataRoot = await mkdtemp(join(tmpdir(), 'crucible-companions-'));
    rememberDirectory(dataRoot);
    await chmod(dataRoot, 0o755);
    const ports = [...(await freePorts(documents.length * (1 + members.length)))];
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
        environment: document.environment,
        stopSignal: document.stopSignal,
      });
      return { document, unit, port, variables, logFile };
    });
    const routes = entries.flatMap(({ document, port }) =>
      members.map((member) => {
        return { from: memberLabel(member), to: document.name, port, proxyPort: ports.pop()! };
      }),
    );
    const companions = new RunningCompanions(
      entries,
      routes,
      await LinkProxies.forRoutes(routes),
      dataRoot,
      options.readyLimitMs,
    );
    try {
      for (const entry of entries) await companions.prepareAndStart(entry, options);
      return companions;
    } catch (error) {
      await companions[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Returns the placeholders for a member's command, such as `{postgres.port}`. */
  variablesFor(member: string): Variables {
    const dataDirectory = this.routes.filter(({ from }) => from === memberLabel(member));
    return Object.fromEntries(dataDirectory.map(({ to, proxyPort }) => [`${to}.port`, proxyPort]));
  }

  get units(): readonly LoggedUnit[] {
    return this.entries.map(({ document, unit, logFile }) => ({
      name: document.name,
      unit,
      logFile,
    }));
  }

  list(): readonly CompanionView[] {
    return this.entries.map(({ document, unit }) => ({ name: document.name, state: unit.state }));
  }

  kill(name: string): Promise<void> {
    return this.unitOf(name).kill();
  }

  stop(name: string): Promise<void> {
    return this.unitOf(name).stop();
  }

  /** Starts a companion process and waits until it is ready, so that startup is not an outage. */
  async start(name: string): Promise<void> {
    await this.startAndWait(this.find(name), { readyLimitMs: this.readyLimitMs });
  }

  pause(name: string): Promise<void> {
    return this.unitOf(name).pause();
  }

  resume(name: string): Promise<void> {
    return this.unitOf(name).resume();
  }

  cut(name: string): void {
    for (const { from, to } of this.routes) {
      if (to !== name) continue;
      this.links.cut(from, to);
      this.links.cut(to, from);
    }
  }

  breakConnections(name: string): void {
    this.links.breakConnections(name);
  }

  mendAll(): void {
    this.links.healAll();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.links.close();
    const runningEntries = this.entries.filter(({ unit }) => unit.state !== 'down');
    await Promise.all(runningEntries.map(({ unit }) => unit.kill()));
    await rm(this.dataRoot, { recursive: true, force: true, maxRetries: 3 });
    forgetDirectory(this.dataRoot);
  }

  private unitOf(name: string): MemberProcess {
    return this.find(name).unit;
  }

  private find(name: string): Companion {
    const companion = this.entries.find(({ document }) => document.name === name);
    if (companion) return companion;
    throw new TargetError('noSuchMember', `there is no companion called ${name}`);
  }

  private async prepareAndStart(entry: Companion, options: CompanionOptions): Promise<void> {
    const { name, prepare } = entry.document;
    const { logFile } = entry;
    if (prepare !== undefined) {
      const code = await run(prepare, entry);
      if (code !== 0) {
        const tail = fileTail(logFile, LOG_TAIL_BYTES);
        throw new TargetError('notReady', `${name}: "prepare" exited with code ${code}\n${tail}`);
      }
    }
    await this.startAndWait(entry, options);
  }

  private async startAndWait(
    entry: Companion,
    { readyLimitMs, signal }: Pick<CompanionOptions, 'readyLimitMs' | 'signal'>,
  ): Promise<void> {
    const { document, unit, logFile, port } = entry;
    const { name, ready } = document;
    await unit.start();
    const isReady = (): Promise<boolean> =>
      ready === undefined ? acceptsConnections(port) : run(ready, entry).then((code) => code === 0);
    await waitFor(
      async () => {
        if (unit.state === 'down') throw startupExitError(name, logFile);
        return (await isReady()) ? true : undefined;
      },
      {
        what: `${name} to be ready on port ${port}`,
        limitMs: readyLimitMs,
        intervalMs: 100,
        signal,
        isFinal: (error) => error instanceof TargetError,
      },
    );
  }
}

function startupExitError(name: string, logFile: string): TargetError {
  const tail = fileTail(logFile, LOG_TAIL_BYTES);
  return new TargetError('notReady', `${name} exited during startup\n${tail}`);
}

/** Runs a command, appending its output to the log, and returns its exit code. */
async function run(
  text: CommandText,
  { document, variables, logFile }: Companion,
): Promise<number> {
  const { command, argv } = expandCommand(text, variables);
  const log = openSync(logFile, 'a');
  try {
    const env = programEnvironment(document.environment);
    const options = { outputTo: log, cwd: String(variables['data']), env };
    const { exit, error } = await runProgram(command, argv, options);
    if (error) throw error;
    return typeof exit === 'number' ? exit : 1;
  } finally {
    closeSync(log);
  }
}

function acceptsConnections(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ port, host: '127.0.0.1' });
    const finish = (isOpen: boolean): void => {
      socket.destroy();
      resolve(isOpen);
    };
    socket.once('connect', () => finish(true));
    socket.once('error', () => finish(false));
  });
}
