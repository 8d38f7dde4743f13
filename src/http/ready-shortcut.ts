/**
 * Answers the kubelet's readiness probe without the HTTP parser and Express if the member is ready.
 * The probe arrives every second, and would otherwise take a quarter of the sidecar's CPU time.
 */
import type { SidecarStateReader } from '../model/agent-view.ts';
import { SECURITY_HEADERS } from './app.ts';
import { isReady } from './health.ts';

/** Any other header or query parameter could change the response, so Express handles it. */
const PLAIN_PROBE =
  /^GET \/readyz HTTP\/1\.1\r\nHost: [!-~]+\r\n(?:(?:User-Agent|Connection|Accept-Encoding): [ -~]*\r\n|Accept: \*\/\*\r\n){0,4}\r\n$/;

const HEAD = [
  'HTTP/1.1 200 OK',
  ...Object.entries(SECURITY_HEADERS).map(([name, value]) => `${name}: ${value}`),
  'Content-Type: text/plain; charset=utf-8',
  'Content-Length: 2',
].join('\r\n');

/** Returns a function that gives the same bytes as Express would, or null for any other request. */
export function createReadyShortcut(view: SidecarStateReader): (request: string) => string | null {
  return (request) =>
    PLAIN_PROBE.test(request) && isReady(view, view.report())
      ? `${HEAD}\r\nDate: ${new Date().toUTCString()}\r\nConnection: close\r\n\r\nok`
      : null;
}
