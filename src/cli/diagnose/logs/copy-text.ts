/**
 * Copies a part of a line that is kept for later. V8 represents a substring as a reference to the
 * original string, which would keep a whole chunk of the log in memory.
 */
export function copyText(text: string): string {
  return Buffer.from(text, 'utf16le').toString('utf16le');
}
