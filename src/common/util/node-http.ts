import type * as Http from 'node:http';
import type * as Https from 'node:https';
import { createRequire } from 'node:module';

/**
 * `node:http`, loaded with `require`. An `import` evaluates all lazy exports, which since Node.js
 * 24 loads undici and costs 2.4 MiB of heap that the sidecar does not need.
 */
export const http: typeof Http = createRequire(import.meta.url)('node:http');

/** Loads `node:https` on first use. */
export function loadHttps(): typeof Https {
  return createRequire(import.meta.url)('node:https');
}
