/** Quoting for POSIX shell commands. */

/** Returns the text as one shell word, quoted only if the shell would split or expand it. */
export function shellWord(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
