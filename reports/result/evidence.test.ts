import type { FaultRecord, Operation } from '../../src/history';
import { requireEvidence, type CheckResult, type PropertyResult } from '..';

const SECOND = 1e9;

/** Generates operations at a fixed rate; the store stops responding after `answeredSeconds`. */
function operations(seconds: number, answeredSeconds: number, perSecond = 10) {
  return Array.from({ length: seconds * perSecond }, (_, id): Operation => {
    const call = (id / perSecond) * SECOND;
    const isAnswered = call < answeredSeconds * SECOND;
    return {
      id,
      process: id,
      f: 'read',
      key: 'a',
      input: undefined,
      output: undefined,
      call,
      return: isAnswered ? call + 1_000 : Infinity,
      outcome: isAnswered ? 'ok' : 'info',
    };
  });
}

function checkEvidence(
  property: Partial<PropertyResult>,
  clientOperations?: readonly Operation[],
  faults: readonly FaultRecord[] = [],
): PropertyResult {
  const base = { id: 'revisions', title: '', verdict: 'ok', evidence: { operations: 5 } } as const;
  const required = { evidence: { operations: 1 }, needsResponses: true };
  const history = clientOperations && { operations: clientOperations, faults };
  return requireEvidence([{ ...base, required, ...property } as CheckResult], history)[0]!;
}

test('a check is inconclusive if the store stopped responding early', () => {
  const { verdict, reason } = checkEvidence({}, operations(10, 2));
  expect(verdict).toBe('unknown');
  expect(reason).toBe(
    'only 20 of 100 operations got a response, with none for 8.0 s of 9.9 s without faults',
  );
  expect(checkEvidence({}, operations(10, 9)).verdict).toBe('ok');
});

test('a check is inconclusive if few operations got a response', () => {
  const all = operations(100, 100).map((op, i): Operation => {
    return i % 50 === 0 ? op : { ...op, outcome: 'fail', error: 'unavailable: no leader' };
  });
  const { reason } = checkEvidence({}, all);
  expect(reason).toBe('only 20 of 1,000 operations got a response');
});

test('rejections and failed comparisons count as evidence that the store responded', () => {
  const errors = [undefined, 'permissionDenied: etcdserver: permission denied'];
  const all = operations(10, 10).map((operation, i): Operation => {
    return { ...operation, outcome: 'fail', error: errors[i % 2] };
  });
  expect(checkEvidence({}, all).verdict).toBe('ok');
});

test('a check tolerates missing responses during a fault, but not outside of faults', () => {
  const all = operations(10, 10).map((operation, i): Operation => {
    return i > 5 && i < 95 ? { ...operation, outcome: 'info', return: Infinity } : operation;
  });
  const fault = { fault: 'pause all', targets: ['m1'] };
  const faults: readonly FaultRecord[] = [
    { ...fault, phase: 'inject', time: 0.5 * SECOND },
    { ...fault, phase: 'healed', time: 9.5 * SECOND },
  ];
  expect(checkEvidence({}, all, faults).verdict).toBe('ok');
  // An interrupted run may leave a fault unhealed, which is tolerated; a failed recovery is not.
  expect(checkEvidence({}, operations(10, 1), faults.slice(0, 1)).verdict).toBe('ok');
  const failed = { ...fault, phase: 'failed', time: 9.5 * SECOND, detail: 'waited' } as const;
  expect(checkEvidence({}, operations(10, 1), [faults[0]!, failed]).verdict).toBe('unknown');
  expect(checkEvidence({}, all).reason).toBe(
    'only 11 of 100 operations got a response, with none for 9.0 s of 9.9 s without faults',
  );
});

test('time without requests does not count as time in which the store was unresponsive', () => {
  const workload = operations(4, 10).map((operation, i): Operation => {
    return i > 10 && i < 20 ? { ...operation, outcome: 'info', return: Infinity } : operation;
  });
  const readBack = { ...workload[0]!, id: 40, call: 12 * SECOND, return: 12 * SECOND + 1_000 };
  expect(checkEvidence({}, [...workload, readBack]).verdict).toBe('ok');
});

test('a client pause before a burst of requests does not count as an unresponsive store', () => {
  const burst = operations(1, 1).map((operation): Operation => {
    return { ...operation, call: operation.call + 20 * SECOND, return: 21 * SECOND };
  });
  expect(checkEvidence({}, [...operations(2, 2), ...burst]).verdict).toBe('ok');
});

test('a check that does not depend on responses passes on an unresponsive store', () => {
  const check = { evidence: { counts: { members: 3 } }, required: { evidence: { members: 1 } } };
  expect(checkEvidence(check, operations(10, 1)).verdict).toBe('ok');
});

test('a failed check is not made inconclusive by a lack of evidence', () => {
  const failure = { verdict: 'fail', reason: 'stale', evidence: {} } as const;
  expect(checkEvidence(failure, operations(10, 1))).toMatchObject(failure);
});

test('an election that outlasts its fault does not count as time without faults', () => {
  // Members still name the old leader when the fault is healed, and elect a new one afterwards.
  const fault = { fault: 'mute leader', targets: ['m1'] };
  const faults: readonly FaultRecord[] = [
    { ...fault, phase: 'inject', time: 1 * SECOND },
    { ...fault, phase: 'healed', time: 6 * SECOND },
  ];
  const silentUntil = (seconds: number) =>
    operations(20, 20)
      .filter(({ call }) => call < (seconds + 1) * SECOND)
      .map((operation): Operation => {
        const isLost = operation.call > SECOND && operation.call < seconds * SECOND;
        return isLost ? { ...operation, outcome: 'info', return: Infinity } : operation;
      });
  expect(checkEvidence({}, silentUntil(9), faults).verdict).toBe('ok');
  expect(checkEvidence({}, silentUntil(15), faults).verdict).toBe('unknown');
  // A store that never responds again has not been electing a leader.
  expect(checkEvidence({}, operations(9, 1.05), faults).verdict).toBe('unknown');
});
