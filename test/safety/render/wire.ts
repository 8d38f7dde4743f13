/** Encodes a server's replies in its protocol, so that the product's own clients parse them. */
import { STATUS_CODES } from 'node:http';
import { encodeControllerResponse } from './kafka-wire.ts';
import type { ServerReplies } from './server-replies.ts';

export interface WireResponse {
  readonly bytes: Buffer;
  readonly closesConnection: boolean;
}

const GET_DATA_OPCODE = 4;

/** Returns the response to one write of a client, or null if the write starts no request. */
export function encodeResponse(replies: ServerReplies, request: Buffer): WireResponse | null {
  const text = request.toString('latin1');
  switch (replies.protocol) {
    case 'zookeeper':
      return text.startsWith('srvr')
        ? { bytes: Buffer.from(replies.srvr), closesConnection: true }
        : { bytes: encodeZooKeeperReply(replies.configNode, request), closesConnection: false };
    case 'kafka':
      return { bytes: encodeControllerResponse(replies, request), closesConnection: false };
    case 'http': {
      const [, path] = /^(?:GET|POST) ([^ ?]+)/.exec(text) ?? [];
      if (path === undefined) return null;
      const body = replies.bodies[path];
      const head = `HTTP/1.1 ${body === undefined ? '404 Not Found' : '200 OK'}\r\nContent-Length: ${body?.length ?? 0}\r\n\r\n`;
      return { bytes: Buffer.from(head + (body ?? '')), closesConnection: false };
    }
    case 'redis': {
      const encoded = text
        .split(/\*\d+\r\n/)
        .slice(1)
        .map((command) => {
          const name = command.replaceAll(/\$\d+\r\n/g, '').replaceAll('\r\n', ' ');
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

/** Answers a read with the node's data, and any other request with an empty header. */
function encodeZooKeeperReply(configNode: string, request: Buffer): Buffer {
  const header = Buffer.alloc(16);
  const isRead = request.readInt32BE(8) === GET_DATA_OPCODE;
  return prefixLength(
    isRead ? Buffer.concat([header, prefixLength(Buffer.from(configNode))]) : header,
  );
}

function prefixLength(bytes: Buffer): Buffer {
  const length = Buffer.alloc(4);
  length.writeInt32BE(bytes.length);
  return Buffer.concat([length, bytes]);
}
