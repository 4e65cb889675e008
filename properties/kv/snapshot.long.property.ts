/** A snapshot restores the state at the time it was taken, and any corruption is detected. */

import fc from 'fast-check';
import {
  CorruptData,
  MemoryStore,
  StateMachine,
  type Command,
  type SnapshotSource,
} from '../../src/reference/kv';
import { canonicalJson } from '../../models/oracle/canonicalJson';
import { commands, everything } from './commands';
import { MachineModel } from './machineModel';

const commandLists = fc.array(commands, { maxLength: 40, size: 'max' });
const sizes = fc.oneof(fc.integer({ min: 1, max: 64 }), fc.constant(100_000));

function run(list: readonly Command[], compactionRate = 1): StateMachine {
  const machine = new StateMachine({ compactionChangesPerCommand: compactionRate });
  list.forEach((command, i) => machine.apply(command, i + 1));
  return machine;
}

function bytesOf(source: SnapshotSource, chunkBytes = 1000): Uint8Array {
  const parts = [...source.chunks(chunkBytes)];
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

function restore(bytes: Uint8Array): StateMachine {
  const machine = new StateMachine();
  const restorer = machine.restorer();
  restorer.write(bytes);
  restorer.finish();
  return machine;
}

describe('a snapshot of the state machine', () => {
  test('restores the state at the time it was taken, despite concurrent writes', () => {
    fc.assert(
      fc.property(commandLists, commandLists, sizes, (before, meanwhile, chunkBytes) => {
        const machine = run(before);
        const hash = machine.hash();
        const source = machine.snapshot();
        const target = run([{ kind: 'leaseGrant', id: 9n, ttlSeconds: 1 }]);
        const restorer = target.restorer();
        let index = before.length;
        const remaining = [...meanwhile];
        let wasFull = true;
        for (const chunk of source.chunks(chunkBytes)) {
          // Every chunk except the last has exactly the requested size.
          expect(wasFull).toBe(true);
          expect(chunk.length).toBeGreaterThan(0);
          expect(chunk.length).toBeLessThanOrEqual(chunkBytes);
          wasFull = chunk.length === chunkBytes;
          restorer.write(chunk);
          const command = remaining.shift();
          if (command !== undefined) machine.apply(command, ++index);
        }
        source.release();
        restorer.finish();
        expect(target.hash()).toBe(hash);
        expect(target.appliedIndex).toBe(before.length);
        expect(source.index).toBe(before.length);
        // After the restore, later commands must give the same state as replaying all commands.
        meanwhile.forEach((command, i) => target.apply(command, before.length + i + 1));
        const all = run([...before, ...meanwhile], 1000);
        while (all.compactStep());
        while (target.compactStep());
        expect(target.hash()).toBe(all.hash());
        const from = Math.max(0, all.compactedRevision);
        expect(canonicalJson(target.history(from))).toBe(canonicalJson(all.history(from)));
        expect(canonicalJson(target.leases())).toBe(canonicalJson(all.leases()));
        expect(target.bytes).toBe(all.bytes);
      }),
      { numRuns: 80 },
    );
  });

  test('has the same bytes on every member, regardless of compaction progress', () => {
    fc.assert(
      fc.property(commandLists, sizes, (list, chunkBytes) => {
        const [slow, fast] = [run(list, 0), run(list, 1000)];
        while (fast.compactStep());
        expect(bytesOf(fast.snapshot(), chunkBytes)).toEqual(bytesOf(slow.snapshot(), 77));
      }),
      { numRuns: 100 },
    );
  });

  test('has the same bytes as a snapshot of the state that was restored from it', () => {
    fc.assert(
      fc.property(commandLists, (list) => {
        const bytes = bytesOf(run(list).snapshot());
        expect(bytesOf(restore(bytes).snapshot())).toEqual(bytes);
      }),
      { numRuns: 100 },
    );
  });

  test('is rejected if any byte is corrupted, and leaves the old state intact', () => {
    fc.assert(
      fc.property(
        commandLists,
        fc.nat(),
        fc.integer({ min: 1, max: 255 }),
        sizes,
        (list, at, xorMask, chunkBytes) => {
          const bytes = bytesOf(run(list).snapshot());
          bytes[at % bytes.length]! ^= xorMask;
          const target = run([{ kind: 'leaseGrant', id: 9n, ttlSeconds: 1 }]);
          const hash = target.hash();
          const store = new MemoryStore();
          const restorer = target.restorer(store);
          expect(() => {
            for (let from = 0; from < bytes.length; from += chunkBytes) {
              restorer.write(bytes.subarray(from, from + chunkBytes));
            }
            restorer.finish();
          }).toThrow(CorruptData);
          expect(target.hash()).toBe(hash);
          expect(store.size).toBe(0);
        },
      ),
      { numRuns: 150 },
    );
  });

  test('is rejected if it is truncated or has trailing bytes', () => {
    fc.assert(
      fc.property(commandLists, fc.nat(), (list, at) => {
        const bytes = bytesOf(run(list).snapshot());
        expect(() => restore(bytes.subarray(0, at % bytes.length))).toThrow('is truncated');
        expect(() => restore(Uint8Array.from([...bytes, at & 0xff]))).toThrow('after the end');
      }),
      { numRuns: 200 },
    );
  });

  test('is rejected if it consists of random bytes', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), (noise) => {
        expect(() => restore(noise)).toThrow(CorruptData);
      }),
      { numRuns: 150 },
    );
  });

  test('restores a state whose ranges match the model at every revision', () => {
    fc.assert(
      fc.property(commandLists, (list) => {
        const model = new MachineModel();
        for (const command of list) model.apply(command);
        const machine = restore(bytesOf(run(list, 0).snapshot()));
        for (let revision = Math.max(1, model.compacted); revision <= model.revision; revision++) {
          const request = { ...everything, revision };
          expect(canonicalJson(machine.range(request))).toBe(canonicalJson(model.range(request)));
        }
      }),
      { numRuns: 100 },
    );
  });
});
