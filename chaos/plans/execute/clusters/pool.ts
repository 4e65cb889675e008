/** The clusters that wait for another plan, by the options with which they were started. */
import type { TargetOptions } from '../../../cluster/targets/makeTarget';
import { settleAll } from '../../../time/wait';

export class Pool<Item extends AsyncDisposable> implements AsyncDisposable {
  private readonly idle: { readonly key: string; readonly item: Item }[] = [];
  private isClosed = false;

  take(options: TargetOptions): Item | undefined {
    const at = this.idle.findIndex(({ key }) => key === JSON.stringify(options));
    return at < 0 ? undefined : this.idle.splice(at, 1)[0]!.item;
  }

  /** A run that was stopped may end after its search, and must then leave no cluster behind. */
  async give(options: TargetOptions, item: Item): Promise<void> {
    if (this.isClosed) await item[Symbol.asyncDispose]();
    else this.idle.push({ key: JSON.stringify(options), item });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.isClosed = true;
    await settleAll(this.idle.splice(0).map(async ({ item }) => item[Symbol.asyncDispose]()));
  }
}
