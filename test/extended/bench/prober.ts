/**
 * `prober.ts INTERVAL_MS URL…` requests each URL periodically over a new connection, as the kubelet
 * does.
 */
import { get } from 'node:http';
import { untilStdinEnds } from '../../support/programs.ts';

const KUBELET_HEADERS = { 'User-Agent': 'kube-probe/1.36', Accept: '*/*' };

const [intervalMs, ...urls] = process.argv.slice(2);
setInterval(() => {
  for (const url of urls) {
    const headers = url.endsWith('/metrics') ? {} : KUBELET_HEADERS;
    get(url, { agent: false, headers }, (response) => response.resume()).on('error', (error) => {
      process.stderr.write(`${url}: ${error.message}\n`);
    });
  }
}, Number(intervalMs));
await untilStdinEnds();
process.exit(0);
