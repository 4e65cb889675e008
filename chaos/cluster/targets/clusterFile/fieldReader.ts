/** Reads the typed fields of a cluster file, with errors that name the invalid field. */
import { problemWith, type Schema } from '../checkOptions';

/** A shell command line, or a program with its arguments. */
export type CommandText = string | readonly string[];

/** A cluster file that cannot be used; the message names the field. */
export class ClusterFileError extends Error {}

export type Fields = Readonly<Record<string, unknown>>;

export class FieldReader {
  private readonly fields: Fields;

  constructor(
    private readonly file: string,
    private readonly path: string,
    raw: unknown,
    valid: readonly string[],
  ) {
    if (typeof raw !== 'object' || raw === null || Array.isArray(raw)) {
      const what = path === '' ? 'the file' : path.slice(0, -1);
      throw new ClusterFileError(`${file}: ${what} must have fields (${valid.join(', ')})`);
    }
    this.fields = raw as Fields;
    const invalid = Object.keys(raw).find((name) => !valid.includes(name));
    if (invalid !== undefined) {
      throw this.error(invalid, `is an unknown field; valid fields: ${valid.join(', ')}`);
    }
  }

  error(name: string, problem: string): ClusterFileError {
    return new ClusterFileError(`${this.file}: "${this.path}${name}" ${problem}`);
  }

  text(name: string): string | undefined {
    const value = this.fields[name];
    if (value === undefined || (typeof value === 'string' && value !== '')) return value;
    throw this.error(name, `must be a string, got ${JSON.stringify(value)}`);
  }

  /** Returns the fields that the schema lists, and leaves out those that are empty. */
  read<Values>(schema: Schema<Values>): Values {
    const entries = (Object.keys(schema) as (keyof Values & string)[]).flatMap((name) => {
      const value = schema[name] === 'a string' ? this.fields[name] : this.scalar(name);
      if (value === undefined || value === null) return [];
      const problem = problemWith(value, schema[name]);
      if (problem !== undefined) throw this.error(name, problem);
      return [[name, value]];
    });
    return Object.fromEntries(entries) as Values;
  }

  command(name: string): CommandText | undefined {
    const value = this.fields[name];
    if (value === undefined || (typeof value === 'string' && value.trim() !== '')) return value;
    if (Array.isArray(value) && value.length > 0) return value.map((word) => this.word(name, word));
    throw this.error(name, 'must be a shell command, or a list of a program and its arguments');
  }

  /** Converts an item of a list or a mapping to text, unless it has a structure of its own. */
  word(name: string, value: unknown): string {
    if (typeof value !== 'object' || value === null) return String(value);
    throw this.error(name, `has ${JSON.stringify(value)}, which is not text; put it in quotes`);
  }

  list(name: string): readonly unknown[] {
    const value = this.fields[name] ?? [];
    if (Array.isArray(value)) return value as readonly unknown[];
    throw this.error(name, `must be a list, got ${JSON.stringify(value)}`);
  }

  map(name: string): Fields {
    const value = this.fields[name] === '' ? {} : (this.fields[name] ?? {});
    if (typeof value === 'object' && !Array.isArray(value)) return value as Fields;
    throw this.error(name, 'must be a mapping from names to values');
  }

  stringMap(name: string): Readonly<Record<string, string>> {
    const entries = Object.entries(this.map(name));
    return Object.fromEntries(
      entries.map(([key, value]) => [key, this.word(`${name}.${key}`, value)]),
    );
  }

  /** YAML arrives as it was typed, so only the reader of a field knows that it is not text. */
  private scalar(name: string): unknown {
    const value = this.fields[name];
    if (typeof value !== 'string' || value.trim() === '') return value;
    if (/^(?:true|false)$/i.test(value)) return value.toLowerCase() === 'true';
    return Number.isFinite(Number(value)) ? Number(value) : value;
  }
}
