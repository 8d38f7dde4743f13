/**
 * A bare HTTP server for comparison. Arguments: PORT and INTERVAL_MS. It reads both socket tables
 * at that interval without parsing them, or never if the interval is 0.
 */
import { createServer } from 'node:http';
import { untilStdinEnds } from '../support/programs.ts';
import { readBare } from './floor.ts';

const [port, intervalMs] = process.argv.slice(2).map(Number);
createServer((_request, response) => response.end('ok\n')).listen(port);
if (intervalMs !== undefined && intervalMs > 0) setInterval(readBare, intervalMs);
await untilStdinEnds();
process.exit(0);
