/** Compares the records of builds whose facts a test has made up. */
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { changeSections } from '../../../../reports/result/changeText';
import type { Build } from '../../../run/build';
import { crashFinding } from '../../../stage/checks/crash';
import { compareRecords, type RecordOptions } from '../compareRecords';
import type { Fact, Part, Recording } from '../facts';
import { Recorder } from '../recorder';
import { mergedRuns } from '../stored/mergedRuns';
import { parseRecord } from '../stored/read';
import { recordText } from '../stored/write';
import { resultsOfRecords } from '../results';
import type { Seen } from '../../sampleCalls/seen';

/** Returns the facts of the run with this number. */
export type Behaviour = (run: number, recording: Recording, part: string) => readonly Fact[];

const machine = {
  cores: 8,
  cpuTimes: () => ({ idleMs: 0, totalMs: 0, ownMs: 0 }),
  freeBytes: () => Infinity,
};
const place = {
  profile: 'etcd',
  directory: join(tmpdir(), 'crucible-no-record'),
  signal: new AbortController().signal,
} as const;
export const store = { name: 'etcd', how: '', memberCount: 1 };
export const served = { outcome: 'served' };
export const denied = { outcome: 'denied', code: 'permissionDenied', error: 'permission denied' };
export const rejected = { outcome: 'rejected', code: 'internal', error: 'out of sync' };

export const call = (subject: string, seen: Seen, more: Partial<Fact> = {}): Fact => ({
  kind: 'call',
  subject,
  seen,
  ...more,
});
export const row = (seen: Seen, errors: string[] = []): Fact =>
  call('put and get', seen, {
    kind: 'row',
    row: { title: 'put and get', errors },
  });
export const always =
  (...facts: Fact[]): Behaviour =>
  () =>
    facts;

function recorderOf(behaviour: Behaviour, cacheFile?: string): Recorder {
  let run = 0;
  const record: Build['record'] = ({ name }, recording) => {
    for (const fact of behaviour(run++, recording, name)) recording.add(fact);
    return Promise.resolve();
  };
  return new Recorder({ record, cacheFile: () => cacheFile } as unknown as Build, place);
}

export async function storedText(behaviour: Behaviour): Promise<string> {
  const [recorder, part] = [recorderOf(behaviour), { name: 'a' } as Part];
  return recordText(
    new Map([['a', mergedRuns([await recorder.record(part), await recorder.record(part)])]]),
  );
}

interface Options extends Pick<RecordOptions, 'hasTime' | 'stores' | 'onChange'> {
  readonly names?: readonly string[];
  readonly parts?: readonly object[];
  readonly failsOnChange?: boolean;
  /** That of the baseline, and that of the target. */
  readonly cacheFiles?: readonly string[];
}

export async function compare(
  old: Behaviour | string,
  now: Behaviour,
  { names = ['a'], failsOnChange = false, cacheFiles = [], parts, ...options }: Options = {},
) {
  const compared = await compareRecords({
    parts: (parts ?? names.map((name) => ({ name }))) as Part[],
    baseline: typeof old === 'string' ? parseRecord(old) : recorderOf(old, cacheFiles[0]),
    target: recorderOf(now, cacheFiles[1]),
    machine,
    ...options,
    onProgress: () => undefined,
  });
  const results = resultsOfRecords(compared, { profile: 'etcd', failsOnChange });
  const sections = changeSections({ baseline: { ...results, target: store } });
  const lines = sections
    .filter(({ kind }) => kind !== 'skipped')
    .flatMap(({ title, items }) =>
      items.map(({ text }) => `${title}: ${text.replace(/ \((failed|seen) .*/, '')}`),
    );
  const examples = sections.flatMap(({ items }) => items.map(({ example = [] }) => example));
  return { ...results, lines, examples };
}

export const crashing =
  (caller = 'main.serve', formerSignatures: readonly string[] = []): Behaviour =>
  (_, recording) => {
    const crash = {
      process: 'm1',
      exit: 'exit code 2',
      isPanic: true,
      reason: 'nil',
      function: 'kv.sort',
      caller,
      formerSignatures,
    };
    const request = call('Range', { outcome: 'crash' }, { form: 'sort_order=99' });
    recording.incidents.push({
      finding: crashFinding(crash, ''),
      lines: ['sort_order=99'],
      subject: 'Range',
      request,
    });
    return [call('Put', served), request];
  };
export const surviving = always(
  call('Put', served),
  call('Range', rejected, { form: 'sort_order=99' }),
);
