import type { PeerResponse } from '../../../common/model/evidence.ts';
import type { MeshKind } from '../../../common/model/link.ts';
import type { PeerSidecarsState } from '../../../common/model/vocabulary.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { AMBIENT_TUNNEL_ADVICE, MESH_HINT_BY_KIND } from '../../../common/problems/mesh-advice.ts';
import { truncateList } from '../../../common/util/pure/lists.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import type { CauseAndRemedy, FindingWithoutSeverity } from './finding.ts';

const CONNECTION_FAILURES: ReadonlySet<PeerResponse['kind']> = new Set([
  'reset',
  'refused',
  'no-route',
  'timeout',
]);

function listResponses({ observation }: Evaluation): [string, PeerResponse][] {
  const answers = [...(observation.queryResults.peers?.answer.answers ?? [])];
  return answers.filter(([, { kind }]) => kind !== 'not-asked');
}

/** Summarizes the latest requests to the other members' sidecars. */
export function getPeerSidecarsState(evaluation: Evaluation): PeerSidecarsState {
  const responses = listResponses(evaluation);
  if (responses.length === 0) return 'not-asked';
  return responses.every(([, { kind }]) => CONNECTION_FAILURES.has(kind))
    ? 'unreachable'
    : 'reachable';
}

/** The failures point to the sidecars' port only while the server's own connections work. */
export function detectUnreachablePeerSidecars(
  evaluation: Evaluation,
): FindingWithoutSeverity | null {
  const isInQuorum = evaluation.quorumStatus.inQuorum.kind === 'in';
  if (!isInQuorum || getPeerSidecarsState(evaluation) !== 'unreachable') return null;
  const { cause, remedy } = explainUnreachableSidecars(evaluation.sockets.mesh.kind);
  return {
    code: 'peer-sidecars-unreachable',
    certainty: 'confirmed',
    summary: `No other member's quorum-probe sidecar answers, although the quorum works. ${UNREACHABLE_SIDECARS_IMPACT}`,
    evidence: truncateList(
      listResponses(evaluation).map(
        ([name, { kind }]) => `request to the sidecar of ${name}: ${kind}`,
      ),
    ),
    cause: `${cause} The other pods may also have no sidecar yet.`,
    remedy,
  };
}

export const UNREACHABLE_SIDECARS_IMPACT =
  '--ask peers has no effect, so /stop-allowed cannot confirm that the other members work. It holds a stop while it waits for their reports, and a stop that it releases without them is not known to be safe.';

export function explainUnreachableSidecars(mesh: MeshKind): CauseAndRemedy {
  if (mesh === 'istio-ambient') {
    return {
      cause: "The mesh probably blocks the sidecars' port.",
      remedy: `Look for the sidecars' port (4888 by default) in the log of ztunnel on the members' nodes. ${MESH_HINT_BY_KIND.AuthorizationPolicy} ${AMBIENT_TUNNEL_ADVICE}`,
    };
  }
  return mesh === 'none' || mesh === 'unknown'
    ? {
        cause: "A NetworkPolicy or a firewall probably blocks the sidecars' port.",
        remedy: formatFindingRemedy('peer-sidecars-unreachable'),
      }
    : {
        cause:
          "The mesh probably blocks the sidecars' port. STRICT mutual TLS does that if no Service lists the port.",
        remedy: `Add {name: tcp-probe, port: 4888} to the ports of the headless Service, which needs no restart. Or add 4888 to the pods' annotation traffic.sidecar.istio.io/excludeInboundPorts, but do not do both. Every NetworkPolicy that applies must also allow the port. ${MESH_HINT_BY_KIND.AuthorizationPolicy}`,
      };
}
