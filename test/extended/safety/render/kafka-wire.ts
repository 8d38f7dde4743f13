/** Encodes the responses of a KRaft controller, in the versions that Kafka 3.7 supports. */

export interface ControllerReplies {
  readonly protocol: 'kafka';
  /** A listener with SASL closes the connection at any other request than ApiVersions. */
  readonly requiresSasl: boolean;
  /** The controllers' hosts. The index is the node ID. */
  readonly hosts: readonly string[];
  /** -1 if the controller knows no leader. */
  readonly leaderId: number;
  /** The progress of each voter, or null if the controller is not the leader. */
  readonly voters: readonly { readonly id: number; readonly isCaughtUp: boolean }[] | null;
}

const API_VERSIONS = 18;
const DESCRIBE_QUORUM = 55;
const DESCRIBE_CLUSTER = 60;
const NOT_LEADER = 6;
const LOG_END_OFFSET = 5_000;
const NOW_MS = 1_000_000;
const NO_TAGS = '00';

/** Returns null if the controller closes the connection. */
export function encodeControllerResponse(
  replies: ControllerReplies,
  request: Buffer,
): Buffer | null {
  if (replies.requiresSasl && request.readInt16BE(4) !== API_VERSIONS) return null;
  const message = request.toString('hex', 8, 12) + encodeBody(replies, request.readInt16BE(4));
  return Buffer.from(encodeInt(message.length / 2, 4) + message, 'hex');
}

function encodeBody({ hosts, leaderId, voters }: ControllerReplies, apiKey: number): string {
  const noError = encodeInt(0, 2);
  if (apiKey === API_VERSIONS) {
    const apis = [DESCRIBE_QUORUM, DESCRIBE_CLUSTER].map(
      (key) => encodeInt(key, 2) + encodeInt(0, 2) + encodeInt(1, 2),
    );
    return [noError, encodeInt(apis.length, 4), ...apis].join('');
  }
  if (apiKey === DESCRIBE_CLUSTER) {
    const controllers = hosts.map(
      (host, id) => encodeInt(id, 4) + encodeString(host) + encodeInt(9093, 4) + encodeString(''),
    );
    return [
      ...[NO_TAGS, encodeInt(0, 4), noError, encodeString(''), encodeInt(2, 1)],
      ...[encodeString('cluster'), encodeInt(leaderId, 4), encodeStructs(controllers)],
      ...[encodeInt(0, 4), NO_TAGS],
    ].join('');
  }
  const replicas = (voters ?? []).map(({ id, isCaughtUp }) =>
    [
      ...[encodeInt(id, 4), encodeInt(isCaughtUp ? LOG_END_OFFSET : 0, 8)],
      ...[encodeInt(NOW_MS, 8), encodeInt(isCaughtUp ? NOW_MS : 0, 8)],
    ].join(''),
  );
  const partition = [
    ...[encodeInt(0, 4), encodeInt(voters === null ? NOT_LEADER : 0, 2), encodeInt(leaderId, 4)],
    ...[encodeInt(1, 4), encodeInt(LOG_END_OFFSET, 8), encodeStructs(replicas), encodeStructs([])],
  ].join('');
  const topic = encodeString('__cluster_metadata') + encodeStructs([partition]);
  return [NO_TAGS, noError, encodeStructs([topic]), NO_TAGS].join('');
}

function encodeInt(value: number, bytes: number): string {
  return BigInt.asUintN(8 * bytes, BigInt(value))
    .toString(16)
    .padStart(2 * bytes, '0');
}

/** Encodes a string of at most 126 bytes, whose length fits in one byte. */
function encodeString(text: string): string {
  return encodeInt(text.length + 1, 1) + Buffer.from(text).toString('hex');
}

function encodeStructs(structs: readonly string[]): string {
  return encodeInt(structs.length + 1, 1) + structs.map((fields) => fields + NO_TAGS).join('');
}
