import { readFileSync } from 'node:fs';

/** Reads a recorded admin response, which has snake-case keys. */
export function readEnvoyFixture(name: string): string {
  return readFileSync(new URL(`../../../fixtures/envoy/${name}.json`, import.meta.url), 'utf8');
}

/** Converts a response to the spelling of `istioctl … -o json`. */
export function convertKeysToCamelCase(text: string): string {
  return text.replace(/"([a-z]+(?:_[a-z]+)+)":/g, (_, name: string) => {
    const camel = name.replace(/_([a-z])/g, (_match, letter: string) => letter.toUpperCase());
    return `"${camel}":`;
  });
}

export function parseBothSpellings(name: string): readonly unknown[] {
  const text = readEnvoyFixture(name);
  return [JSON.parse(text), JSON.parse(convertKeysToCamelCase(text))];
}
