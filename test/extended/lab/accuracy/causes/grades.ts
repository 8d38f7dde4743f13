/**
 * Says which findings and which sentences of a page are right for each kind of fault. The lists are independent
 * of the sidecar's own catalogue, and cover the codes of every release that can be measured. This file does no I/O.
 */

interface RightCodes {
  /** The codes that tell a person what to repair. */
  readonly causes: readonly string[];
  /** Further codes that are true for this fault, but less specific. */
  readonly symptoms?: readonly string[];
}

export const NETWORK_CAUSES = [
  'isolated',
  'partial-partition',
  'stalled-link',
  'silent-peer',
  'peer-connecting',
];
export const HANG_CAUSES = ['unread-bytes', 'accept-queue-backlog', 'server-unresponsive'];
/** These sentences name both a hung server and the network as suspects. */
const SILENCE = ['peers-silent', 'own-peers-silent'];
/** These name both stopped servers and a firewall as suspects. */
const REFUSAL = ['peers-refuse-connections', 'peers-refuse'];
const NETWORK = [...NETWORK_CAUSES, ...SILENCE, 'packets-lost', 'own-packets-lost'];

const RIGHT_CODES = {
  exit: {
    causes: ['client-port-closed', 'server-keeps-exiting', 'server-stopped', 'server-restarted'],
    symptoms: REFUSAL,
  },
  hang: {
    causes: [...HANG_CAUSES, ...SILENCE, 'server-hung'],
    symptoms: ['silent-peer', 'stalled-link', 'slow-peer'],
  },
  network: { causes: [...NETWORK, 'election-port-blocked'] },
  rejection: { causes: [...REFUSAL, ...NETWORK] },
  'packet-loss': { causes: ['lossy-link', 'packet-loss'], symptoms: [...NETWORK, 'slow-peer'] },
  mtu: { causes: ['mtu-black-hole', 'large-packets-lost'], symptoms: NETWORK },
  'absent-pod': { causes: ['members-unresolved', 'pods-absent', 'only-pod'] },
  dns: {
    causes: ['bootstrap-unpublished', 'members-unresolved', 'names-missing', 'names-unresolved'],
  },
} as const satisfies Record<string, RightCodes>;

export type FaultKind = keyof typeof RIGHT_CODES;

/** Any fault can lead to these findings and sentences. */
const SYMPTOMS = [
  ...['no-quorum', 'leader-without-quorum', 'cannot-join-leader', 'peer-missing', 'stop-unsafe'],
  ...['server-not-serving', 'srvr-disagrees', 'member-syncing'],
  ...['peers-out', 'peers-disconnected', 'too-few-peers', 'not-serving', 'keeps-leaving'],
  ...['syncing', 'leader-stalled', 'status-disagrees', 'cannot-join', 'leaders-without-followers'],
  'state-unknown',
];

export const GRADES = ['cause', 'symptom', 'nothing', 'wrong'] as const;
export type Grade = (typeof GRADES)[number];

/** With two faults at once, the cause of either is right. */
export function gradeCode(code: string | null, faults: readonly FaultKind[]): Grade {
  if (code === null) return 'nothing';
  const right = faults.map((fault): RightCodes => RIGHT_CODES[fault]);
  if (right.some(({ causes }) => causes.includes(code))) return 'cause';
  const symptoms = [...SYMPTOMS, ...right.flatMap((codes) => codes.symptoms ?? [])];
  return symptoms.includes(code) ? 'symptom' : 'wrong';
}
