/** The parts of Cassandra's native protocol, version 4, that a status request needs (`native_protocol_v4.spec`). */
import {
  createResponseTooLargeError,
  prefixLength,
  RequestError,
} from '../../shared/status/connection.ts';

const VERSION = { request: 0x04, response: 0x84 };
const HEADER_BYTES = 9;
const WARNING_FLAG = 0x08;
const OPCODES = {
  error: 0x00,
  startup: 0x01,
  ready: 0x02,
  authenticate: 0x03,
  query: 0x07,
  result: 0x08,
  authResponse: 0x0f,
  authSuccess: 0x10,
};
const CONSISTENCY_ONE = 1;
const SKIP_METADATA_FLAG = 0x02;
const ROWS_RESULT = 2;
/** The server sets this flag even if it omits the metadata that the flag describes. */
const SAME_TABLE_FLAG = 0x01;
const NO_METADATA_FLAG = 0x04;

/** The values of one row in the order of the query's columns. A missing value is empty. */
export type Row = readonly Buffer[];

export type CassandraResponse =
  | { readonly kind: 'ready' }
  | { readonly kind: 'login-required'; readonly authenticator: string }
  | { readonly kind: 'rows'; readonly rows: readonly Row[] }
  | { readonly kind: 'error'; readonly code: number; readonly message: string };

export const STARTUP_REQUEST = encodeFrame(
  OPCODES.startup,
  Buffer.from('\x00\x01\x00\x0bCQL_VERSION\x00\x053.0.0'),
);

/** `MutualTlsAuthenticator` asks for a login, but ignores its content and checks the client certificate. */
export const EMPTY_LOGIN = encodeFrame(OPCODES.authResponse, prefixLength(Buffer.alloc(0)));

/** Encodes a login with SASL PLAIN, which `PasswordAuthenticator` expects. */
export function encodeLogin(username: string, password: string): Buffer {
  return encodeFrame(OPCODES.authResponse, prefixLength(Buffer.from(`\0${username}\0${password}`)));
}

export function encodeQuery(statement: string): Buffer {
  const parameters = Buffer.of(0, CONSISTENCY_ONE, SKIP_METADATA_FLAG);
  return encodeFrame(
    OPCODES.query,
    Buffer.concat([prefixLength(Buffer.from(statement)), parameters]),
  );
}

function encodeFrame(opcode: number, body: Buffer): Buffer {
  return Buffer.concat([Buffer.of(VERSION.request, 0, 0, 0, opcode), prefixLength(body)]);
}

/** Returns undefined until the frame is complete. Throws a `RequestError` if it is invalid. */
export function parseResponse(received: Buffer, maxBytes: number): CassandraResponse | undefined {
  if (received.length > 0 && received[0] !== VERSION.response) throw createInvalidResponseError();
  if (received.length < HEADER_BYTES) return undefined;
  const end = HEADER_BYTES + received.readUInt32BE(5);
  if (end > maxBytes) throw createResponseTooLargeError(maxBytes);
  if (received.length < end) return undefined;
  const body = createReader(received.subarray(HEADER_BYTES, end));
  if (received.readUInt8(1) & WARNING_FLAG)
    for (let left = body.readShort(); left > 0; left -= 1) body.readString();
  switch (received.readUInt8(4)) {
    case OPCODES.ready:
    case OPCODES.authSuccess:
      return { kind: 'ready' };
    case OPCODES.authenticate:
      return { kind: 'login-required', authenticator: body.readString() };
    case OPCODES.error:
      return { kind: 'error', code: body.readInt(), message: body.readString() };
    case OPCODES.result:
      return { kind: 'rows', rows: readRows(body) };
    default:
      throw createInvalidResponseError();
  }
}

function readRows(body: ReturnType<typeof createReader>): Row[] {
  if (body.readInt() !== ROWS_RESULT || (body.readInt() & ~SAME_TABLE_FLAG) !== NO_METADATA_FLAG)
    throw createInvalidResponseError();
  const columnCount = body.readInt();
  if (columnCount < 1) throw createInvalidResponseError();
  // Each value takes at least four bytes, so a false count ends at the end of the frame.
  const rows: Buffer[][] = [];
  for (let left = body.readInt(); left > 0; left -= 1) {
    const row: Buffer[] = [];
    while (row.length < columnCount) row.push(body.readValue());
    rows.push(row);
  }
  return rows;
}

function createReader(bytes: Buffer) {
  let offset = 0;
  function take(count: number): Buffer {
    if (offset + count > bytes.length) throw createInvalidResponseError();
    offset += count;
    return bytes.subarray(offset - count, offset);
  }
  const readShort = (): number => take(2).readUInt16BE();
  const readInt = (): number => take(4).readInt32BE();
  return {
    readShort,
    readInt,
    readString: (): string => take(readShort()).toString(),
    readValue: (): Buffer => take(Math.max(0, readInt())),
  };
}

export function createInvalidResponseError(): RequestError {
  return new RequestError('not-understood', "the response is not in Cassandra's native protocol");
}
