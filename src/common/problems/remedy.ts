/**
 * The program and the runbook share the text of each remedy. In that text, backticks mark code for the
 * runbook, and a word in capitals is a placeholder.
 */

/** The values of a remedy's placeholders. The caller quotes each value that is part of a command. */
export type RemedyValues = Readonly<Record<string, string | null>>;

/** A placeholder without a value stays, unless it stands alone in parentheses, which are then left out. */
export function replacePlaceholders(remedy: string, values: RemedyValues): string {
  return remedy
    .replace(/ \(([A-Z_]{3,})\)/g, (aside, word: string) => (values[word] ? aside : ''))
    .replace(/\b[A-Z_]{3,}\b/g, (word) => values[word] ?? word);
}

/** Returns a remedy as plain text. */
export function fillInRemedy(remedy: string, values: RemedyValues = {}): string {
  return replacePlaceholders(remedy.replaceAll('`', ''), values);
}

/** Returns the phrase that replaces a risky step which no test has run on the system's real server. */
export function referToProcedure(guide: string | undefined): string {
  return `follow the system's own procedure${guide === undefined ? '' : ` (${guide})`}`;
}
