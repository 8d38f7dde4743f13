/** Matches a word in which no character has a special meaning to a shell. */
const PLAIN_WORD = /^[\w%+,./:@-][\w%+,./:=@-]*$/;

/**
 * Quotes one argument of a command that the program prints. Users paste these commands into a POSIX
 * shell, so text from a manifest, a cluster or a saved folder must stay a single literal word.
 */
export function quoteShellArgument(value: string): string {
  return PLAIN_WORD.test(value) ? value : `'${value.replaceAll("'", String.raw`'\''`)}'`;
}
