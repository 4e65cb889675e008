/** Writes keys with the transactions that Kubernetes sends, which stores such as kine require. */
import { op } from '../../src/history';
import { Undecided, type Stage } from '../stage';

/** An acknowledged change. `text` describes it as a `Listener` describes its event. */
export interface Change {
  readonly key: string;
  readonly revision: number;
  readonly text: string;
}

export class ObjectWriter {
  /** All changes so far. Those of one key are in order. */
  readonly changes: Change[] = [];
  private readonly modRevisions = new Map<string, number>();

  constructor(
    private readonly stage: Stage,
    private readonly options: { readonly token?: string } = {},
  ) {}

  /** Creates or updates a key, or deletes it if there is no value. Returns the revision. */
  async write(key: string, value?: string): Promise<number> {
    const { stage } = this;
    const modRevision = this.modRevisions.get(key) ?? 0;
    const txn = {
      compare: [op.compare(key, 'mod', modRevision)],
      success: [value === undefined ? op.delete(key) : op.put(key, value)],
      failure: modRevision === 0 ? [] : [op.range(key)],
    };
    const { revision, value: result } = await stage.done(stage.client.txn(txn, this.options));
    if (!result.succeeded) throw new Undecided(`${key} did not have the expected mod revision`);
    this.modRevisions.set(key, value === undefined ? 0 : revision);
    const text = value === undefined ? `delete "${key}"` : `put "${key}" = "${value}"`;
    this.changes.push({ key, revision, text });
    return revision;
  }
}
