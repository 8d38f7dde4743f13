/**
 * Usage: `write-metadata.ts LEADER KEY_STORE MEGABYTES`. Fills the metadata log by changing a
 * broker setting many times, and prints `done` or the error.
 */
import { readFileSync } from 'node:fs';
import type { KafkaRequest } from '../../../../../src/systems/kafka-kraft/status/protocol.ts';
import {
  encodeRequest,
  parseResponse,
} from '../../../../../src/systems/kafka-kraft/status/protocol.ts';
import { openConnection } from '../../../../../src/systems/shared/status/connection.ts';

const INCREMENTAL_ALTER_CONFIGS = 44;
const VALUE_BYTES = 25_000;
const MAX_BYTES = 65_536;

const [host = '', keyStore = '', megabytes = ''] = process.argv.slice(2);
const pem = readFileSync(keyStore, 'utf8');
const tls = { ca: pem, cert: pem, key: pem, serverName: 'kafka', isUnverified: false };

function encodeString(text: string): Buffer {
  return Buffer.concat([Buffer.from([text.length >> 8, text.length & 0xff]), Buffer.from(text)]);
}

/** Builds a request that sets a default for all brokers. Its response is the error code. */
function buildRequest(value: string): KafkaRequest<number> {
  return {
    apiKey: INCREMENTAL_ALTER_CONFIGS,
    version: 0,
    isFlexible: false,
    body: Buffer.concat([
      // One resource of the type "broker" with an empty name, and one setting.
      Buffer.from([0, 0, 0, 1, 4, 0, 0, 0, 0, 0, 1]),
      encodeString('lab.padding'),
      Buffer.from([0]), // The operation "set".
      encodeString(value),
      Buffer.from([0]), // The request is not a dry run.
    ]),
    readResponse(reader) {
      reader.skip(8); // The throttle time and the number of results.
      return reader.readInt16();
    },
  };
}

async function writeMetadata(): Promise<string> {
  const client = { tls, authorization: null };
  const target = { host, port: 9093, client, timeoutMs: 30_000, maxBytes: MAX_BYTES };
  const connection = openConnection(target);
  for (let index = 0; index * VALUE_BYTES < Number(megabytes) * 1e6; index += 1) {
    const request = buildRequest(String(index).padEnd(VALUE_BYTES, 'x'));
    const errorCode = await connection.request(encodeRequest(request, index), (received) =>
      parseResponse(request, index, received, MAX_BYTES),
    );
    if (errorCode !== 0) return `error code ${errorCode}`;
  }
  return 'done';
}

process.stdout.write(`${await writeMetadata().catch(String)}\n`);
