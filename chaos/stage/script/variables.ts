/**
 * Quotes text for a script, with variables for the ports, ids and paths that differ next time, and
 * for the secrets that the script must read from its environment.
 */
import type { Secret } from '../../../src/base/helpers/credentials';
import { shellWord } from '../../../src/base/helpers/shell';
import { withoutSecrets } from '../../../src/base/runtime/secrets';

/** Filler in a long value. Base64 turns a repeated byte into a repeated group of four. */
const FILLER = String.raw`(?<group>[\w+/.]{4})\k<group>{30,20000}`;
/** No command and no JSON contains these. They enclose an expression, and separate words. */
const EXPRESSION = '\u0000';
const SEPARATOR = '\u0001';
/** The script and its own programs use these variables, and many that are not in upper case. */
const OWN_NAME =
  /^(?:BINARY|CLIENT|CONTENTS|CONTROL|CRASH|DIR|MEMBERS|NEEDS|PORTS|PATH|TMPDIR|SECONDS)$/;
const UNSAFE_NAME = /^(?:LD_|BASH|\d)|[^A-Z\d_]/;

/** The variables that each script needs, by its text. They stay out of the saved results. */
export const scriptInputs = new Map<string, ReadonlyMap<string, string>>();

export function isReserved(name: string): boolean {
  return OWN_NAME.test(name) || UNSAFE_NAME.test(name);
}

/** Whether the ids in the messages of a call are those of members, and not of leases. */
export function namesMembers(rpc = ''): boolean {
  return /^(?:Member|MoveLeader|Alarm|Status)/.test(rpc);
}

export function identifier(name: string): string {
  return name.replaceAll(/\W/g, '_');
}

export class Variables {
  /** What the script reads from its environment. */
  readonly inputs = new Map<string, string>();
  private readonly texts = new Map<string, string>();
  private readonly members = new Map<string, string>();
  private readonly ports = new Map<string, string>();

  /** Writes `text` as this shell expression from now on. Returns false if it already has one. */
  define(text: string, expression: string): boolean {
    if (text === '' || this.texts.has(text)) return false;
    this.texts.set(text, expression);
    return true;
  }

  /** An id may be as short as `1`, so it is replaced only in the fields that name a member. */
  defineMember(id: string, expression: string): boolean {
    return !this.members.has(id) && Boolean(this.members.set(id, expression));
  }

  definePort(port: number, expression: string): void {
    if (!this.ports.has(String(port))) this.ports.set(String(port), expression);
  }

  /** Returns the expression for a value that the script reads from its environment. */
  input(wanted: string, value: string): string {
    const first = isReserved(wanted) ? `STORE_${identifier(wanted).toUpperCase()}` : wanted;
    let name = first;
    for (let i = 2; (this.inputs.get(name) ?? value) !== value; i++) name = `${first}_${i}`;
    this.inputs.set(name, value);
    return `$${name}`;
  }

  /** Returns one shell word. In the messages of a call, a number is a port only after a host. */
  word(text: string, rpc?: string): string {
    return this.words([text], rpc)[0]!;
  }

  /** Takes a whole command, because a short password is recognized only by the word before it. */
  words(texts: readonly string[], rpc?: string): readonly string[] {
    const before = rpc !== undefined ? String.raw`(?<=\w:)` : String.raw`(?<!\d)`;
    const members = namesMembers(rpc) ? this.members : new Map<string, string>();
    const patterns = [
      ...[...this.texts.keys()].map((one) => one.replaceAll(/\W/g, '\\$&')),
      ...[...this.ports.keys()].map((port) => `${before}${port}(?!\\d)`),
      ...[...members.keys()].map((id) => `(?<=(?:ID|leader)":")${id}(?=")`),
      FILLER,
    ];
    const marked = texts
      .join(SEPARATOR)
      .replaceAll(new RegExp(patterns.join('|'), 'g'), (found, group: string) => {
        const repetition = `$(repeat ${group} ${found.length / 4})`;
        return (
          EXPRESSION +
          (this.texts.get(found) ?? members.get(found) ?? this.ports.get(found) ?? repetition) +
          EXPRESSION
        );
      });
    const inputOf = (spelling: string, { name }: Secret): string => {
      const own = `SECRET_${identifier(name.replace(/^-+/, '')).toUpperCase()}`;
      const wanted = this.inputs.get(name) === spelling ? name : own;
      return EXPRESSION + this.input(wanted, spelling) + EXPRESSION;
    };
    // Every other part is one of our expressions, which must stay intact.
    const parts = marked.split(EXPRESSION);
    const masked = parts
      .map((part, i) => (i % 2 ? part : withoutSecrets(part, inputOf)))
      .join(EXPRESSION);
    return masked.split(SEPARATOR).map(quoted);
  }
}

function quoted(marked: string): string {
  const parts = marked.split(EXPRESSION);
  return parts.map((part, i) => (i % 2 ? `"${part}"` : part && shellWord(part))).join('') || "''";
}
