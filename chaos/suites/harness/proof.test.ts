import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { pass, violation, withoutProof } from '../../stage';
import { withSnapshotProof } from '../../stage/gauges/snapshotLog';
import { stubCluster } from '../../stage/testing';
import { startUpSituation } from '../fixed/liveness/startUp';
import { situationResults } from './situationResults';

const directory = mkdtempSync(join(tmpdir(), 'crucible-proof-'));
afterAll(() => rmSync(directory, { recursive: true }));

const NO_PROOF = 'no proof that a member installed a snapshot';

it.each([
  [
    'an install in the log is a proof',
    ' I | etcdserver: applied snapshot at index 9',
    'ok',
    undefined,
  ],
  [
    'a log that would show an install must do so',
    ' I | etcdserver: published',
    'unknown',
    NO_PROOF,
  ],
  ['a store with another log passes with a remark', 'ready', 'ok', NO_PROOF],
])('%s', async (_, text, verdict, reason) => {
  const file = join(directory, 'm1.log');
  writeFileSync(file, text);
  const cluster = await stubCluster('http://127.0.0.1:1', { log: () => file }).start();
  const judgement = withSnapshotProof(pass({ requests: 1 }), cluster);
  const run = {
    judgement,
    failures: [],
    crashes: [],
    failedToStart: false,
    isInterrupted: false,
    seconds: 1,
  };
  const [result] = situationResults(startUpSituation, [run]);
  expect([result!.verdict, result!.reason]).toEqual([verdict, reason]);
});

it('a failure needs no proof of the event', () => {
  expect(withoutProof(violation('1', '2'), 'it happened', true).verdict).toBe('fail');
});
