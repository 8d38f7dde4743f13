import { parseCount } from './numbers.ts';

/**
 * Returns the value at a path in parsed JSON, or undefined. Each key also matches its camel-case
 * form, because Envoy prints `socket_address` while `istioctl` prints `socketAddress`.
 */
export function getField(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce<unknown>(
    (inner, name) => getOwnProperty(inner, name) ?? getOwnProperty(inner, toCamelCase(name)),
    value,
  );
}

export function getString(value: unknown, ...path: readonly string[]): string | null {
  const found = getField(value, ...path);
  return typeof found === 'string' ? found : null;
}

/**
 * Returns the non-negative integer at `path`, or null. A number in a string is also accepted, because
 * protobuf encodes 64-bit integers as strings in JSON.
 */
export function getNonNegativeInteger(value: unknown, ...path: readonly string[]): number | null {
  const found = getField(value, ...path);
  return parseCount(typeof found === 'number' ? String(found) : found);
}

/**
 * Returns a protobuf integer, which is omitted from the JSON if it is zero. Returns null if the field
 * is present but is not a non-negative integer.
 */
export function getIntegerOrZero(value: unknown, name: string): number | null {
  return getField(value, name) === undefined ? 0 : getNonNegativeInteger(value, name);
}

export function getList(value: unknown, ...path: readonly string[]): readonly unknown[] {
  const found = getField(value, ...path);
  return Array.isArray(found) ? found : [];
}

/**
 * Returns the array in the top-level field `name`, such as `configs` in `{"configs": [...]}`, or
 * null if there is none. `{}` gives an empty array, because Envoy omits empty arrays from its JSON.
 */
export function getTopLevelArray(value: unknown, name: string): readonly unknown[] | null {
  const found = getField(value, name);
  if (Array.isArray(found)) return found;
  const isEmpty = typeof value === 'object' && value !== null && Object.keys(value).length === 0;
  return isEmpty && !Array.isArray(value) ? [] : null;
}

function getOwnProperty(value: unknown, name: string): unknown {
  if (typeof value !== 'object' || value === null) return undefined;
  return Object.getOwnPropertyDescriptor(value, name)?.value;
}

function toCamelCase(name: string): string {
  return name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

/** Parses JSON, and returns null if the text is invalid. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
