/** Records the flags and feature gates of a store, and says which flags a part may give it. */
import type { FlagChoices } from '../../../cluster/targets/target';
import { nameOfFlag } from '../../../plans/format/flags';
import { Unsupported } from '../../../stage';
import type { Part, PartContext } from '../facts';
import { stableText } from '../../sampleCalls/observe';
import type { Seen } from '../../sampleCalls/seen';

export const HELP = '--help';
export const DEPRECATED = 'deprecated';
/** Stands for the default of a flag that a store accepts, although its help omits it. */
export const UNLISTED = '(accepted, but not in the help)';
/** No member loses power in most parts, and syncs and logging would take most of the time. */
export const wantedFlags = ['--unsafe-no-fsync=true', '--max-learners=3', '--log-level=error'];

type Place = Pick<PartContext, 'makeCluster' | 'directory'>;

/** Returns the text of each flag in a help, from its name to the end of its paragraph. */
function entriesIn(help: string): readonly (readonly [name: string, text: string])[] {
  const entries = help.split(/^(?= {1,4}--[\w-]+(?:\s|$))/m).slice(1);
  return entries.map((entry) => /(\S+)(.*)/s.exec(entry)!.slice(1) as [string, string]);
}

export function flagsIn(help: string): Seen {
  const flags = entriesIn(help).map(([name, text]) => {
    // etcd prints the default after the name, and other programs at the end of the description.
    const value = /^ ['\d].*/.exec(text)?.[0] ?? /\(default:?([^)]*)\)/.exec(text)?.[1];
    return [name, stableText(value?.replaceAll(/\s+/g, ' ').trim() ?? 'none')] as const;
  });
  const gates = [...help.matchAll(/^\s+(\w+)=true\|false \(\w+ - default=(\w+)\)/gm)].map(
    ([, name, value]) => [`--feature-gates=${name}`, value!] as const,
  );
  return Object.fromEntries([...flags, ...gates]);
}

export function deprecatedIn(help: string): Seen {
  const entries = entriesIn(help).filter(([, text]) =>
    /(?<!will be )deprecated/i.test(text.split(/\n\s*\n/, 1)[0]!),
  );
  return Object.fromEntries(entries.map(([name]) => [name, DEPRECATED]));
}

/** Returns nothing unless the store is a binary that takes etcd's flags. */
export async function flagChoicesOf(place: Place): Promise<FlagChoices | undefined> {
  const choices = (await place.makeCluster(place.directory, {})).flagChoices?.();
  return choices?.helpTexts.length ? choices : undefined;
}

/** Returns the flags in the help, and those of ours and of the `other` build that it accepts. */
export async function flagsOf(place: Place, other: Seen = {}): Promise<Seen | undefined> {
  const choices = await flagChoicesOf(place);
  if (choices === undefined) return undefined;
  const listed = flagsIn(choices.helpTexts[0]!);
  const ours = wantedFlags
    .filter((flag) => !Object.keys(listed).map(nameOfFlag).includes(nameOfFlag(flag)))
    .flatMap((flag) => [flag, flag.replace('--', '--experimental-')]);
  // Zero suits most types of flags, and the default of the other build suits the rest.
  const theirs = Object.entries(other)
    .filter(([name]) => !(name in listed))
    .flatMap(([name, value]) => [`${name}=0`, `${name}=${value.replaceAll("'", '')}`]);
  const accepted = [...ours, ...theirs].filter((flag) => choices.accepts?.(flag));
  const names = accepted.map((flag) => /^--(?:feature-gates=)?[\w-]+/.exec(flag)![0]);
  return { ...listed, ...Object.fromEntries(names.map((name) => [name, UNLISTED])) };
}

/** Returns a flag as a build with these flags spells it; undefined if that lacks it. */
export function spelledFor(flags: Seen, flag: string): string | undefined {
  const name = Object.keys(flags).find((one) => nameOfFlag(one) === nameOfFlag(flag));
  return name && flag.replace(/^[\w-]+/, name);
}

export async function requireFlag({ allowed }: PartContext, flag: string): Promise<void> {
  if ((await allowed([flag])).length === 0)
    throw new Unsupported(`${flag} cannot be set on this target, or on its baseline`);
}

export const flagsPart: Part = {
  name: 'flags',
  isLeading: true,
  needsBoth: true,
  record: async (recording, context) => {
    const seen = await flagsOf(context, context.otherFlags);
    if (seen === undefined)
      throw new Unsupported("only a binary with etcd's flags is asked for its help");
    const [help] = (await flagChoicesOf(context))!.helpTexts;
    recording.add({ kind: 'flag', subject: HELP, form: DEPRECATED, seen: deprecatedIn(help!) });
    recording.add({ kind: 'flag', subject: HELP, seen });
  },
};
