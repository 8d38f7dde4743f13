/**
 * `reader.ts ORIGIN N` simulates N browser tabs that show the status page and receive its live
 * updates. It prints `open` once all streams have started, and runs until its parent stops it.
 */
import { get, type IncomingMessage } from 'node:http';
import { untilStdinEnds } from '../support/programs.ts';

const [origin = '', count] = process.argv.slice(2);

const tabs = Array.from({ length: Number(count) }, async () => {
  const page = await answer('/');
  page.resume();
  const stream = await answer('/api/v1/stream');
  if (stream.statusCode !== 200) throw new Error(`the stream answered ${stream.statusCode}`);
  stream.resume();
});
await Promise.all(tabs);
process.stdout.write('open\n');
await untilStdinEnds();
process.exit();

function answer(path: string): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    get(`${origin}${path}`, { agent: false }, resolve).on('error', reject);
  });
}
