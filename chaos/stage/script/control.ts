/** Chooses the store on which a script must pass, before its failure counts as a reproduction. */
import { dirname, join, resolve } from 'node:path';

import type { Script } from '../../../reports/result/runReport';
import { shellWord } from '../../../src/base/helpers/shell';
import { packageDirectory } from '../../../src/base/runtime/packageDirectory';
import { readClientTls } from '../../cluster/targets/clusterFile/clientTls';
import { readClusterFile } from '../../cluster/targets/clusterFile/clusterFile';
import { quotedAfter } from '../../cluster/targets/clusterFile/shellQuoting';
import { scriptTextOf } from '../../cluster/targets/clusterFile/template';
import { findBinary } from '../../cluster/targets/processes/etcdProcess';
import type { TargetChoice } from '../../cluster/targets/makeTarget';
import type { Environment } from '../../cluster/targets/processes/programEnvironment';
import { certificateVariables, commandVariable, fileVariable } from './programs';

export interface Builds {
  readonly target: TargetChoice;
  readonly baseline?: TargetChoice | undefined;
}

/** What makes a script start another store. */
export interface Launch {
  readonly argv?: readonly string[];
  readonly environment?: Environment;
}

/** Returns the variables through which a script gets the texts of a cluster file. */
function variablesOf(file: string): Environment {
  const document = readClusterFile(file);
  if ('urls' in document) return {};
  const here = dirname(resolve(file));
  const command = scriptTextOf(document.command);
  const quotedHere = (_: string, at: number): string => quotedAfter(command.slice(0, at), here);
  const files = Object.entries(document.files).map(
    ([name, text]) => [fileVariable(name), text] as const,
  );
  const texts = [...Object.entries(document.environment), ...files].map(
    ([name, text]) => [name, text.replaceAll('{here}', () => here)] as const,
  );
  return {
    ...Object.fromEntries(texts),
    ...certificateVariables(readClientTls(file, document)),
    [commandVariable('command')]: command.replaceAll('{here}', quotedHere),
  };
}

function usesTls({ file, clientTls }: TargetChoice & { readonly kind: 'cluster' }): boolean {
  return (clientTls ?? readClientTls(file, readClusterFile(file))) !== undefined;
}

/** Returns how a script for the target runs on the control, or else why it cannot. */
export function launchOf(script: Script, { target, baseline }: Builds): Launch | string {
  if (baseline === undefined || baseline.kind === 'reference') {
    if (target.kind === 'reference') return 'the target is the reference itself';
    if (script.client === 'curl') return 'the reference has no HTTP gateway';
    const main = join(packageDirectory(), 'dist/src/cli/main.js');
    return { environment: { CONTROL: [process.execPath, main, 'serve'].map(shellWord).join(' ') } };
  }
  if (baseline.kind === 'etcd') {
    const { flags = [] } = baseline;
    const binary = findBinary(baseline.binary || 'etcd');
    if (target.kind !== 'etcd') return { environment: { CONTROL: shellWord(binary) } };
    const hasSameFlags = String(target.flags ?? []) === String(flags);
    return hasSameFlags ? { argv: [binary] } : 'the baseline has other flags';
  }
  const takesCommand = script.variables?.includes(commandVariable('command'));
  if (baseline.kind !== 'cluster' || target.kind !== 'cluster' || !takesCommand)
    return 'it cannot start the baseline';
  if (usesTls(baseline) !== usesTls(target)) return 'only one of the two builds uses TLS';
  const cleared = Object.keys(variablesOf(target.file)).map((name) => [name, ''] as const);
  return {
    environment: {
      ...Object.fromEntries(cleared),
      ...variablesOf(baseline.file),
      ...baseline.environment,
      ...certificateVariables(baseline.clientTls),
    },
  };
}
