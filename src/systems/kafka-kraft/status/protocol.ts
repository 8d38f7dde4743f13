/**
 * Encodes and parses the three requests of Kafka's wire protocol that show a controller's status.
 * See https://kafka.apache.org/protocol.
 */
import { RequestError } from '../../shared/status/connection.ts';
import { extractHost } from '../../shared/status/hosts.ts';

export const API_KEYS = { produce: 0, apiVersions: 18, describeQuorum: 55, describeCluster: 60 };

const CLIENT_ID = 'quorum-probe';
const METADATA_TOPIC = '__cluster_metadata';
const CONTROLLER_ENDPOINT_TYPE = 2;
const NO_TAGGED_FIELDS = 0;
const UUID_BYTES = 16;
const FEATURES_EPOCH_TAG = 1;
const FINALIZED_FEATURES_TAG = 2;

export interface KafkaRequest<Response> {
  readonly apiKey: number;
  readonly version: number;
  /** Whether the request uses the encoding with tagged fields. */
  readonly isFlexible: boolean;
  readonly body: Buffer;
  readonly readResponse: (reader: Reader) => Response;
}

/** A controller's node ID, and its host unless that is a wildcard or invalid. */
export interface Controller {
  readonly id: number;
  readonly host: string | null;
}

export interface ClusterDescription {
  readonly errorCode: number;
  readonly clusterId: string | null;
  /** -1 if there is no leader, or if the leader is not among `controllers`. */
  readonly leaderId: number;
  /** The controllers that have registered, which can include removed ones. */
  readonly controllers: readonly Controller[];
}

/** What the leader knows about a voter. An unknown offset or time is -1. */
export interface VoterProgress {
  readonly id: number;
  readonly logEndOffset: number;
  /** When the voter last had the leader's whole log, by the leader's clock. */
  readonly caughtUpAtMs: number;
}

export interface QuorumDescription {
  readonly errorCode: number;
  readonly leaderId: number;
  readonly epoch: number;
  /** The end of the committed log, or -1 until the leader has committed a record. */
  readonly highWatermark: number;
  readonly voters: readonly VoterProgress[];
  /** The brokers and controllers that have recently fetched the log without a vote. */
  readonly observerIds: readonly number[];
  /** The voters' addresses. Empty before version 2 of the request (Kafka 3.9). */
  readonly controllers: readonly Controller[];
}

/**
 * Asks for the highest version of each request, by API key. Every release answers version 0, even
 * before a SASL login.
 */
export const API_VERSIONS_REQUEST: KafkaRequest<ReadonlyMap<number, number>> = {
  apiKey: API_KEYS.apiVersions,
  version: 0,
  isFlexible: false,
  body: Buffer.alloc(0),
  readResponse(reader) {
    if (reader.readInt16() !== 0) throw createProtocolError();
    return new Map(
      reader.readItems(reader.readInt32(), () => {
        const apiKey = reader.readInt16();
        reader.skip(2); // The lowest version.
        return [apiKey, reader.readInt16()] as const;
      }),
    );
  },
};

/** The cluster-wide feature levels that a controller has loaded from the metadata log. */
export interface FinalizedFeatures {
  /** -1 until the controller has loaded the metadata. The levels are only defaults until then. */
  readonly epoch: number;
  /** The level of `metadata.version`, or null if the response has none. */
  readonly metadataVersion: number | null;
}

/** Asks for the finalized features, which ApiVersions includes since version 3. */
export const FEATURES_REQUEST: KafkaRequest<FinalizedFeatures> = {
  apiKey: API_KEYS.apiVersions,
  version: 3,
  isFlexible: true,
  // Kafka requires the name and the version of the client's software, and uses them only in metrics.
  body: Buffer.concat([
    encodeString(CLIENT_ID),
    encodeString('unknown'),
    Buffer.from([NO_TAGGED_FIELDS]),
  ]),
  readResponse(reader) {
    if (reader.readInt16() !== 0) throw createProtocolError();
    reader.readStructs(() => reader.skip(6)); // The key and the versions of each request.
    reader.skip(4); // The throttle time.
    const fields = reader.readTaggedFields();
    const features = fields.get(FINALIZED_FEATURES_TAG);
    const levels = features?.readStructs(() => {
      const feature = { name: features.readString(), level: features.readInt16() };
      features.skip(2); // The lowest level.
      return feature;
    });
    return {
      epoch: fields.get(FEATURES_EPOCH_TAG)?.readInt64() ?? -1,
      metadataVersion: levels?.find(({ name }) => name === 'metadata.version')?.level ?? null,
    };
  },
};

export const DESCRIBE_CLUSTER_REQUEST: KafkaRequest<ClusterDescription> = {
  apiKey: API_KEYS.describeCluster,
  version: 1,
  isFlexible: true,
  // The first byte declines the list of authorized operations.
  body: Buffer.from([0, CONTROLLER_ENDPOINT_TYPE, NO_TAGGED_FIELDS]),
  readResponse(reader) {
    reader.skip(4); // The throttle time.
    const errorCode = reader.readInt16();
    reader.readString(); // The error message.
    reader.skip(1); // The endpoint type.
    const clusterId = reader.readString();
    const leaderId = reader.readInt32();
    const controllers = reader.readStructs(() => {
      const controller = { id: reader.readInt32(), host: extractHost(reader.readString()) };
      reader.skip(4); // The port.
      reader.readString(); // The rack.
      return controller;
    });
    const isPrintable = /^[\w-]{1,64}$/.test(clusterId);
    return { errorCode, clusterId: isPrintable ? clusterId : null, leaderId, controllers };
  },
};

export function buildDescribeQuorumRequest(version: 1 | 2): KafkaRequest<QuorumDescription> {
  return {
    apiKey: API_KEYS.describeQuorum,
    version,
    isFlexible: true,
    // The body names one topic with partition 0. A length is encoded as the length plus one.
    body: Buffer.concat([
      Buffer.from([2]),
      encodeString(METADATA_TOPIC),
      Buffer.from([2, 0, 0, 0, 0, NO_TAGGED_FIELDS, NO_TAGGED_FIELDS, NO_TAGGED_FIELDS]),
    ]),
    readResponse: (reader) => readQuorumDescription(reader, version),
  };
}

function readQuorumDescription(reader: Reader, version: 1 | 2): QuorumDescription {
  function readErrorCode(): number {
    const code = reader.readInt16();
    if (version === 2) reader.readString(); // The error message.
    return code;
  }

  function readReplica(): VoterProgress {
    const id = reader.readInt32();
    if (version === 2) reader.skip(UUID_BYTES); // The ID of the log directory.
    const logEndOffset = reader.readInt64();
    reader.skip(8); // The time of the last fetch.
    return { id, logEndOffset, caughtUpAtMs: reader.readInt64() };
  }

  function readPartition(): Omit<QuorumDescription, 'controllers'> {
    reader.skip(4); // The partition's index.
    return {
      errorCode: readErrorCode(),
      leaderId: reader.readInt32(),
      epoch: reader.readInt32(),
      highWatermark: reader.readInt64(),
      voters: reader.readStructs(readReplica),
      observerIds: reader.readStructs(readReplica).map(({ id }) => id),
    };
  }

  function readController(): Controller {
    const id = reader.readInt32();
    const [host = null] = reader.readStructs(() => {
      reader.readString(); // The listener's name.
      const listenerHost = extractHost(reader.readString());
      reader.skip(2); // The port.
      return listenerHost;
    });
    return { id, host };
  }

  const errorCode = readErrorCode();
  if (errorCode !== 0) {
    const unknown = { leaderId: -1, epoch: -1, highWatermark: -1 };
    return { errorCode, ...unknown, voters: [], observerIds: [], controllers: [] };
  }
  const [partition] = reader
    .readStructs(() => {
      reader.readString(); // The topic's name.
      return reader.readStructs(readPartition);
    })
    .flat();
  if (partition === undefined) throw createProtocolError();
  return { ...partition, controllers: version === 2 ? reader.readStructs(readController) : [] };
}

/** Encodes a compact string of at most 126 ASCII characters, whose length fits in one byte. */
function encodeString(text: string): Buffer {
  return Buffer.concat([Buffer.from([text.length + 1]), Buffer.from(text)]);
}

export function encodeRequest(request: KafkaRequest<unknown>, correlationId: number): Buffer {
  const header = Buffer.alloc(14);
  const tags = Buffer.from(request.isFlexible ? [NO_TAGGED_FIELDS] : []);
  const frame = Buffer.concat([header, Buffer.from(CLIENT_ID), tags, request.body]);
  frame.writeInt32BE(frame.length - 4, 0);
  frame.writeInt16BE(request.apiKey, 4);
  frame.writeInt16BE(request.version, 6);
  frame.writeInt32BE(correlationId, 8);
  frame.writeInt16BE(CLIENT_ID.length, 12);
  return frame;
}

/** Parses one response. Returns undefined if it is incomplete, and throws if it is invalid. */
export function parseResponse<Response>(
  request: KafkaRequest<Response>,
  correlationId: number,
  received: Buffer,
  maxBytes: number,
): Response | undefined {
  if (received.length < 4) return undefined;
  // The length is checked at once, because waiting for the rest of a response in another protocol
  // would end in a timeout.
  const end = 4 + received.readUInt32BE(0);
  if (end > maxBytes) throw createProtocolError();
  if (received.length < end) return undefined;
  const reader = createReader(received.subarray(4, end));
  if (reader.readInt32() !== correlationId) throw createProtocolError();
  // The header of an ApiVersions response has the oldest format, so that every client can read it.
  if (request.isFlexible && request.apiKey !== API_KEYS.apiVersions) reader.readTaggedFields();
  return request.readResponse(reader);
}

function createProtocolError(): RequestError {
  return new RequestError('not-understood', 'the response is not a valid Kafka response');
}

interface Reader {
  skip(length: number): void;
  /** Returns a reader for the value of each tagged field, by tag. */
  readTaggedFields(): ReadonlyMap<number, Reader>;
  readInt16(): number;
  readInt32(): number;
  readInt64(): number;
  /** Reads a compact string. A null string becomes an empty one. */
  readString(): string;
  readItems<Item>(count: number, readItem: () => Item): Item[];
  /** Reads a compact array of structures, each of which ends with tagged fields. */
  readStructs<Item>(readFields: () => Item): Item[];
}

/** Creates a reader that throws instead of reading past the end of `bytes`. */
function createReader(bytes: Buffer): Reader {
  let offset = 0;

  /** Moves past `length` bytes and returns their offset. */
  function advance(length: number): number {
    if (length > bytes.length - offset) throw createProtocolError();
    offset += length;
    return offset - length;
  }

  function readVarint(): number {
    let value = 0;
    for (let shift = 0; shift < 35; shift += 7) {
      const byte = bytes.readUInt8(advance(1));
      value += (byte & 0x7f) * 2 ** shift;
      if (byte < 0x80) return value;
    }
    throw createProtocolError();
  }

  function readCompactLength(): number {
    return Math.max(0, readVarint() - 1);
  }

  function readItems<Item>(count: number, readItem: () => Item): Item[] {
    if (count < 0 || count > bytes.length - offset) throw createProtocolError();
    return Array.from({ length: count }, readItem);
  }

  function readTaggedFields(): ReadonlyMap<number, Reader> {
    return new Map(
      readItems(readVarint(), () => {
        const tag = readVarint();
        const start = advance(readVarint());
        return [tag, createReader(bytes.subarray(start, offset))] as const;
      }),
    );
  }

  return {
    skip: advance,
    readTaggedFields,
    readInt16: () => bytes.readInt16BE(advance(2)),
    readInt32: () => bytes.readInt32BE(advance(4)),
    readInt64: () => Number(bytes.readBigInt64BE(advance(8))),
    readString() {
      const start = advance(readCompactLength());
      return bytes.toString('utf8', start, offset);
    },
    readItems,
    readStructs: (readFields) =>
      readItems(readCompactLength(), () => {
        const item = readFields();
        readTaggedFields();
        return item;
      }),
  };
}
