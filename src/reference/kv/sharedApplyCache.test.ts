import {
  SharedApplyCache,
  encodeCommand,
  NO_LEASE,
  StateMachine,
  type Applied,
  type Command,
} from '.';
import { bytesOfString } from '../bytes/byteStrings';

const put = (key: string, value: string): Command => ({
  kind: 'put',
  request: {
    key,
    value: bytesOfString(value),
    lease: NO_LEASE,
    prevKv: true,
    ignoreValue: false,
    ignoreLease: false,
  },
});
const compact = (revision: number): Command => ({
  kind: 'compact',
  request: { revision, physical: false },
});

/** Encodes commands as log entries. All state machines in a test share these buffers. */
const logOf = (...commands: Command[]): Uint8Array[] =>
  commands.map((command, i) => encodeCommand({ origin: 1, sequence: i, command }));

function apply(machine: StateMachine, log: readonly Uint8Array[]): Applied[] {
  return log.map((data, i) => {
    const { command } = machine.envelopeOf(i + 1, data);
    return machine.apply(command, i + 1)!;
  });
}

describe('state machines that share a cache of apply results', () => {
  const log = logOf(put('a', '1'), put('a', '2'), compact(9), put('b', '1'), compact(3));

  it('return the same results and hash as a state machine without the cache', () => {
    const cache = new SharedApplyCache();
    const uncached = new StateMachine();
    const expected = apply(uncached, log);
    for (const machine of [
      new StateMachine({ applyCache: cache }),
      new StateMachine({ applyCache: cache }),
    ]) {
      expect(apply(machine, log)).toEqual(expected);
      expect(machine.hash()).toBe(uncached.hash());
      expect(machine.history(3).revisions).toEqual(uncached.history(3).revisions);
      expect(apply(machine, [...log, ...logOf(put('a', '3'))]).length).toBe(6);
    }
  });

  it('reuse the result of the first state machine that applied the entry', () => {
    const cache = new SharedApplyCache();
    const [first] = apply(new StateMachine({ applyCache: cache }), log);
    expect(apply(new StateMachine({ applyCache: cache }), log)[0]).toBe(first);
  });

  it('ignore a cached result that was computed from a different state', () => {
    const cache = new SharedApplyCache();
    apply(new StateMachine({ applyCache: cache }), log);
    const diverged = new StateMachine({ applyCache: cache });
    const [, second] = log;
    diverged.skip(1);
    const { command } = diverged.envelopeOf(2, second!);
    expect(diverged.apply(command, 2)!.events).toMatchObject([{ kv: { version: 1 } }]);
  });
});
