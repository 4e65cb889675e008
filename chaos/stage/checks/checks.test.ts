/** Tests that each check of a chaos run accepts correct results and rejects wrong ones. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { judge as judgeHistory, type JudgeOptions } from '../../../models';
import type { Operation } from '../../../src/history';
import type { FinalPhaseResult, MemberFinalState } from './readBack/finalPhase';
import { initialJudgeOptions } from './judgeOptions';
import { registerWorkload } from '../workloads';
import { checkExercised } from './exercised';
import { modelCheckResult } from './linearizable';
import { checkAlive, checkAvailable, checkHealed } from './recovery';
import { checkRules } from './testing';
import { checkMembersAgree, checkReplay } from './agreement';

let nextId = 0;

function operation(fields: Partial<Operation> & Pick<Operation, 'f'>): Operation {
  const id = nextId++;
  const call = fields.call ?? id * 10;
  return {
    id,
    process: 0,
    key: 'k0',
    input: undefined,
    output: undefined,
    member: 'm1',
    call,
    return: call + 5,
    outcome: 'ok',
    callIndex: 2 * id,
    returnIndex: 2 * id + 1,
    ...fields,
  };
}

beforeEach(() => {
  nextId = 0;
});

/** Returns the result of one rule for a run of the register workload. */
function byRule(rule: string, operations: readonly Operation[], facts: Partial<JudgeOptions> = {}) {
  const judge = { ...initialJudgeOptions(registerWorkload(), 0), ...facts };
  const results = checkRules({ meta: { judge }, operations, faults: [] }, 'h');
  return results.find(({ id }) => id === rule)!;
}

describe('the monotonic revision check', () => {
  const checkRevisions = (operations: readonly Operation[]) => byRule('revisions', operations);

  it('passes when no response has a lower revision than an earlier response', () => {
    const operations = [operation({ f: 'put', rev: 5 }), operation({ f: 'get', rev: 5 })];
    expect(checkRevisions(operations)).toMatchObject({ verdict: 'ok' });
  });

  it('fails when the same member later responds with a lower revision', () => {
    const operations = [operation({ f: 'put', rev: 5 }), operation({ f: 'get', rev: 4 })];
    const result = checkRevisions(operations);
    expect(result.verdict).toBe('fail');
    expect(result.reason).toBe('m1 responded with revision 4 after revision 5');
    expect(result.counterexample?.operationIds).toEqual([0, 1]);
  });

  it('prints the call and return time of each operation in its counterexample', () => {
    const lateFields = { call: 2e9, return: 2.5e9, output: 1 };
    const operations = [
      operation({ f: 'write', input: 1, rev: 5 }),
      operation({ f: 'read', rev: 4, ...lateFields }),
    ];
    expect(checkRevisions(operations).counterexample!.lines.at(-1)).toBe(
      '2.000000 .. 2.500000 s  m1  process 0: read k0 -> 1 at revision 4',
    );
  });

  it('ignores a lower revision from a concurrent operation or from another member', () => {
    const overlapping = [
      operation({ f: 'put', rev: 5, call: 0, return: 20 }),
      operation({ f: 'get', rev: 4, call: 10, return: 30 }),
    ];
    expect(checkRevisions(overlapping).verdict).toBe('ok');
    const apart = [operation({ f: 'put', rev: 5 }), operation({ f: 'get', rev: 4, member: 'm2' })];
    expect(checkRevisions(apart).verdict).toBe('ok');
  });

  it('is inconclusive when responses have no revisions', () => {
    expect(checkRevisions([operation({ f: 'put' })]).verdict).toBe('unknown');
  });
});

describe('the durability check', () => {
  const keys = ['k0', 'k1'];
  const resultOf = (operations: readonly Operation[], finalReads: readonly Operation[]) => {
    const reads = finalReads.map((read) => ({ ...read, process: 9 }));
    return byRule('durable', [...operations, ...reads], { keys, firstFinalProcess: 9 });
  };
  const lost = (...run: Parameters<typeof resultOf>) => resultOf(...run).counterexample?.title;

  it('passes when the final read returns the last write or a later one', () => {
    const write = operation({ f: 'write', input: 1, rev: 5 });
    expect(lost([write], [operation({ f: 'read', output: 1, rev: 9, mod: 5 })])).toBeUndefined();
    expect(lost([write], [operation({ f: 'read', output: 2, rev: 9, mod: 7 })])).toBeUndefined();
  });

  it('fails when the final read returns an older write', () => {
    const writes = [
      operation({ f: 'write', input: 1, rev: 5 }),
      operation({ f: 'write', input: 2, rev: 6 }),
    ];
    const read = operation({ f: 'read', output: 1, rev: 9, mod: 5 });
    expect(lost(writes, [read])).toContain('returned k0 = "1" from revision 5');
  });

  it('fails when the final read returns another value at the same revision', () => {
    const write = operation({ f: 'write', input: 1, rev: 5 });
    const read = operation({ f: 'read', output: 2, rev: 5, mod: 5 });
    expect(lost([write], [read])).toContain('a different value');
  });

  it('fails when the store has rolled back to an earlier revision', () => {
    const write = operation({ f: 'write', input: 1, rev: 5 });
    const read = operation({ f: 'read', output: null, rev: 4, mod: 0 });
    expect(lost([write], [read])).toContain('returned no k0');
  });

  it('fails when a key that was never deleted is missing', () => {
    const put = operation({ f: 'put', input: 'a', rev: 5 });
    const read = operation({ f: 'get', output: null, rev: 9, mod: 0 });
    expect(lost([put], [read])).toContain('returned no k0');
  });

  it('allows a missing key if a delete could have removed it', () => {
    const put = operation({ f: 'put', input: { value: 'a' }, rev: 5 });
    const read = operation({
      f: 'range',
      key: 'k',
      input: { end: 'l' },
      output: { kvs: [], count: 0 },
      rev: 9,
    });
    const deletions = [
      operation({ f: 'delete', input: {}, output: { deleted: 1 }, rev: 6 }),
      operation({ f: 'delete', input: {}, outcome: 'info', return: Infinity }),
      operation({ f: 'delete', key: 'k', input: { end: 'l' }, outcome: 'info', return: Infinity }),
    ];
    for (const deletion of deletions) expect(lost([put, deletion], [read])).toBeUndefined();
    const otherKeyDelete = operation({ f: 'delete', key: 'k1', input: {}, outcome: 'info' });
    expect(lost([put, otherKeyDelete], [read])).toContain('returned no k0');
  });

  it('checks the writes and deletes inside transactions', () => {
    const txn = operation({
      f: 'txn',
      key: undefined,
      input: {
        compare: [],
        success: [
          { f: 'put', key: 'k0', value: { value: 'a' } },
          { f: 'delete', key: 'k1', value: {} },
        ],
        failure: [],
      },
      output: { succeeded: true, results: [{}, { deleted: 1 }] },
      rev: 7,
    });
    const kv = { key: 'k1', value: 'b', mod: 3, create: 3, version: 1 };
    const read = operation({
      f: 'range',
      key: 'k',
      input: { end: 'l' },
      output: { kvs: [kv], count: 1 },
      rev: 9,
    });
    expect(lost([txn], [read])).toContain('had written k0 at revision 7');
    const writtenKv = { ...kv, key: 'k0', value: 'a', mod: 7 };
    const readOfBoth = operation({
      f: 'range',
      key: 'k',
      input: { end: 'l' },
      output: { kvs: [writtenKv, kv], count: 2 },
      rev: 9,
    });
    expect(lost([txn], [readOfBoth])).toContain('k1 was changed at revision 7');
  });

  it('is inconclusive without final reads', () => {
    const operations = [operation({ f: 'write', input: 1, rev: 5 })];
    expect(resultOf(operations, []).verdict).toBe('unknown');
  });
});

describe('the linearizability check', () => {
  let directory: string;

  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'crucible-checks-'));
  });

  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  const check = (operations: readonly Operation[], revisionGaps?: string) => {
    const meta = { judge: { ...initialJudgeOptions(registerWorkload(), 0), revisionGaps } };
    const history = { meta, operations, faults: [] };
    const { property: promise } = registerWorkload();
    const context = {
      history,
      promise,
      name: 'h',
      racing: 0,
      replay: 'crucible check h',
      directory,
    };
    return judgeHistory(history).models.map((result) => modelCheckResult(result, context));
  };
  const write = () => operation({ f: 'write', input: 1, output: 1, rev: 2, mod: 2 });

  it('passes a linearizable history', () => {
    const results = check([write(), operation({ f: 'read', output: 1, rev: 2, mod: 2 })]);
    expect(results).toMatchObject([
      { id: 'linearizable', verdict: 'ok' },
      { id: 'linearizable-revisions', verdict: 'ok' },
    ]);
  });

  it('fails a non-linearizable history and links the counterexample to the timeline', () => {
    const [result] = check([write(), operation({ f: 'read', output: null, rev: 1, mod: 0 })]);
    expect(result?.verdict).toBe('fail');
    const replay = 'crucible check h --model register';
    expect(result?.counterexample).toMatchObject({ history: 'h', replay });
    expect(result?.counterexample?.operationIds).toContain(1);
    expect(result?.counterexample?.lines.join('\n')).toContain('read(k0)');
  });

  it('reports a minimal set of conflicting operations for each key', () => {
    const k1Writes = Array.from({ length: 30 }, (_, i) =>
      operation({ f: 'write', key: 'k1', input: i, output: i, rev: 2 + i, mod: 2 + i }),
    );
    const revisions = { rev: 40, mod: 2 };
    const results = check([
      ...k1Writes,
      operation({ f: 'read', key: 'k1', output: 3, ...revisions }),
      operation({ f: 'write', input: 1, output: 1, rev: 33, mod: 33 }),
      operation({ f: 'read', output: null, ...revisions, mod: 0 }),
    ]);
    const { contradictions = [], page, lines, title } = results[0]!.counterexample!;
    expect(contradictions.map(({ key }) => key).sort()).toEqual(['k0', 'k1']);
    for (const { operations, isMinimal, message } of contradictions) {
      expect(isMinimal).toBe(true);
      expect(operations.filter(({ role }) => role !== 'context').length).toBeLessThanOrEqual(3);
      expect(operations.filter(({ role }) => role === 'culprit')).toHaveLength(1);
      expect(message).toContain('cannot be linearized together with write(k');
    }
    expect(lines.join('\n')).toContain('none can be omitted');
    expect(lines).not.toContain(title);
    const text = readFileSync(join(directory, page!), 'utf8');
    for (const { message } of contradictions) expect(text).toContain(message.split(' ')[0]);
    expect(text).toContain('Key k1 is not linearizable');
  });

  it('writes no counterexample page for a history that passes', () => {
    rmSync(join(directory, 'linearizable.html'), { force: true });
    check([write(), operation({ f: 'read', output: 1, rev: 2, mod: 2 })]);
    expect(readdirSync(directory)).not.toContain('linearizable.html');
  });

  it('passes the value check but fails the revision check if only a revision is wrong', () => {
    const results = check([write(), operation({ f: 'read', output: 1, rev: 7, mod: 2 })]);
    expect(results.map(({ verdict }) => verdict)).toEqual(['ok', 'fail']);
  });

  it('skips the revision check when other clients may have written', () => {
    const results = check([write()], 'others wrote');
    expect(results.map(({ verdict }) => verdict)).toEqual(['ok', 'skipped']);
  });

  it('is inconclusive when no operation succeeded', () => {
    const results = check([operation({ f: 'read', outcome: 'fail', error: 'no' })]);
    expect(results.map(({ verdict }) => verdict)).toEqual(['unknown', 'unknown']);
  });
});

describe('the checks of the members after a run', () => {
  const changes = [{ rev: 2, key: 'k0', value: 'a' }];
  const finalState = (member: string, fields: Partial<MemberFinalState> = {}): MemberFinalState => {
    const fingerprint = 'hash 1';
    return { member, answeredMs: 3, hasReadAll: true, fingerprint, replay: { changes }, ...fields };
  };
  const result = (...states: readonly MemberFinalState[]): FinalPhaseResult => {
    return { finalStates: states, revision: 9, comparedBy: 'HashKV', isAborted: false };
  };

  it('the "agree" check passes only if all members hold the same data', () => {
    expect(checkMembersAgree(result(finalState('m1'), finalState('m2'))).verdict).toBe('ok');
    const differingState = finalState('m2', { fingerprint: 'hash 2' });
    expect(checkMembersAgree(result(finalState('m1'), differingState))).toMatchObject({
      verdict: 'fail',
      counterexample: { lines: ['m1: hash 1', 'm2: hash 2'] },
    });
    const lagging = { ...finalState('m2'), fingerprint: undefined, stuckAt: 7 };
    expect(checkMembersAgree(result(finalState('m1'), lagging))).toMatchObject({
      verdict: 'fail',
      reason: 'm2 stays at revision 7, others are at 9',
    });
    const silent = finalState('m2', { fingerprint: undefined, reason: 'no answer' });
    expect(checkMembersAgree(result(finalState('m1'), silent)).verdict).toBe('unknown');
  });

  it('the "available" check passes only if every member serves reads', () => {
    expect(checkAvailable(result(finalState('m1')), 1_000).verdict).toBe('ok');
    const downState = finalState('m2', {
      answeredMs: undefined,
      hasReadAll: false,
      reason: 'silent',
    });
    expect(checkAvailable(result(finalState('m1'), downState), 1_000)).toMatchObject({
      verdict: 'fail',
      reason: 'm2: silent',
    });
    const abortedResult = { ...result(finalState('m1'), downState), isAborted: true };
    expect(checkAvailable(abortedResult, 1_000)).toMatchObject({
      verdict: 'unknown',
      reason: 'the run was stopped before this could be checked; m2: silent',
    });
  });

  it('the "replay" check passes only if all members deliver the same watch events', () => {
    expect(checkReplay(result(finalState('m1'), finalState('m2'))).verdict).toBe('ok');
    const differingState = finalState('m2', { replay: { changes: [] } });
    expect(checkReplay(result(finalState('m1'), differingState)).verdict).toBe('fail');
    const duplicatedState = finalState('m2', { replay: { changes, problem: 'came twice' } });
    expect(checkReplay(result(finalState('m1'), duplicatedState))).toMatchObject({
      reason: 'm2: came twice',
    });
    const compactedState = finalState('m1', { replay: { reason: 'compacted' } });
    expect(checkReplay(result(compactedState)).verdict).toBe('skipped');
    expect(checkReplay(result(finalState('m2'), compactedState)).verdict).toBe('unknown');
  });

  it('the "recovers" check passes only if the cluster recovered from every fault', () => {
    const counts = new Map([['kill leader', 2]]);
    const seen = { unsupportedFaults: new Map<string, string>(), isRecoveryUnverified: false };
    expect(checkHealed({ counts, notHealed: [], ...seen }, 1_000).verdict).toBe('ok');
    const notHealed = [{ fault: 'kill leader', members: ['m1'], reason: 'waited 1000 ms' }];
    expect(checkHealed({ counts, notHealed, ...seen }, 1_000).verdict).toBe('fail');
    expect(checkHealed({ counts: new Map(), notHealed: [], ...seen }, 1_000)).toMatchObject({
      verdict: 'skipped',
    });
    const at = (seconds: number, outcome: 'ok' | 'info') =>
      operation({ f: 'read', call: seconds * 1e9, return: (seconds + 0.1) * 1e9, outcome });
    const injected = { time: 5e9, fault: 'kill leader', phase: 'inject', targets: ['m1'] } as const;
    const silent = [at(1, 'ok'), ...[2, 2.5, 3, 3.5, 4].map((seconds) => at(seconds, 'info'))];
    const reasonOf = (operations: readonly Operation[]) =>
      checkHealed({ counts, notHealed, ...seen }, 1_000, { operations, faults: [injected] }).reason;
    expect(reasonOf(silent)).toMatch(
      /; the store had not responded since 1.1 s, so this fault is not the cause$/,
    );
    expect(reasonOf([...silent, at(4.5, 'ok')])).toBe('after kill leader of m1: waited 1000 ms');
    const unverified = { counts, notHealed: [], ...seen, isRecoveryUnverified: true };
    expect(checkHealed(unverified, 1_000).verdict).toBe('unknown');
  });

  it('the "alive" check passes only if no member exited unexpectedly', () => {
    expect(checkAlive([], 3, 1)[0]!.verdict).toBe('ok');
    expect(checkAlive([], 3, 1, { ownsMembers: false })[0]!.verdict).toBe('skipped');
    const exit = { member: 'm1', exitCode: 2, signal: null, logTail: 'a\npanic: b\n' };
    expect(checkAlive([exit], 3, 1)[0]!).toMatchObject({
      verdict: 'fail',
      reason: 'm1 crashed (exit code 2): panic: b',
      counterexample: { lines: ['a', 'panic: b'] },
    });
    // Without a panic, the reason is in the last log line, so that line must be printed.
    const longLog = Array.from({ length: 60 }, (_, i) => `line ${i}`).join('\n');
    const { reason, counterexample } = checkAlive([{ ...exit, logTail: longLog }], 3, 1)[0]!;
    expect(reason).toBe('m1 crashed (exit code 2): line 59');
    expect(counterexample!.lines.at(-1)).toBe('line 59');
    expect(counterexample!.lines.length).toBeLessThan(20);
  });
});

describe('the check that a run exercised the store', () => {
  const successes = [operation({ f: 'read' }), operation({ f: 'write' })];

  it('passes if every operation type succeeded and some operations overlapped a fault', () => {
    expect(checkExercised({ operations: successes, faults: 1, racing: 1 }).verdict).toBe('ok');
    expect(checkExercised({ operations: successes, faults: 0, racing: 0 }).verdict).toBe('ok');
  });

  it('is inconclusive if the store rejects one form of a type, and every form is needed', () => {
    const rejected = operation({ f: 'write', outcome: 'fail', error: 'invalidArgument: no' });
    const run = { operations: [...successes, rejected], faults: 1, racing: 1 };
    expect(checkExercised(run).verdict).toBe('ok');
    expect(checkExercised({ ...run, needsEveryForm: true })).toMatchObject({
      verdict: 'unknown',
      reason: 'the store rejected a write of the workload (invalidArgument: no)',
    });
  });

  it('is inconclusive if one operation type never succeeded or none ran during a fault', () => {
    const withFailedCas = [...successes, operation({ f: 'cas', outcome: 'fail' })];
    expect(checkExercised({ operations: withFailedCas, faults: 1, racing: 1 })).toMatchObject({
      verdict: 'unknown',
      reason: 'no cas succeeded',
    });
    expect(checkExercised({ operations: successes, faults: 1, racing: 0 }).verdict).toBe('unknown');
    expect(checkExercised({ operations: [], faults: 0, racing: 0 }).verdict).toBe('unknown');
    const withoutFaults = { operations: successes, faults: 0, racing: 0, faultsPossible: true };
    expect(checkExercised(withoutFaults)).toMatchObject({ reason: 'no fault was injected' });
  });
});
