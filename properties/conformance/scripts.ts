/**
 * Finds and runs etcd-io/raft's data-driven scripts.
 *
 * The scripts are not part of this repository. Point ETCD_RAFT_TESTDATA at a checkout of
 * etcd-io/raft, or at a folder with .txt files in `testdata`, `quorum` and `confchange`.
 * If that variable is set, as it is in CI, missing scripts are an error and no reason to skip.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { changeHandler } from './changeScripts';
import { parseScript, runScript, type Directive, type Mismatch } from './datadriven';
import { interactionHandler } from './interaction';
import { runQuorumDirective } from './quorumScripts';

const scriptKinds = ['interaction', 'quorum', 'confchange'] as const;
export type ScriptKind = (typeof scriptKinds)[number];

export interface Script {
  readonly kind: ScriptKind;
  /** Path relative to the script folder, used in messages. */
  readonly name: string;
  readonly path: string;
}

export interface ScriptOutcome {
  readonly directives: number;
  readonly mismatches: readonly Mismatch[];
  /** Why the script could not be run at all. */
  readonly error?: string;
}

const REPOSITORY_ROOT = resolve(__dirname, '../..');

/**
 * Returns the scripts of etcd-io/raft; none if no folder is configured and the default is missing.
 * @throws Error if the configured folder lacks any kind of script.
 */
export function etcdScripts(folder = process.env['ETCD_RAFT_TESTDATA']): readonly Script[] {
  if (!folder) return findScripts(resolve(REPOSITORY_ROOT, '../shared/etcd-raft'));
  const scripts = findScripts(resolve(folder));
  const missingKinds = scriptKinds.filter((kind) => !scripts.some((one) => one.kind === kind));
  if (missingKinds.length > 0) {
    throw new Error(`ETCD_RAFT_TESTDATA (${folder}) has no scripts of ${missingKinds.join(', ')}`);
  }
  return scripts;
}

/** Returns this project's own Raft test scripts, which use the format of etcd-io/raft. */
export function ownScripts(): readonly Script[] {
  return scriptsIn(REPOSITORY_ROOT, 'src/reference/raft/testdata', 'interaction');
}

/** Returns the test scripts under `folder`, sorted by kind and name; none if it is missing. */
function findScripts(folder: string): readonly Script[] {
  return [
    ...scriptsIn(folder, 'quorum', 'quorum'),
    ...scriptsIn(folder, 'quorum/testdata', 'quorum'),
    ...scriptsIn(folder, 'confchange', 'confchange'),
    ...scriptsIn(folder, 'confchange/testdata', 'confchange'),
    ...scriptsIn(folder, 'testdata', 'interaction'),
  ];
}

/** Runs all directives of one script. Never throws: an unreadable file is returned as `error`. */
export function runFile(script: Script): ScriptOutcome {
  try {
    const directives = parseScript(readFileSync(script.path, 'utf8'));
    return {
      directives: directives.length,
      mismatches: runScript(directives, handlerOf(script.kind)),
    };
  } catch (error) {
    return { directives: 0, mismatches: [], error: (error as Error).message };
  }
}

/** Formats a mismatch with its expected and actual output. */
export function describeMismatch(script: Script, { directive, actual }: Mismatch): string {
  const head = `${script.name}:${directive.line}: ${directive.command}`;
  return `${head}\n--- expected\n${directive.expected}--- actual\n${actual}`;
}

function handlerOf(kind: ScriptKind): (directive: Directive) => string {
  if (kind === 'quorum') return runQuorumDirective;
  return kind === 'confchange' ? changeHandler() : interactionHandler();
}

function scriptsIn(root: string, folder: string, kind: ScriptKind): readonly Script[] {
  const path = join(root, folder);
  if (!existsSync(path)) return [];
  return readdirSync(path)
    .filter((file) => file.endsWith('.txt'))
    .sort()
    .map((file) => ({
      kind,
      name: relative(root, join(path, file)),
      path: join(path, file),
    }));
}
