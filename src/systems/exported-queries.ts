/**
 * The fingerprints of the HTTP status queries that releases have exported, by profile.
 * `test/released/stored.test.ts` prints any that is missing.
 */
export const EXPORTED_STATUS_QUERIES: Readonly<Record<string, readonly number[]>> = {
  consul: [0x8ab79aad, 0x754009bd],
  elasticsearch: [
    0x5ee3d9e3, 0x2f937036, 0x169e4e24, 0x88999fd5, 0xe349e984, 0xf14d8e63, 0x91771522, 0x4dbfadb6,
    0xd100ba61,
  ],
  etcd: [0x4b07977e, 0x285cd737, 0x855613b1, 0x84ee3665, 0xb618c507],
  nats: [0x7abe53c2, 0x28d3c910],
  nifi: [0x3d4ada6f, 0xe5455197, 0xc722cb03, 0xc33d40cd],
  opensearch: [
    0x5ee3d9e3, 0x2f937036, 0x169e4e24, 0x88999fd5, 0xe349e984, 0xf14d8e63, 0x91771522, 0x4dbfadb6,
    0xd100ba61,
  ],
  vault: [0x33b15e75, 0x7ebf9a9d, 0xde329221],
};
