/** Counts the keys of a backup, and finds what fills it. No key or value leaves this file. */
import { kubernetesKinds, type DrillFigures } from '../../../../reports/result/drills';
import type { KeyValue } from '../../../../src/api';
import {
  LARGE_VALUE_BYTES,
  LIVE_SHARE_MIN,
  PAGE_FILL_MIN,
} from '../../../../src/etcd/advice/retention';
import type { Backup } from './backup';
import { isKubernetesKind, kindOf } from './keyKinds';

/** Kubernetes stores an object as PREFIX/KIND/NAMESPACE/NAME. OpenShift has its own prefix. */
const OBJECT_KEY = /^\/(?:registry|kubernetes\.io)\/([a-z]+)\//;
const PREFIX_BYTES_MAX = 256;
/** The database stores a key with its revision, and with the numbers that describe it. */
const METADATA_BYTES = 32;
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
  /** What all such values together add to an average entry. */
  entryBytes = 0;
  private liveBytes = 0;
  private readonly kindBytes = new Map<string, number>();

  constructor(private readonly revision: number) {}

  add({ key, value, lease, version, createRevision }: KeyValue): void {
    const [valueBytes, writes] = [value.length, Number(version)];
    if (valueBytes >= LARGE_VALUE_BYTES && writes >= VERSIONS_MIN) {
      const share = writes / (this.revision - Number(createRevision) + 1);
      const { rewritten: old } = this;
      this.entryBytes += share * valueBytes;
      if (old === undefined || share * valueBytes > old.share * old.valueBytes)
        this.rewritten = { valueBytes, writes, share };
    }
    const start = key.toString('latin1', 0, PREFIX_BYTES_MAX);
    const [prefix = '', bytes] = [kindOf(start), key.length + valueBytes + METADATA_BYTES];
    this.liveBytes += bytes;
    if (isKubernetesKind(prefix))
      this.kindBytes.set(prefix, (this.kindBytes.get(prefix) ?? 0) + bytes);
    if (lease !== 0n) return;
    this.unleasedKeys++;
    const kind = OBJECT_KEY.exec(start)?.[1] ?? '';
    if (kubernetesKinds.includes(kind)) this.objects[kind] = (this.objects[kind] ?? 0) + 1;
  }

  /** Returns undefined if a compaction and a defragmentation would free much of the database. */
  liveKeysIn(backup: Pick<Backup, 'databaseBytes' | 'revisionBytes'>): DrillFigures['liveKeys'] {
    const { liveBytes } = this;
    const isLive =
      liveBytes >= LIVE_SHARE_MIN * backup.revisionBytes &&
      liveBytes >= PAGE_FILL_MIN * backup.databaseBytes;
    if (!isLive) return undefined;
    return { prefix: [...this.kindBytes].find(([, bytes]) => 2 * bytes > liveBytes)?.[0] };
  }
}
