/** Quotes text for a script, with variables for the ports, ids and paths that differ next time. */
import { shellWord } from '../../src/basics/shell';

/** Filler in a long value. Base64 turns a repeated byte into a repeated group of four. */
const FILLER = String.raw`(?<group>[\w+/.]{4})\k<group>{30,20000}`;

export class Variables {
  private readonly texts = new Map<string, string>();
  private readonly ports = new Map<string, string>();

  /** Writes `text` as this shell expression from now on. Returns false if it already has one. */
  define(text: string, expression: string): boolean {
    if (text === '' || this.texts.has(text)) return false;
    this.texts.set(text, expression);
    return true;
  }

  definePort(port: number, expression: string): void {
    if (!this.ports.has(String(port))) this.ports.set(String(port), expression);
  }

  /** Returns one shell word. In a request, a number is a port only if it follows a host. */
  word(text: string, place?: 'request'): string {
    const before = place === 'request' ? String.raw`(?<=\w:)` : String.raw`(?<![\w/-])`;
    const patterns = [
      ...[...this.texts.keys()].map((one) => one.replaceAll(/\W/g, '\\$&')),
      ...[...this.ports.keys()].map((port) => `${before}${port}\\b`),
      FILLER,
    ];
    let [word, end] = ['', 0];
    for (const { 0: found, index, groups } of text.matchAll(new RegExp(patterns.join('|'), 'g'))) {
      const repetition = `$(repeat ${groups!['group']} ${found.length / 4})`;
      if (index > end) word += shellWord(text.slice(end, index));
      word += `"${this.texts.get(found) ?? this.ports.get(found) ?? repetition}"`;
      end = index + found.length;
    }
    return end > 0 && end === text.length ? word : word + shellWord(text.slice(end));
  }
}
