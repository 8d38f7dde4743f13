/**
 * The maximum number of items that a message lists. Without a limit, anyone who can connect to the
 * pod could inflate the messages that list remote addresses.
 */
const MAX_LISTED_ITEMS = 12;

/** Joins names with commas, without duplicates. A long list ends with `and N more`. */
export function formatNameList(names: Iterable<string>): string {
  return truncateList([...new Set(names)]).join(', ');
}

/** Keeps the first few lines and replaces the rest with `and N more`. */
export function truncateList(lines: readonly string[]): string[] {
  return formatFirstItems(lines, MAX_LISTED_ITEMS, (line) => line);
}

export function formatFirstItems<Item>(
  items: readonly Item[],
  limit: number,
  format: (item: Item) => string,
): string[] {
  const shown = items.slice(0, limit).map(format);
  const more = items.length - shown.length;
  return more > 0 ? [...shown, `and ${more} more`] : shown;
}

/** Joins names for a sentence: `a`, `a and b`, `a, b and c`. */
export function joinWithAnd(names: readonly string[]): string {
  if (names.length < 2) return names[0] ?? '';
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1) ?? ''}`;
}
