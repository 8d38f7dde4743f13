/** Names the race between a new leader and its followers in Istio's ambient mode. */
import type { Evaluation } from '../../../quorum/evaluation.ts';
import type { CauseAndRemedy, FindingWithoutSeverity } from '../finding.ts';
import { appearsIsolated, hasQuorumTls } from '../peer-facts.ts';

const ALREADY_ENABLED =
  "If it is enabled already, set --members-file to the server's configuration. The finding then clears after the server's next start.";

export function detectSlowAmbientElections(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { sockets, settings, size } = evaluation;
  const remedy = settings.profile.advice.ambientElections;
  if (sockets.mesh.kind !== 'istio-ambient' || remedy === undefined || size === 1) return null;
  const hasTls = hasQuorumTls(evaluation);
  if (hasTls) return null;
  return {
    code: 'slow-elections',
    certainty: hasTls === false ? 'confirmed' : 'suspected',
    summary:
      "A leader election can stop writes for 20 s or more in Istio's ambient mode, unless the members use quorum TLS.",
    evidence: [
      'ztunnel listens in this pod, and nothing that was read shows that the running server uses quorum TLS',
    ],
    cause:
      "In Istio's ambient mode, ztunnel accepts a follower's connection before the new leader listens, and then closes it. The follower gives up, and the leader waits for it until a timeout expires (slow-elections).",
    remedy: hasTls === false ? remedy : `${remedy} ${ALREADY_ENABLED}`,
  };
}

/** Extends the explanation of a missing quorum, unless the server is hung or isolated. */
export function addElectionRace(
  explanation: CauseAndRemedy,
  evaluation: Evaluation,
): CauseAndRemedy {
  const race = detectSlowAmbientElections(evaluation);
  const hasOtherCause = evaluation.history.isServerHung || appearsIsolated(evaluation);
  if (race === null || hasOtherCause) return explanation;
  return {
    ...explanation,
    cause: `${explanation.cause} A follower may also have lost a race with the new leader. ${race.cause}`,
    remedy: `${explanation.remedy} If the quorum returns by itself, the race is the likely cause. ${race.remedy}`,
  };
}
