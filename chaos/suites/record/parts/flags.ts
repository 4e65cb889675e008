/** Records the flags and feature gates of a store with their defaults, as its help gives them. */
import { Unsupported } from '../../../stage';
import { helpTextsOf } from '../calls/testbed';
import type { Part, Seen } from '../facts';
import { stableText } from '../observe';

export function flagsIn(help: string): Seen {
  const entries = help.split(/^(?= {1,4}--[\w-]+(?:\s|$))/m).slice(1);
  const flags = entries.map((entry) => {
    const [, name, rest] = /(\S+)(.*)/.exec(entry)!;
    // etcd prints the default after the name, and other programs at the end of the description.
    const value = /^ ['\d]/.test(rest!) ? rest : /\(default:?([^)]*)\)/.exec(entry)?.[1];
    return [name!, stableText(value?.replaceAll(/\s+/g, ' ').trim() ?? 'none')] as const;
  });
  const gates = [...help.matchAll(/^\s+(\w+)=true\|false \(\w+ - default=(\w+)\)/gm)].map(
    ([, name, value]) => [`--feature-gates=${name}`, value!] as const,
  );
  return Object.fromEntries([...flags, ...gates]);
}

export const flagsPart: Part = {
  name: 'flags',
  record: async (recording, context) => {
    const [help] = await helpTextsOf(context);
    if (help === undefined)
      throw new Unsupported("only a binary with etcd's flags is asked for its help");
    recording.add({ kind: 'flag', subject: '--help', seen: flagsIn(help) });
  },
};
