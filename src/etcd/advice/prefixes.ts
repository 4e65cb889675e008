/** Finds the prefix under which most of the bytes of some keys are. */

const DEPTH_MAX = 4;
/** Beyond this number, only the prefixes that are already known get further bytes. */
const PREFIXES_MAX = 20_000;
const PATH_SEPARATOR = /(?<!^)[/:]/g;
/** A key without a path may still have a name before its number, as `job-17` has. */
const WORD_SEPARATOR = /(?<!^)[-_.]/g;

export class PrefixSizes {
  private readonly sizes = new Map<string, number>();
  private bytes = 0;

  add(key: string, bytes: number): void {
    this.bytes += bytes;
    const inPath = [...key.matchAll(PATH_SEPARATOR)];
    const separators = inPath.length > 0 ? inPath : [...key.matchAll(WORD_SEPARATOR)];
    for (const { index } of separators.slice(0, DEPTH_MAX)) {
      const prefix = key.slice(0, index + 1);
      const size = this.sizes.get(prefix);
      if (size !== undefined || this.sizes.size < PREFIXES_MAX)
        this.sizes.set(prefix, (size ?? 0) + bytes);
    }
  }

  /** Returns the prefixes that have over half of the bytes, the longest first. */
  large(): readonly string[] {
    const large = [...this.sizes].filter(([, bytes]) => 2 * bytes > this.bytes);
    return large.map(([prefix]) => prefix).sort((a, b) => b.length - a.length);
  }
}
