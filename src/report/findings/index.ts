import type { FindingCode } from '../../model/findings.ts';
import type { Finding, NodeLoad } from '../../model/report.ts';
import { holdsFor } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { detectIsolatedMember } from './ensemble.ts';
import { type Detector, type FindingDraft, finalizeFindings } from './finding.ts';
import { LINK_DETECTORS } from './links.ts';
import { MEMBER_DETECTORS } from './members.ts';
import { MESH_DETECTORS } from './mesh.ts';
import { NETWORK_DETECTORS } from './network.ts';
import { countLinksUp, quorumFindings } from './quorum.ts';
import { SERVER_DETECTORS } from './server.ts';

/** Every cause that is looked for. The order in reports is the catalogue's. */
const FINDS: readonly Detector[] = [
  ...quorumFindings,
  ...SERVER_DETECTORS,
  ...LINK_DETECTORS,
  ...NETWORK_DETECTORS,
  ...MEMBER_DETECTORS,
  ...MESH_DETECTORS,
  detectIsolatedMember,
];

/** Every cause that the scene, and the members together, show; the one to read first in front. */
export function detectFindings(
  evaluation: Evaluation,
  together: readonly FindingDraft[],
): Finding[] {
  const shortage = shortageOf(evaluation.observation.node);
  const isPassing = isStarting(evaluation) || isElecting(evaluation);
  const found = [...FINDS.flatMap((find) => find(evaluation) ?? []), ...together];
  const findings = finalizeFindings(
    found.map((one): FindingDraft => {
      if (isPassing && PASSING.has(one.code)) return { ...one, hasReducedSeverity: true };
      return SLOWNESS.has(one.code) ? { ...one, summary: `${one.summary}${shortage}` } : one;
    }),
  );
  // Some servers open their client port only in a quorum: what keeps them out of it comes first then.
  const cause = findings.find(({ code }) => code === 'no-quorum');
  const isConsequence =
    evaluation.quorumStatus.role === 'member' && findings[0]?.code === 'client-port-closed';
  return cause !== undefined && isConsequence
    ? [cause, ...findings.filter((finding) => finding !== cause)]
    : findings;
}

/** What every start and every election shows for a while: then it is a state of the ensemble, and no fault yet. */
const PASSING: ReadonlySet<FindingCode> = new Set([
  'no-quorum',
  'leader-without-quorum',
  'peer-port-closed',
]);

/** As long as a server may look for the others after its start. */
const START_MS = 30_000;
/** Elections are over within this, also where a member that is gone must first be given up. */
const ELECTION_MS = 10_000;

function isStarting({ quorumStatus, history }: Evaluation): boolean {
  return quorumStatus.role !== 'absent' && !holdsFor(history, 'server runs', START_MS);
}

/** Whether a majority is together and elects. */
function isElecting(evaluation: Evaluation): boolean {
  const { quorumStatus, majority } = evaluation;
  const { role } = quorumStatus;
  if (role !== 'looking' && role !== 'leader') return false;
  const isTogether =
    majority === null || countLinksUp(evaluation, evaluation.sockets.links) + 1 >= majority;
  return isTogether && !holdsFor(evaluation.history, `role ${role}`, ELECTION_MS);
}

/** Findings of silence, hangs and slow peers, which a node that is short of CPU or memory explains too. */
const SLOWNESS: ReadonlySet<FindingCode> = new Set([
  'silent-peer',
  'stalled-link',
  'slow-peer',
  'accept-queue-backlog',
  'unread-bytes',
]);

/** From here on tasks wait for a CPU as long as they run. */
const CROWDED_TASKS_PER_CPU = 2;
/** Below this much of its memory a node is busy finding some; the kubelet evicts pods below 100 MiB. */
const SCARCE_SHARE = 0.03;
const MEBIBYTE = 1024 * 1024;
const SCARCE_BYTES = 100 * MEBIBYTE;

/** What the node of this pod lacks, as a sentence; empty where it lacks nothing. */
function shortageOf(node: NodeLoad | null): string {
  if (node === null) return '';
  const { load, cpus, availableBytes, memoryBytes } = node;
  const mebibytes = (bytes: number): number => Math.round(bytes / MEBIBYTE);
  const lacks: string[] = [];
  if (load >= CROWDED_TASKS_PER_CPU * cpus) lacks.push(`CPU (load ${load.toFixed(1)} on ${cpus})`);
  if (availableBytes < Math.max(SCARCE_BYTES, SCARCE_SHARE * memoryBytes)) {
    lacks.push(`memory (${mebibytes(availableBytes)} of ${mebibytes(memoryBytes)} MiB left)`);
  }
  return lacks.length === 0 ? '' : ` The node of this pod is short of ${lacks.join(' and ')}.`;
}
