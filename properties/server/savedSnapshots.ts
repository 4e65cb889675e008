/** The Snapshot RPC sends chunks one at a time, and closes its file even if the client cancels. */
import { EventEmitter } from 'node:events';
import { Metadata } from '@grpc/grpc-js';
import fc from 'fast-check';
import type { SnapshotResponse } from '../../src/api';
import type { SnapshotFile } from '../../src/reference/server/services';
import { maintenanceHandlers } from '../../src/reference/server/services/maintenanceService';
import { SoloBackend } from '../../src/reference/server/services/testing/soloBackend';
import { assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';
import { settlePromises } from '../checks/settle';
import { contextOf } from './unaryCalls';

const claim = {
  check: 'savedSnapshots',
  sentence: 'A snapshot is streamed completely and in order, and its file is closed afterwards.',
};
const RUNS = 5;

const inputs = fc.record({
  pieces: fc.array(fc.uint8Array({ minLength: 1, maxLength: 5 }), { maxLength: 5 }),
  /** Index of the chunk at which the client cancels. */
  leavesAt: fc.nat(8),
});

export const checkSavedSnapshots = propertyCheck(claim, inputs, run, RUNS);

function run({ pieces, leavesAt }: ValueOf<typeof inputs>): void {
  const file = new ChunkedFile(pieces);
  const backend = Object.assign(new SoloBackend(), { snapshotFile: () => Promise.resolve(file) });
  const call = new SavingCall(leavesAt);
  const { snapshot } = maintenanceHandlers(contextOf(backend, () => Infinity));
  (snapshot as unknown as (call: SavingCall) => void)(call);
  settlePromises();
  call.takeAll();
  assertSame('whether backpressure was ignored', call.isFlooded, false);
  const sent = pieces.slice(0, leavesAt + 1);
  const remaining = sent.map((_, i) =>
    pieces.slice(i + 1).reduce((sum, { length }) => sum + length, 0),
  );
  assertSame('the list of received chunks', call.blobs, sent);
  assertSame('the remainingBytes field of each chunk', call.remaining, remaining);
  assertSame('the number of times the file was closed', file.closeCount, 1);
}

class ChunkedFile implements SnapshotFile {
  closeCount = 0;
  private nextIndex = 0;

  constructor(private readonly pieces: readonly Uint8Array[]) {}

  next() {
    const piece = this.pieces[this.nextIndex++];
    if (piece === undefined) return undefined;
    const laterPieces = this.pieces.slice(this.nextIndex);
    return {
      blob: Buffer.from(piece),
      remaining: laterPieces.reduce((sum, { length }) => sum + length, 0),
    };
  }

  close(): void {
    this.closeCount++;
  }
}

class SavingCall extends EventEmitter {
  readonly metadata = new Metadata();
  readonly blobs: Uint8Array[] = [];
  readonly remaining: number[] = [];
  cancelled = false;
  /** Whether a chunk was written before the client had read the previous one. */
  isFlooded = false;
  private readonly pendingSends: (() => void)[] = [];

  constructor(private readonly leavesAt: number) {
    super();
  }

  write({ blob, remainingBytes }: SnapshotResponse, sent: () => void): void {
    this.remaining.push(Number(remainingBytes));
    this.isFlooded ||= this.pendingSends.length > 0;
    this.cancelled = this.blobs.push(Uint8Array.from(blob)) > this.leavesAt;
    if (this.cancelled) this.emit('cancelled');
    else this.pendingSends.push(sent);
  }

  /** Reads all chunks, one at a time. */
  takeAll(): void {
    while (this.pendingSends.length > 0) {
      this.pendingSends.shift()!();
      settlePromises();
    }
  }

  end(): void {
    this.emit('close');
  }
}
