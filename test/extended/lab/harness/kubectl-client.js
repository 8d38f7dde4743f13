/**
 * Usage: `kubectl-client.js SOCKET ARGUMENT…`. Acts as kubectl by passing its arguments to the server
 * in `kubectl-server.ts`. The file is JavaScript because loading TypeScript would slow down each call.
 */
import { request } from 'node:http';
import { text } from 'node:stream/consumers';

const [socketPath, ...args] = process.argv.slice(2);
const input = args.includes('-f') ? await text(process.stdin) : '';

request({ socketPath, method: 'POST' }, (response) => {
  const hasFailed = response.statusCode !== 200;
  process.exitCode = hasFailed ? 1 : 0;
  response.pipe(hasFailed ? process.stderr : process.stdout);
}).end(JSON.stringify({ args, input }));
