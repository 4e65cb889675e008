/**
 * Shrinks a failing list of requests: first removes halves, quarters and so on, then simplifies
 * items. fast-check uses the opposite order, which takes ten times as long on a real store.
 */

/** Returns a smaller form of a case; undefined if it has nothing to remove. */
export type Edit<Case> = (best: Case) => Case | undefined;

export class Shrinker<Case extends object> {
  /** `attempt` returns a case if it still fails. With a lookahead, it may get a case repeatedly. */
  constructor(
    public best: Case,
    private readonly attempt: (candidate: Case) => Promise<Case | undefined>,
    private readonly lookaheadOf: (best: Case) => number = () => 0,
  ) {}

  /** Applies each edit that keeps the failure. Most do not, so the next few can start early. */
  async tryEach(edits: readonly Edit<Case>[]): Promise<void> {
    for (const at of edits.keys()) {
      const next = edits.slice(at, at + 1 + this.lookaheadOf(this.best));
      const [result] = next.map((edit) => edit(this.best)).map((one) => one && this.attempt(one));
      this.best = (await result) ?? this.best;
    }
  }

  /** Takes the first candidate that fails, and returns whether there was one. */
  async tryFirst(candidates: readonly Case[]): Promise<boolean> {
    const before = this.best;
    await this.tryEach(candidates.map((one) => (best) => (best === before ? one : undefined)));
    return this.best !== before;
  }

  /** Takes the first candidate that fails, and then asks for new ones, until none does. */
  async tryAny(candidatesOf: (best: Case) => readonly Case[]): Promise<void> {
    if (await this.tryFirst(candidatesOf(this.best))) await this.tryAny(candidatesOf);
  }

  /**
   * Removes halves of a list, then quarters and so on, each from its end. If a removal loses the
   * failure, `repaired` may adjust the items after it.
   */
  async tryParts<T>(
    listOf: (best: Case) => readonly T[],
    withList: (best: Case, list: readonly T[]) => Case | undefined,
    repaired?: (after: readonly T[], removedCount: number) => readonly T[] | undefined,
  ): Promise<void> {
    for (let size = Math.ceil(listOf(this.best).length / 2); size >= 1; size >>= 1) {
      const edits: Edit<Case>[] = [];
      for (let end = listOf(this.best).length; end > 0; end -= size) {
        const start = Math.max(0, end - size);
        let tried: Case;
        const cut = (best: Case, after: readonly T[] | undefined): Case | undefined =>
          after && start < listOf(best).length
            ? withList(best, [...listOf(best).slice(0, start), ...after])
            : undefined;
        edits.push((best) => cut((tried = best), listOf(best).slice(end)));
        if (repaired)
          edits.push((best) =>
            best === tried ? cut(best, repaired(listOf(best).slice(end), end - start)) : undefined,
          );
      }
      await this.tryEach(edits);
    }
  }
}
