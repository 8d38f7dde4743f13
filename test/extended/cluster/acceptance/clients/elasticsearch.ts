import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import * as z from 'zod';
import { NAME, PASSWORD, type Servers } from '../servers.ts';
import type { Lane } from '../writer.ts';

const TIMEOUT_MS = 4_000;

/** A document whose shard is unavailable has no field `found`, so the read fails and is repeated. */
const documents = z.object({ docs: z.array(z.object({ found: z.boolean() })) });

/** Returns a function that sends requests to one of the ready nodes. */
function pickNode(servers: Servers) {
  const options = {
    host: servers.pickAddress(),
    port: 9200,
    servername: NAME,
    ca: servers.certificate ?? assert.fail('the setup has no certificate'),
    auth: `elastic:${PASSWORD}`,
    headers: { 'content-type': 'application/json' },
  };
  return async (method: string, path: string, body?: object): Promise<unknown> => {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ ...options, method, path, signal: AbortSignal.timeout(TIMEOUT_MS) }, resolve)
        .on('error', reject)
        .end(JSON.stringify(body));
    });
    const content = await text(response);
    assert.ok(response.statusCode === 200 || response.statusCode === 201, content);
    return JSON.parse(content);
  };
}

export async function createIndex(servers: Servers): Promise<void> {
  const settings = { number_of_shards: 3, number_of_replicas: 1 };
  await pickNode(servers)('PUT', '/ledger', { settings }).catch((error: unknown) =>
    assert.match(String(error), /already exists/),
  );
}

export async function assertGreen(servers: Servers): Promise<void> {
  await pickNode(servers)('GET', '/_cluster/health?wait_for_status=green&timeout=1s');
}

/** The documents' IDs spread the writes of each lane over all shards. */
export function listElasticsearchLanes(servers: Servers): Lane[] {
  return ['a', 'b', 'c'].map((name) => ({
    name,
    intervalMs: 300,
    connect(key) {
      const send = pickNode(servers);
      return Promise.resolve({
        write: (value) => send('PUT', `/ledger/_doc/${key}-${value}?timeout=2s`, {}),
        async read(expected) {
          const ids = expected.map((value) => `${key}-${value}`);
          const { docs } = documents.parse(await send('POST', '/ledger/_mget', { ids }));
          return expected.filter((_, index) => docs[index]?.found);
        },
        close() {},
      });
    },
  }));
}
