/** A fake probe that always reports a healthy ensemble. The demo must fail with it. */
import { createServer } from 'node:http';
import { STATES } from '../http/page/states.ts';

const listen = process.argv.find((argument) => argument.startsWith('--listen=')) ?? '';
const [, host, port] = /^--listen=(.*):(\d+)$/.exec(listen) ?? [];
const server = createServer((_request, response) =>
  response.end(JSON.stringify(STATES.leader.report)),
);
server.listen(Number(port), host);
process.on('SIGTERM', () => process.exit(0));
