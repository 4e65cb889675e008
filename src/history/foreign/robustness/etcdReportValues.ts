/**
 * Values and optional fields as etcd's robustness suite records them. A value of 20 bytes or more
 * is a 32-bit hash there, which becomes the comparable string `hash:N`.
 */

import type { ReportValue } from './etcdReportShapes';

const HASHED_BYTES_MIN = 20;
const encoder = new TextEncoder();

/** Computes the 32-bit FNV-1a hash. */
export function fnv1a(bytes: Uint8Array): number {
  let hash = 0x811c9dc5;
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193);
  return hash >>> 0;
}

export function reportValueText({ Value = '', Hash = 0 }: ReportValue = {}): string {
  return Hash !== 0 ? `hash:${Hash}` : recordedText(Value);
}

/** Hashes a long value, since the suite records the same value both raw and hashed. */
export function recordedText(value: string): string {
  // UTF-8 needs at most three bytes per UTF-16 code unit.
  if (value.length * 3 < HASHED_BYTES_MIN) return value;
  const bytes = encoder.encode(value);
  return bytes.length < HASHED_BYTES_MIN ? value : `hash:${fnv1a(bytes)}`;
}

/**
 * A field that old versions of etcd's robustness suite never record, and new ones omit when zero.
 * So an absent field means zero only once the field has appeared somewhere in the report.
 */
class OptionalField<Item extends object> {
  isRecorded = false;
  private readonly pendingItems: Item[] = [];

  constructor(private readonly zero: Item) {}

  markPresent(): void {
    if (this.isRecorded) return;
    this.isRecorded = true;
    for (const item of this.pendingItems.splice(0)) this.markAbsent(item);
  }

  markAbsent(item: Item): void {
    if (this.isRecorded) Object.assign(item, this.zero);
    else this.pendingItems.push(item);
  }
}

/** Tracks which optional fields a run records, across all of its files. */
export class RecordedFields {
  private readonly versions = new OptionalField<{ version?: number }>({ version: 0 });
  readonly creations = new OptionalField<{ isCreate?: boolean }>({ isCreate: false });

  withVersion<T extends object>(item: T & { version?: number }, version: number | undefined): T {
    if (version === undefined) this.versions.markAbsent(item);
    else {
      this.versions.markPresent();
      item.version = version;
    }
    return item;
  }
}
