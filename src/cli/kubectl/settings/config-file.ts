import { parse } from 'yaml';
import type { ServerConfigSetting } from '../../shared/from-settings.ts';
import { parseCommand } from './command.ts';
import { parseLines } from './lines.ts';
import { createSetting, unescapeProperties } from './setting.ts';

/**
 * Only this many characters of each ConfigMap entry are parsed. Configuration files are shorter,
 * but a ConfigMap can also contain long scripts and certificates.
 */
const MAX_FILE_LENGTH = 262_144;

/**
 * Extracts settings from a configuration file. It understands YAML, JSON, XML, blocks in braces,
 * and lines of the form `key=value`, `key: value` or `key value`. Nested keys are joined with dots.
 */
export function parseConfigFile(whole: string): ServerConfigSetting[] {
  const text = whole.slice(0, MAX_FILE_LENGTH);
  const value = tryParseYaml(text);
  // A file that is not YAML or JSON may be a server's configuration or a start script.
  return typeof value === 'object' && value !== null
    ? flattenDocument(value, [])
    : [...parseLines(unescapeProperties(text)), ...parseCommand([text])];
}

function tryParseYaml(text: string): unknown {
  try {
    return parse(text, { logLevel: 'error' });
  } catch {
    return null;
  }
}

function flattenDocument(value: unknown, path: readonly string[]): ServerConfigSetting[] {
  if (Array.isArray(value)) {
    return value.every((one) => typeof one !== 'object')
      ? [createSetting(path.join('.'), value.join(','))]
      : value.flatMap((one) => flattenDocument(one, path));
  }
  if (typeof value !== 'object' || value === null)
    return [createSetting(path.join('.'), String(value ?? ''))];
  return Object.entries(value).flatMap(([key, inner]) => flattenDocument(inner, [...path, key]));
}
