/**
 * Parses the numbers that servers print. Text that is not understood gives null, which means unknown.
 * `Number` alone is not suitable, because it converts empty text to 0 and accepts hexadecimal digits.
 */

/** Java prints a double as `1144.0`, `1.0E7` or `6.0E-4`, and Go and C print `1e+07`. */
const DECIMAL = /^[+-]?\d{1,32}(?:\.\d{1,32})?(?:[eE][+-]?\d{1,3})?$/;

/** Returns the finite number that `text` spells in decimal or scientific notation, or null. */
export function parseDecimal(text: unknown): number | null {
  if (typeof text !== 'string' || !DECIMAL.test(text)) return null;
  const value = Number(text);
  // The addition turns -0 into 0.
  return Number.isFinite(value) ? value + 0 : null;
}

/** Returns null unless `text` spells an integer of at least 0 that a number can hold exactly. */
export function parseCount(text: unknown): number | null {
  const value = parseDecimal(text);
  return value !== null && Number.isSafeInteger(value) && value >= 0 ? value : null;
}
