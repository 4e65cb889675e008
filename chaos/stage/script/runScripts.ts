/** Runs the script of each finding, and its control, so that a bug report offers no false one. */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { diagnose, type CheckResult, type PropertyResult, type RunReport } from '../../../reports';
import type { Script, ScriptRun } from '../../../reports/result/runReport';
import { Scheduler, type SchedulerOptions } from '../../time/schedule/scheduler';
import { PortReservation } from '../../cluster/targets/network/freePorts';
import { fileTail, MemberProcess } from '../../cluster/targets/processes/memberProcess';
import {
  forgetDirectory,
  rememberDirectory,
} from '../../cluster/targets/processes/processRegistry';
import { pause } from '../../time/wait';
import { launchOf, type Builds, type Launch } from './control';
import { scriptInputs } from './variables';

const LIMIT_MS = 120_000;
const USUAL_SECONDS = 3;
const OUTPUT_BYTES = 4_096;
/** Several checks may show one defect, and each has a script. */
const CANDIDATES_MAX = 3;
const outcomes = ['not reproduced', 'reproduced'] as const;

/** Runs a script on free ports. Returns nothing if the signal stops it. */
export async function runScript(
  { text = '', portCount = 0, nextPortCount }: Script,
  signal?: AbortSignal,
  { argv = [], environment: own }: Launch = {},
): Promise<ScriptRun | undefined> {
  using ports = new PortReservation();
  const directory = mkdtempSync(join(tmpdir(), 'crucible-script-'));
  rememberDirectory(directory);
  const file = join(directory, 'reproduce.sh');
  const logFile = join(directory, 'output');
  try {
    writeFileSync(file, text);
    // A companion may run as another user, who must reach its directory.
    chmodSync(directory, 0o711);
    const inputs = scriptInputs.get(text) ?? [];
    const PORTS = (await ports.take(portCount, nextPortCount)).join(' ');
    const environment = {
      ...Object.fromEntries(inputs),
      CONTROL: '',
      ...own,
      PORTS,
      TMPDIR: directory,
    };
    const program = { command: 'bash', argv: [file, ...argv], environment };
    const shell = new MemberProcess({ ...program, name: 'script', marker: directory, logFile });
    await shell.start();
    const endMs = performance.now() + LIMIT_MS;
    while (shell.state !== 'down' && !signal?.aborted && performance.now() < endMs) await pause(50);
    await shell.killUnlessDown();
    const [exit] = shell.unexpectedExits;
    if (exit === undefined && signal?.aborted) return undefined;
    const outcome = outcomes[exit?.exitCode ?? -1] ?? 'inconclusive';
    return { outcome, output: fileTail(logFile, OUTPUT_BYTES) };
  } catch (error) {
    return { outcome: 'inconclusive', output: (error as Error).message };
  } finally {
    rmSync(directory, { recursive: true, force: true });
    forgetDirectory(directory);
  }
}

function withScript<T extends PropertyResult>(result: T, script: Script): T {
  return { ...result, counterexample: { ...result.counterexample, script } };
}

/** Returns a script with its runs. It is withdrawn if they show that it proves nothing. */
async function tried(
  written: Script,
  builds: Builds | undefined,
  signal: AbortSignal,
): Promise<Script> {
  const { setup, run = await runScript(written, signal) } = written;
  if (run === undefined) return written;
  const withdrawn = (whyNone: string): Script => ({ ...(setup && { setup }), run, whyNone });
  if (run.outcome !== 'reproduced')
    return withdrawn('repeating its requests did not show the defect, which may depend on timing');
  const launch = builds ? launchOf(written, builds) : 'this command has no other store';
  if (typeof launch === 'string') return { ...written, run, whyNoControl: launch };
  const other = await runScript(written, signal, launch);
  if (other === undefined) return { ...written, run, whyNoControl: 'the run ended first' };
  const control = { ...other, store: builds!.baseline ? 'baseline' : 'reference' } as const;
  if (control.outcome === 'not reproduced') return { ...written, run, control };
  // The reference lacks the flags of the test, and the set-up of a cluster file.
  if (control.outcome === 'inconclusive' && control.store === 'reference')
    return { ...written, run, whyNoControl: 'it gave no verdict on the reference' };
  return { ...withdrawn(`it did not pass on the ${control.store}`), control };
}

/** Runs scripts beside the tests. They mostly wait, so at the end they would idle the machine. */
export class EarlyScripts {
  private readonly signatures = new Set<string>();
  private readonly runs = new Map<string | undefined, ScriptRun | undefined>();

  constructor(private readonly scheduler: Scheduler) {}

  /** Queues the first script of each finding. Under a deadline, the time belongs to the tests. */
  queue(results: readonly CheckResult[]): void {
    if (this.scheduler.secondsLeft < Infinity) return;
    for (const { id, finding, counterexample } of results) {
      const script = counterexample?.script;
      if (!script?.text || !finding || this.signatures.has(finding.signature)) continue;
      this.signatures.add(finding.signature);
      this.scheduler.add({
        name: `the script of ${id}`,
        kind: 'fixed',
        seconds: USUAL_SECONDS,
        // Its duration is unknown, so it starts before the short situations.
        priority: LIMIT_MS / 1_000,
        run: async ({ signal }) => void this.runs.set(script.text, await runScript(script, signal)),
      });
    }
  }

  /** Adds the runs that reproduced their defect. Load may have spoiled the others. */
  attach(results: readonly CheckResult[]): readonly CheckResult[] {
    return results.map((result) => {
      const script = result.counterexample?.script;
      const run = this.runs.get(script?.text);
      return run?.outcome === 'reproduced' ? withScript(result, { ...script, run }) : result;
    });
  }
}

/** Returns the report with the outcomes of the scripts. Those of known findings are not run. */
export async function withScriptRuns(
  report: RunReport,
  { builds, ...options }: SchedulerOptions & { readonly builds?: Builds | undefined },
): Promise<RunReport> {
  const scheduler = new Scheduler(options);
  const results = new Map<PropertyResult, PropertyResult>();
  for (const [i, { known, properties }] of diagnose(report).entries()) {
    const candidates = properties
      .flatMap((result) => {
        const script = result.counterexample?.script;
        return known === undefined && script?.text !== undefined ? { result, script } : [];
      })
      .sort((a, b) => a.script.text!.length - b.script.text!.length);
    if (candidates.length === 0) continue;
    scheduler.add({
      name: `the script of finding ${i + 1}`,
      kind: 'fixed',
      seconds: USUAL_SECONDS,
      run: async ({ signal }) => {
        for (const { result, script } of candidates.slice(0, CANDIDATES_MAX)) {
          // A baseline that has the defect too is no control.
          const baseline = result.trial?.outcome === 'regression' ? builds?.baseline : undefined;
          const own = await tried(script, builds && { ...builds, baseline }, signal);
          results.set(result, withScript(result, own));
          if (own.text !== undefined) return;
        }
      },
    });
  }
  await scheduler.run();
  return { ...report, properties: report.properties.map((one) => results.get(one) ?? one) };
}
