/** A fake probe that always serves the report in FAKE_REPORT. It is JavaScript so that it starts quickly. */
import { createServer } from 'node:http';

const listen = process.argv.find((argument) => argument.startsWith('--listen=')) ?? '';
const [, host, port] = /^--listen=(.*):(\d+)$/.exec(listen) ?? [];
const server = createServer((_request, response) => response.end(process.env['FAKE_REPORT']));
server.listen(Number(port), host);
process.on('SIGTERM', () => process.exit(0));
