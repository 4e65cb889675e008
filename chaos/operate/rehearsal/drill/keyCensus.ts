/** Counts the keys of a backup, and finds its costliest value. No key or value leaves this file. */
import { kubernetesKinds, type DrillFigures } from '../../../../reports/result/drills';
import type { KeyValue } from '../../../../src/api';
import { LARGE_VALUE_BYTES } from '../../../../src/etcd/advice/retention';

/** Kubernetes stores an object as PREFIX/KIND/NAMESPACE/NAME. OpenShift has its own prefix. */
const OBJECT_KEY = /^\/(?:registry|kubernetes\.io)\/([a-z]+)\//;
const PREFIX_BYTES_MAX = 64;
/** Fewer versions of a large value are occasional edits, not a pattern of writes. */
const VERSIONS_MIN = 10;

type Census = Required<Pick<DrillFigures, 'unleasedKeys' | 'objects'>>;

export interface RewrittenValue {
  readonly valueBytes: number;
  readonly writes: number;
  /** Its share of all revisions since its key was created. */
  readonly share: number;
}

export class KeyCensus implements Census {
  unleasedKeys = 0;
  readonly objects: Record<string, number> = {};
  /** The value that adds the most bytes to an average entry of the Raft log. */
  rewritten: RewrittenValue | undefined;

  constructor(private readonly revision: number) {}

  add({ key, value, lease, version, createRevision }: KeyValue): void {
    const [valueBytes, writes] = [value.length, Number(version)];
    if (valueBytes >= LARGE_VALUE_BYTES && writes >= VERSIONS_MIN) {
      const share = writes / (this.revision - Number(createRevision) + 1);
      const { rewritten: old } = this;
      if (old === undefined || share * valueBytes > old.share * old.valueBytes)
        this.rewritten = { valueBytes, writes, share };
    }
    if (lease !== 0n) return;
    this.unleasedKeys++;
    const kind = OBJECT_KEY.exec(key.toString('latin1', 0, PREFIX_BYTES_MAX))?.[1] ?? '';
    if (kubernetesKinds.includes(kind)) this.objects[kind] = (this.objects[kind] ?? 0) + 1;
  }
}
