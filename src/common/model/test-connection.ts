/** The connection with which a sidecar tests another member's election port. */
import type { MeshKind } from './link.ts';
import { getElectionPort, listPeerPorts, type Profile } from './profile.ts';

/**
 * The bytes that a test connection sends. They are the start of a TLS record of 20,480 bytes.
 * - A server without TLS waits for more, because the first field of its handshake has eight bytes.
 * - A Java server with TLS waits for the rest, because it accepts records of up to 32 KiB.
 * - A mesh proxy ends its protocol detection at once, because RFC 5246, section 6.2.3, allows only
 *   18,432 bytes. With a valid length, the proxy would wait too, and a broken path would stay open.
 */
export const TEST_PAYLOAD = Uint8Array.of(0x16, 0x03, 0x03, 0x50, 0x00, 0x01, 0x00);

/** Returns the port that the sidecars test, or null if the system has no separate port for elections. */
export function getTestedPort(profile: Profile): number | null {
  return profile.quorum.kind === 'hub' ? (getElectionPort(profile)?.ports[0] ?? null) : null;
}

/** In ambient mode, the followers also test the leader's port before a stop. */
export function listTestedPorts(profile: Profile, mesh: MeshKind): readonly number[] {
  const port = getTestedPort(profile);
  if (port === null) return [];
  return mesh === 'istio-ambient' ? listPeerPorts(profile) : [port];
}
