import { SHARED_QUORUM_FIELDS } from '../../common/model/member-report.ts';
import type { Report } from '../../common/model/report.ts';
import { memoizeLast } from '../../common/util/pure/collections.ts';

/** Returns the part of a report that other members' sidecars read, as one line of JSON. */
export const serializePeerView = memoizeLast(
  (report: Report): Buffer =>
    Buffer.from(`${JSON.stringify({ ...selectFieldsForPeers(report), at: report.at })}\n`),
);

/** Returns a string that changes if anything in the peer view changes, other than its timestamp. */
export const fingerprintPeerView = memoizeLast((report: Report): string =>
  JSON.stringify(selectFieldsForPeers(report)),
);

/**
 * Reduces a report to the fields that `agent/evidence/peers/peer-report.ts` reads, except for the timestamp. The
 * result has no counters or durations, so it changes only if the member's state changes.
 */
function selectFieldsForPeers(report: Report): object {
  const { schemaVersion, member, role, inQuorum, ready, verdict, quorum, stopping } = report;
  const shared = Object.fromEntries(SHARED_QUORUM_FIELDS.map((name) => [name, quorum[name]]));
  return {
    schemaVersion,
    member,
    role,
    inQuorum,
    ready,
    verdict,
    stopping: stopping && { state: stopping.state },
    quorum: { size: quorum.size, votes: quorum.votes, ...shared },
    ensemble: { voters: report.ensemble.voters },
    mesh: { kind: report.mesh.kind },
    links: report.links.map((link) => ({ role: link.role, peer: link.peer, state: link.state })),
    peers: report.peers.map(({ name, addresses, reach, status }) => ({
      name,
      addresses,
      reach,
      status,
    })),
  };
}
