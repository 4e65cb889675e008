/**
 * A dependency graph of transactions, and the search for its shortest cycle.
 *
 * A junction is a node that stands for an edge from each of its predecessors to each of its
 * successors. It keeps the graph linear in size, and does not count towards a cycle's length.
 */

export interface Edge<Label> {
  readonly from: number;
  readonly to: number;
  readonly label: Label;
}

export interface Cycle<Label> {
  readonly edges: readonly Edge<Label>[];
  /** False if the work limit ended the search for a shorter cycle. */
  readonly isShortest: boolean;
}

/** The edges that the search may visit once it has a cycle: about a second, plus linear time. */
const VISITS_BASE = 5_000_000;
const VISITS_PER_EDGE = 4;
const NONE = -1;

export class DependencyGraph<Label> {
  /** The edges of a node are a linked list, which starts in `first` and continues in `next`. */
  private readonly first: number[];
  private readonly next: number[] = [];
  private readonly targets: number[] = [];
  private readonly labels: Label[] = [];
  private visits = 0;

  constructor(private readonly transactionCount: number) {
    this.first = Array.from({ length: transactionCount }, () => NONE);
  }

  addJunction(): number {
    return this.first.push(NONE) - 1;
  }

  add(from: number, to: number, label: Label): void {
    if (from === to) return;
    this.next.push(this.first[from]!);
    this.first[from] = this.targets.push(to) - 1;
    this.labels.push(label);
  }

  shortestCycle(
    visitsMax = VISITS_BASE + VISITS_PER_EDGE * this.targets.length,
  ): Cycle<Label> | undefined {
    const components = this.components();
    let edges: readonly Edge<Label>[] | undefined;
    for (let start = 0; start < this.transactionCount && edges?.length !== 2; start++) {
      if (components[start] === NONE) continue;
      if (edges !== undefined && this.visits > visitsMax) return { edges, isShortest: false };
      edges = this.cycleThrough(start, components, edges?.length ?? Infinity) ?? edges;
      components[start] = NONE;
    }
    return edges && { edges, isShortest: true };
  }

  /** Tarjan's algorithm without recursion. A node that is on no cycle gets `NONE`. */
  private components(): Int32Array {
    const { first, next, targets } = this;
    const components = new Int32Array(first.length).fill(NONE);
    const [numbers, lowest] = [new Int32Array(first.length), new Int32Array(first.length)];
    const cursors = Int32Array.from(first);
    const [path, open]: [number[], number[]] = [[], []];
    for (let root = 0; root < first.length; root++) {
      if (numbers[root] === 0) path.push(root);
      while (path.length > 0) {
        const node = path[path.length - 1]!;
        if (numbers[node] === 0) numbers[node] = lowest[node] = open.push(node);
        const edge = cursors[node]!;
        if (edge === NONE) {
          path.pop();
          if (lowest[node] !== numbers[node]) continue;
          const component = open.length > numbers[node]! ? node : NONE;
          for (const member of open.splice(numbers[node]! - 1)) {
            components[member] = component;
            lowest[member] = first.length + 1;
          }
        } else if (numbers[targets[edge]!] === 0) path.push(targets[edge]!);
        else {
          lowest[node] = Math.min(lowest[node]!, lowest[targets[edge]!]!);
          cursors[node] = next[edge]!;
        }
      }
    }
    return components;
  }

  /** Searches breadth-first for a cycle through `start` with fewer edges than `limit`. */
  private cycleThrough(
    start: number,
    components: Int32Array,
    limit: number,
  ): readonly Edge<Label>[] | undefined {
    const reached = new Map<number, Edge<Label>>();
    const expand = (from: number): readonly number[] => {
      const [found, sources]: [number[], number[]] = [[], [from]];
      for (const source of sources) {
        for (let edge = this.first[source]!; edge !== NONE; edge = this.next[edge]!) {
          const to = this.targets[edge]!;
          this.visits++;
          if (components[to] !== components[start] || reached.has(to)) continue;
          reached.set(to, { from, to, label: this.labels[edge]! });
          (to < this.transactionCount ? found : sources).push(to);
        }
      }
      return found;
    };
    let level = [start];
    for (let length = 1; length < limit && level.length > 0 && !reached.has(start); length++)
      level = level.flatMap(expand);
    if (!reached.has(start)) return undefined;
    const edges = [reached.get(start)!];
    while (edges.at(-1)!.from !== start) edges.push(reached.get(edges.at(-1)!.from)!);
    return edges.reverse();
  }
}
