/** FROZEN. Recovers from titles, labels and commands what older versions stored only as text. */

/** `etcd 3.6 in containers` is `etcd`. */
export function nameOfLabel(label: string): string {
  return label
    .replace(/(?: in containers)?(?: \[[\w.-]+\])?$/, '')
    .replace(/ \d[\w.]*(?: to \d[\w.]*)*$/, '');
}

export function describesContainers(how: string): boolean {
  return how.startsWith('containers of ');
}

/** Removes each of the prefixes in turn, if the title begins with it. */
export function withoutPrefixes(title: string, prefixes: readonly (string | undefined)[]): string {
  return prefixes.reduce<string>(
    (rest, one) =>
      one !== undefined && rest.startsWith(`${one}: `) ? rest.slice(one.length + 2) : rest,
    title,
  );
}

/** A merged report has the target before the name of a history, and the run after it. */
export function workloadOfHistory(name: string): string {
  return name.replace(/^.*: | \(.*\)$/g, '');
}

/** `verifyOptions` are the options of `verify` that select the failed part, as shell words. */
export function narrowedText(command: string, place: string, verifyOptions: string): string {
  if (command.startsWith('crucible verify')) {
    const rest = command.replaceAll(/ --(?:only|workload|situation|situation-seconds) \S+/g, '');
    return `${rest} ${verifyOptions}`;
  }
  const [, names = '', options] = /^crucible chaos ([\w ]+?)( --.*)$/.exec(command) ?? [];
  const scenario = names.split(' ').find((name) => `${place}-`.startsWith(`${name}-`));
  return scenario === undefined ? command : `crucible chaos ${scenario}${options}`;
}

/** The values of `--target` and `--runtime`. */
export function targetOptionsIn(command: string): readonly (string | undefined)[] {
  return [/--target (\S+)/.exec(command)?.[1], /--runtime (\S+)/.exec(command)?.[1]];
}
