/** Encodes a server's replies in its protocol, so that the product's own clients parse them. */
import { STATUS_CODES } from 'node:http';
import { encodeNodeResponse } from './cassandra-wire.ts';
import { GARBAGE } from './garbage.ts';
import { encodeControllerResponse } from './kafka-wire.ts';
import type { ServerReplies } from './server-replies.ts';
import type { ZooKeeperReplies } from './zookeeper-replies.ts';

export interface WireResponse {
  readonly bytes: Buffer;
  readonly closesConnection: boolean;
}

const GET_DATA_OPCODE = 4;
const CLOSE_SESSION_OPCODE = -11;
const CLOSED: WireResponse = { bytes: Buffer.alloc(0), closesConnection: true };

/**
 * Returns the response to one write of a client, `timeout` if the server never responds, or null if
 * the write starts no request.
 */
export function encodeResponse(
  replies: ServerReplies,
  request: Buffer,
): WireResponse | 'timeout' | null {
  const text = request.toString('latin1');
  switch (replies.protocol) {
    case 'silent':
      return 'timeout';
    case 'closed':
      return CLOSED;
    case 'garbage':
      return { bytes: Buffer.from(GARBAGE), closesConnection: true };
    case 'zookeeper':
      return /^[a-z]{4}/.test(text)
        ? { bytes: Buffer.from(replies.answerWord(text.slice(0, 4))), closesConnection: true }
        : encodeSessionResponse(replies, request);
    case 'cassandra':
      return { bytes: encodeNodeResponse(replies, request), closesConnection: false };
    case 'kafka': {
      const bytes = encodeControllerResponse(replies, request);
      return bytes === null ? CLOSED : { bytes, closesConnection: false };
    }
    case 'http': {
      const [, path] = /^(?:GET|POST) ([^ ?]+)/.exec(text) ?? [];
      if (path === undefined) return null;
      const body = replies.bodies?.[path];
      const failure = replies.bodies === null ? '401 Unauthorized' : '404 Not Found';
      const head = `HTTP/1.1 ${body === undefined ? failure : '200 OK'}\r\nContent-Length: ${body?.length ?? 0}\r\n\r\n`;
      return { bytes: Buffer.from(head + (body ?? '')), closesConnection: false };
    }
    case 'redis': {
      const encoded = text
        .split(/\*\d+\r\n/)
        .slice(1)
        .map((command) => {
          if (replies.replies === null) return '-NOAUTH Authentication required.\r\n';
          const name = command.replaceAll(/\$\d+\r\n/g, '').replaceAll('\r\n', ' ');
          if (name.startsWith('CLUSTER FAILOVER ')) {
            if (name.trim() !== 'CLUSTER FAILOVER') return '-ERR syntax error\r\n';
            replies.onFailover?.();
            return '+OK\r\n';
          }
          const reply = replies.replies[name.trim().toUpperCase()];
          return reply === undefined
            ? '-ERR unknown command\r\n'
            : `$${reply.length}\r\n${reply}\r\n`;
        });
      return { bytes: Buffer.from(encoded.join('')), closesConnection: false };
    }
    default:
      return null;
  }
}

export function encodeSidecarResponse(status: number, body: string): Buffer {
  const head = [
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
    `Content-Type: ${body.startsWith('{') ? 'application/json' : 'text/plain'}; charset=utf-8`,
    `Content-Length: ${Buffer.byteLength(body)}`,
    'Connection: close',
  ];
  return Buffer.from(`${head.join('\r\n')}\r\n\r\n${body}`);
}

/**
 * Answers a read with the node's data. Any other request, such as one that opens or closes a
 * session, is a transaction and gets an empty header.
 */
function encodeSessionResponse(
  { configNode, commitSession }: ZooKeeperReplies,
  request: Buffer,
): WireResponse | 'timeout' {
  const header = Buffer.alloc(16);
  const opcode = request.readInt32BE(8);
  const isRead = opcode === GET_DATA_OPCODE;
  if (!isRead && !commitSession()) return 'timeout';
  const body = isRead ? Buffer.concat([header, prefixLength(Buffer.from(configNode))]) : header;
  return { bytes: prefixLength(body), closesConnection: opcode === CLOSE_SESSION_OPCODE };
}

function prefixLength(bytes: Buffer): Buffer {
  const length = Buffer.alloc(4);
  length.writeInt32BE(bytes.length);
  return Buffer.concat([length, bytes]);
}
