/**
 * Selects the names that contain one of the words, or all names if there is no word. A word that is a whole
 * name selects only that one, because `hold.test.ts` is also a part of `mesh-hold.test.ts`.
 */
export function selectByWords(names: readonly string[], words: readonly string[]): string[] {
  const matches = (name: string, word: string): boolean =>
    names.includes(word) ? name === word : name.includes(word);
  return names.filter((name) => words.length === 0 || words.some((word) => matches(name, word)));
}
