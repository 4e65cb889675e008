/**
 * Decides sequential consistency of one key in linear time, if each read has one possible write.
 *
 * A write, the compare-and-sets that build on it and all their reads must be adjacent in the order,
 * so they form a block. Sessions order the blocks, and the key is consistent unless that order has
 * a cycle. Reads with several possible writes are left out, so only a failure is conclusive then.
 */

import { addTo } from '../../src/base/helpers/lists';
import { DependencyGraph } from '../listAppend/graph';
import {
  INITIAL,
  NONE,
  sessionsOf,
  writesByValue,
  type Access,
  type SessionResult,
} from './accesses';

/** Stands for a write of the initial value before all accesses. */
const start: Access = {
  at: -1,
  session: NaN,
  rank: 0,
  call: -Infinity,
  ret: -Infinity,
  reads: NONE,
  writes: INITIAL,
  isCertain: true,
};

/** A plain write, followed by the compare-and-sets that each replaced the previous value. */
type Block = readonly Access[];

interface Place {
  readonly block: Block;
  /** Twice the index of a write in its block, plus 1 for the reads of that write. */
  readonly position: number;
}

/** Two accesses in the order of their session. */
type Edge = readonly [from: Access, to: Access];
type Conflict = readonly Access[];

class BlockGraph {
  isExact = true;
  /** The only write that an access can have read. */
  private readonly sources = new Map<Access, Access>();
  /** For a write without a response that did take effect: an access that proves it. */
  private readonly readers = new Map<Access, Access>();
  private readonly places = new Map<Access, Place>();
  /** The accesses that took effect. */
  private readonly required: Access[];

  constructor(private readonly accesses: readonly Access[]) {
    this.required = accesses.filter(({ isCertain }) => isCertain);
  }

  findConflict(): Conflict | undefined {
    const conflict = this.findSources() ?? this.formBlocks() ?? this.orderBlocks();
    if (conflict === undefined) return undefined;
    const proof = new Set(conflict);
    for (const access of proof) proof.add(this.readers.get(access) ?? access);
    proof.delete(start);
    return [...proof];
  }

  private findSources(): Conflict | undefined {
    const writes = writesByValue([start, ...this.accesses]);
    // The loop also visits the writes that it appends.
    for (const access of this.required) {
      if (access.reads === NONE) continue;
      const [source, another] = writes.get(access.reads) ?? [];
      if (source === undefined) return [access];
      if (another !== undefined) {
        this.isExact = false;
        continue;
      }
      this.sources.set(access, source);
      if (source.isCertain || this.readers.has(source)) continue;
      this.readers.set(source, access);
      this.required.push(source);
    }
    return undefined;
  }

  private formBlocks(): Conflict | undefined {
    const { sources, places } = this;
    const successors = new Map<Access, Access>();
    for (const [access, source] of sources) {
      if (access.writes === NONE) continue;
      if (successors.has(source)) return [successors.get(source)!, access];
      successors.set(source, access);
    }
    for (const first of [start, ...this.required]) {
      if (first.writes === NONE || sources.has(first)) continue;
      const block: Access[] = [];
      for (let write: Access | undefined = first; write; write = successors.get(write)) {
        places.set(write, { block, position: 2 * block.length });
        block.push(write);
      }
    }
    // Compare-and-sets that no block reaches have read each other's values in a circle.
    const circular = [...successors.values()].filter((write) => !places.has(write));
    if (circular.length > 0) return circular;
    for (const [access, source] of sources) {
      const { block, position } = places.get(source)!;
      if (access.writes === NONE) places.set(access, { block, position: position + 1 });
    }
    return undefined;
  }

  private orderBlocks(): Conflict | undefined {
    const blocks = new Set(Array.from(this.places.values(), ({ block }) => block));
    const nodes = new Map([...blocks].map((block, node) => [block, node]));
    const graph = new DependencyGraph<Edge>(nodes.size);
    for (const session of sessionsOf(this.accesses)) {
      let previous: Access | undefined;
      for (const access of session) {
        const to = this.places.get(access);
        if (to === undefined) continue;
        const from = previous && this.places.get(previous)!;
        if (from?.block === to.block) {
          if (from.position > to.position) return this.withLinks([previous!, access]);
        } else if (from !== undefined) {
          if (to.block[0] === start) return this.withLinks([previous!, access, start]);
          graph.add(nodes.get(from.block)!, nodes.get(to.block)!, [previous!, access]);
        }
        if (access.isCertain) previous = access;
      }
    }
    // The first cycle is short enough, because the caller shrinks it.
    const cycle = graph.shortestCycle(0);
    return cycle && this.withLinks(cycle.edges.flatMap(({ label }) => label));
  }

  /** Adds the writes that connect those of the accesses which are in the same block. */
  private withLinks(accesses: readonly Access[]): Conflict {
    const indexes = new Map<Block, number[]>();
    for (const access of accesses) {
      const { block, position } = this.places.get(access)!;
      addTo(indexes, block, position >> 1);
    }
    const links = [...indexes].flatMap(([block, list]) =>
      block.slice(Math.min(...list), Math.max(...list) + 1),
    );
    return [...accesses, ...links];
  }
}

/** Returns `unknown` if the verdict depends on which write of a repeated value was read. */
export function checkBlockOrder(accesses: readonly Access[]): SessionResult {
  const graph = new BlockGraph(accesses);
  return graph.findConflict() ?? (graph.isExact ? 'ok' : 'unknown');
}
