/** Matches a word in which no character has a special meaning to a shell. */
const PLAIN_WORD = /^[\w%+,./:@-][\w%+,./:=@-]*$/;

/**
 * Quotes one argument of a command that the program prints. Users paste these commands into a POSIX
 * shell, so text from a manifest, a cluster or a saved folder must stay a single literal word.
 */
export function quoteShellArgument(value: string): string {
  return PLAIN_WORD.test(value) ? value : `'${value.replaceAll("'", String.raw`'\''`)}'`;
}

/**
 * Returns ` -n NAMESPACE`, or nothing if the namespace is unknown. Without this flag, a pasted command
 * could act on an ensemble of the same name in the user's current namespace.
 */
export function formatNamespaceFlag(namespace: string | null | undefined): string {
  return namespace ? ` -n ${quoteShellArgument(namespace)}` : '';
}

/** Names a StatefulSet and its namespace in a printed command. */
export function formatStatefulSetTarget({
  name,
  namespace,
}: {
  readonly name: string;
  readonly namespace?: string | null | undefined;
}): string {
  return quoteShellArgument(`statefulset/${name}`) + formatNamespaceFlag(namespace);
}
