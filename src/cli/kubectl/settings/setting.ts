import type { ServerConfigSetting } from '../../shared/from-settings.ts';

/**
 * Creates a setting with a normalized key, so that `CLIENT_PORT`, `--client-port` and Java's
 * `-Dclient.port` all have the key `client.port`.
 */
export function createSetting(name: string, value: string): ServerConfigSetting {
  const bare = name.replace(/^-[A-Z](?=[a-z])|^-+/, '');
  return { name, key: bare.replace(/[_-]/g, '.').toLowerCase(), value: unescapeProperties(value) };
}

/** Joins continued lines and resolves the escapes that `java.util.Properties` writes, such as `host\:2888`. */
export function unescapeProperties(text: string): string {
  return text
    .replace(/\\\r?\n[ \t]*/g, '')
    .replace(/\\u([\da-f]{4})/gi, (_, code: string) =>
      String.fromCharCode(Number.parseInt(code, 16)),
    )
    .replace(/\\{1,2}([:=;,])/g, '$1');
}
