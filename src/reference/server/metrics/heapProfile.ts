/**
 * The live heap of a member, for `--enable-pprof`. It has the text format of Go's heap profile, so
 * that one leak check reads both etcd and this store.
 */
import { readFileSync } from 'node:fs';
import type { HeapProfiler, Runtime } from 'node:inspector';
import { Session } from 'node:inspector/promises';
import { fileURLToPath } from 'node:url';
import * as v8 from 'node:v8';

/** V8 records the stack of one allocation in this many bytes. */
const SAMPLING_BYTES = 16_384;
const FRAMES_MAX = 12;
/** The bundler puts such a comment above the code of each source file. */
const SOURCE_COMMENT = /^\/\/ (src\/\S+\.ts|\S*node_modules\/\S+)$/;
/** The entries of maps and sets count too, since strings and numbers are not objects to V8. */
const COUNT_FUNCTION = `function () {
  const { isMap, isSet } = process.getBuiltinModule('node:util').types;
  return this.reduce((sum, one) => sum + 1 + (isMap(one) || isSet(one) ? one.size : 0), 0);
}`;

export class HeapProfile {
  private readonly session = new Session();
  private readonly bundleLines = readFileSync(__filename, 'utf8').split('\n');

  /** `tidy` finishes the work that only waits to free memory. */
  constructor(private readonly tidy: () => Promise<unknown>) {
    // Otherwise V8 would free the code of idle functions, which could hide a leak of that size.
    v8.setFlagsFromString('--no-flush-bytecode');
    this.session.connect();
    void this.session.post('HeapProfiler.startSampling', { samplingInterval: SAMPLING_BYTES });
  }

  async text(): Promise<string> {
    await this.tidy();
    const objects = await this.countObjects();
    const code = v8.getHeapCodeStatistics();
    const { used_heap_size: heapBytes, external_memory: bufferBytes } = v8.getHeapStatistics();
    const heldBytes = v8.getHeapStatistics().total_physical_size + bufferBytes;
    const codeBytes = code.code_and_metadata_size + code.bytecode_and_metadata_size;
    const { profile } = await this.session.post('HeapProfiler.getSamplingProfile');
    return [
      // V8 has already scaled its samples, which a period of 2 says in this format.
      'heap profile: 0: 0 [0: 0] @ heap/2',
      ...profile.head.children.flatMap((node) => this.recordsOf(node, [])),
      `# HeapAlloc = ${heapBytes - codeBytes + bufferBytes}`,
      `# Sys = ${heldBytes}`,
      `# HeapObjects = ${objects}\n`,
    ].join('\n');
  }

  /** This collects all garbage first. */
  private async countObjects(): Promise<number> {
    const { session } = this;
    const group = { objectGroup: 'heap profile' };
    const base = await session.post('Runtime.evaluate', {
      ...group,
      expression: 'Object.prototype',
    });
    const query = { ...group, prototypeObjectId: base.result.objectId! };
    const { objects } = await session.post('Runtime.queryObjects', query);
    const call = { objectId: objects.objectId!, functionDeclaration: COUNT_FUNCTION };
    const counted: unknown = await session.post('Runtime.callFunctionOn', call);
    await session.post('Runtime.releaseObjectGroup', group);
    return (counted as Runtime.CallFunctionOnReturnType).result.value as number;
  }

  private recordsOf(
    { callFrame, selfSize, children }: HeapProfiler.SamplingHeapProfileNode,
    callers: readonly string[],
  ): readonly string[] {
    const frame = `#\t0x0\t${callFrame.functionName || '(anonymous)'}\t${this.fileOf(callFrame)}`;
    const stack = callFrame.url ? [frame, ...callers].slice(0, FRAMES_MAX) : callers;
    const own = selfSize > 0 ? [`1: ${selfSize} [0: 0] @ 0x0`, ...stack, ''] : [];
    return [...own, ...children.flatMap((child) => this.recordsOf(child, stack))];
  }

  private fileOf({ url, lineNumber }: Runtime.CallFrame): string {
    const path = url.startsWith('file:') ? fileURLToPath(url) : url;
    for (let line = lineNumber; path === __filename && line >= 0; line -= 1) {
      const source = SOURCE_COMMENT.exec(this.bundleLines[line]!)?.[1];
      if (source !== undefined) return source;
    }
    return `${path}:${lineNumber + 1}`;
  }
}
