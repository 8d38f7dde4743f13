/** The values of ztunnel 1.30 that the stand-in, its redirect rules and the tests share. */
export const ZTUNNEL_PORTS = {
  outbound: 15_001,
  plaintext: 15_006,
  tunnel: 15_008,
  dns: 15_053,
} as const;

/** The redirect rules exempt the sockets that have this mark. */
export const PROXY_MARK = 0x539;

/** Makes the stand-in remove its tunnels from the pool, as it does after five minutes without a new stream. */
export const EXPIRE_POOL_SIGNAL = 'SIGUSR2';
