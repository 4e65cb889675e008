/** What people can use of a version, and what of it a later one lacks. */

export interface ApiExport {
  readonly name: string;
  readonly kind: string;
  /** Names, with `?` where they may be missing, and types. */
  readonly members?: Readonly<Record<string, string>>;
  /** Of a type: what it stands for. */
  readonly signature?: string;
}

export interface ApiCommand {
  readonly arguments: readonly string[];
  readonly options: readonly {
    readonly flags: string;
    readonly long: string;
    readonly choices?: string;
  }[];
  readonly models?: readonly string[];
  readonly scenarios?: readonly string[];
}

export interface Api {
  readonly package: string;
  readonly version: string;
  readonly subpaths: readonly string[];
  readonly bin: readonly string[];
  readonly exports: Readonly<Record<string, readonly ApiExport[]>>;
  readonly cli: { readonly commands: Readonly<Record<string, ApiCommand>> };
}

/** A line for each thing that `before` had and `now` lacks. What is new is no matter. */
export function missingIn(now: Api, before: Api): readonly string[] {
  const has = new Set(wordsOf(now));
  return wordsOf(before).filter((word) => !has.has(word));
}

/** Everything that an application, a script or a shell can name. */
function wordsOf(api: Api): readonly string[] {
  return [
    ...api.subpaths.map((path) => `the entry ${path}`),
    ...api.bin.map((name) => `the program ${name}`),
    ...Object.entries(api.exports).flatMap(([entry, list]) =>
      list.flatMap((one) => exportWords(`${one.name} of ${entry}`, one)),
    ),
    ...Object.entries(api.cli.commands).flatMap(([name, command]) =>
      commandWords(`crucible ${name}`, command),
    ),
  ];
}

function exportWords(place: string, { kind, members = {}, signature = '' }: ApiExport): string[] {
  // An interface may become a type, and the other way round: applications name both alike.
  const isType = kind === 'interface' || kind === 'type';
  return [
    `${isType ? 'type' : kind} ${place}`,
    ...Object.keys(members).map((name) => `member ${name.replace(/\?$/, '')} of ${place}`),
    // The listings of some versions give a constant one signature, others a type for each member.
    ...(
      [signature, ...(kind === 'const' ? Object.values(members) : [])].join().match(/"[^"]*"/g) ??
      []
    ).map((text) => `${text} in ${place}`),
  ];
}

function commandWords(place: string, command: ApiCommand): string[] {
  const { options, models = [], scenarios = [] } = command;
  return [
    place,
    ...command.arguments.map((_, i) => `argument ${i + 1} of ${place}`),
    ...options.flatMap(({ flags, long, choices = '' }) => [
      ...(flags.match(/(?<!\S)-\w\b/g) ?? []).map((short) => `${short} of ${place}`),
      ...(flags.includes('<') ? [] : [`${long} of ${place}`]),
      ...(/[<[]/.test(flags) ? [`${long} with a value of ${place}`] : []),
      ...(choices.match(/[\w-]+/g) ?? []).map((choice) => `${long} ${choice} of ${place}`),
    ]),
    // Some descriptions of long names were stored with them.
    ...[...models, ...scenarios].map((name) => `${name.split(' ')[0]} of ${place}`),
  ];
}
