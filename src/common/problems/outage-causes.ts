/** The sentences with which a page can start. Their order ranks both the findings of a member and the members of an ensemble. */
import type { OutageReason } from './outage-reasons.ts';

/** What a sidecar can know about the origin of an outage, apart from the reasons for blocked writes. */
export const MEMBER_CAUSES = [
  'script-running',
  'server-restarted',
  'server-stopped',
  'descriptors-exhausted',
  'mesh-fault',
  'wrong-listener',
  'pods-absent',
  'only-pod',
  'server-alone',
  'large-packets-lost',
  'isolated',
  'partial-partition',
  'dns-down',
  'server-hung',
  'several-leaders',
  'handshake-fails',
  'old-addresses',
  'packets-lost',
  'own-packets-lost',
  'peers-silent',
  'own-peers-silent',
  'names-missing',
  'names-unresolved',
  'port-unlisted',
  'port-closed',
  'former-voters',
  'mesh-path-failed',
  'peers-refuse',
  'commits-stalled',
  'syncing',
  'member-lists-differ',
  'packet-loss',
  'status-disagrees',
  'cannot-join',
  'peers-out',
  'failover-stuck',
  'peers-disconnected',
  'too-few-peers',
  'not-serving',
  'several-writers',
  'leaders-without-followers',
  'shard-lost',
  'data-diverged',
  'keeps-leaving',
  'state-unknown',
] as const;
export type MemberCause = (typeof MEMBER_CAUSES)[number];

interface OutageSentence {
  /** `exit` is a server that has ended, for a reason that only its log or Kubernetes can show. */
  readonly kind: 'cause' | 'exit' | 'symptom';
  /** The start of a sentence, which the names of the members complete. */
  readonly text: string;
  /** True if the text is a whole sentence, because any member can report this cause. */
  readonly namesNoMember?: true;
  /** Present if the text names other members. It is the sentence about this member that applies if they have no names. */
  readonly withoutPeers?: MemberCause | null;
}

function defineCause(text: string, more: Partial<OutageSentence> = {}): OutageSentence {
  return { kind: 'cause', text, ...more };
}

function defineSymptom(text: string, more: Partial<OutageSentence> = {}): OutageSentence {
  return { kind: 'symptom', text, ...more };
}

const WHOLE = { namesNoMember: true } as const;

/**
 * A sentence precedes those that it can explain, so every cause precedes every symptom. A page takes the first one
 * that any sidecar of the ensemble reports. Each states only what that sidecar has observed.
 */
export const OUTAGE_SENTENCES: Readonly<Record<MemberCause | OutageReason, OutageSentence>> = {
  'memory-full': defineCause('The server has reached its memory limit on'),
  'save-failed': defineCause('The server cannot save its data to disk on'),
  'replicas-missing': defineCause('Fewer replicas than a write requires follow'),
  'database-full': defineCause('The database has reached its quota', WHOLE),
  'disk-watermark': defineCause(
    'Indices are read-only, normally because a disk is nearly full',
    WHOLE,
  ),
  'cluster-read-only': defineCause('A setting has made the cluster read-only', WHOLE),
  'writes-refused': defineCause('The server reports that it rejects writes on'),
  'connections-refused': defineCause('The server accepts no new connections on'),
  'leader-stalled': defineCause('No transaction commits on the leader'),
  'script-running': defineCause('A long-running script blocks'),
  'server-restarted': { kind: 'exit', text: 'The server keeps exiting on' },
  'server-stopped': { kind: 'exit', text: 'The server is not running on' },
  'descriptors-exhausted': defineCause('The server has run out of file descriptors on'),
  // A member that these faults keep unready can keep the later pods from being created.
  'mesh-fault': defineCause('The service mesh blocks the peer traffic of'),
  'wrong-listener': defineCause('The server listens on an address that its peers cannot reach on'),
  'pods-absent': defineCause('DNS shows no pod for', { withoutPeers: 'only-pod' }),
  'only-pod': defineCause('DNS shows no other pod beside'),
  'server-alone': defineCause('The server knows no other member on'),
  'large-packets-lost': defineCause('The network drops only the large packets (MTU) of'),
  isolated: defineCause('A network fault, or a failure of the other nodes, has cut off'),
  'partial-partition': defineCause('The network drops the packets between some members', WHOLE),
  // A server that waits for its peers can look hung, and a restart does not help even a hung one without DNS.
  'dns-down': defineCause('DNS lookups fail on'),
  'server-hung': defineCause('The server does not respond on'),
  'several-leaders': defineCause('The members do not agree on their leader or their voters', WHOLE),
  // A rollout with a wrong password breaks the handshake, and also gives the pods new addresses.
  'handshake-fails': defineCause('The handshake with the peers fails on'),
  'old-addresses': defineCause('The server dials former addresses of its peers on'),
  'packets-lost': defineCause('A network fault, a policy or a failed node drops the packets to', {
    withoutPeers: 'own-packets-lost',
  }),
  'own-packets-lost': defineCause(
    'A network fault, a policy or a failed node drops the packets from',
  ),
  'peers-silent': defineCause('A hung server or a network fault has stopped the heartbeats of', {
    withoutPeers: 'own-peers-silent',
  }),
  'own-peers-silent': defineCause('A hung peer or a network fault has stopped the heartbeats to'),
  // A Service that hides unready pods drops their names in every outage, so a fault of the network comes first.
  'names-missing': defineCause("The headless Service does not publish the pod's DNS name for"),
  'names-unresolved': defineCause('The DNS names of some members do not resolve on'),
  'port-unlisted': defineCause('The mesh finds a peer port in no Service for'),
  'port-closed': defineCause('The server has not opened all its ports on'),
  'former-voters': defineCause('The server still counts the voters of former pods on'),
  'mesh-path-failed': defineCause('New connections through the service mesh fail on'),
  // If a peer's server has stopped, that peer's sidecar reports `server-stopped`, which ranks higher.
  'peers-refuse': defineCause(
    'A firewall, a proxy or a stopped server rejects the connection attempts of',
  ),
  'commits-stalled': defineCause('Commits have stalled, as with a full or slow disk, on'),
  syncing: defineCause('The server is still copying the data of its leader on'),
  'member-lists-differ': defineCause('The members have different member lists', WHOLE),
  'packet-loss': defineCause('The network loses some of the packets of'),
  'status-disagrees': defineSymptom("The server's own status contradicts its connections on"),
  'cannot-join': defineSymptom('The server cannot join its leader on'),
  // Only a member that is in a quorum reports this. The others report `peers-disconnected`.
  'peers-out': defineSymptom('The members of the quorum have no working connection to', {
    withoutPeers: null,
  }),
  'no-primary': defineSymptom('No data server works as the primary', WHOLE),
  'shard-unavailable': defineSymptom('A shard has no serving primary', WHOLE),
  'data-unavailable': defineSymptom('Some data has no working copy', WHOLE),
  'failover-stuck': defineSymptom('No replica has replaced the lost primary', WHOLE),
  // This ranks low, because a member that is cut off reports all its peers as disconnected, even the healthy ones.
  'peers-disconnected': defineSymptom('Other members have no working connection to', {
    withoutPeers: 'too-few-peers',
  }),
  'too-few-peers': defineSymptom('Too few members form a quorum with'),
  'not-serving': defineSymptom('The server runs but does not serve on'),
  'several-writers': defineSymptom('A server accepts writes without the other members', WHOLE),
  'leaders-without-followers': defineSymptom('Too few followers reach any leader', WHOLE),
  'shard-lost': defineSymptom('The members report a shard without a primary', WHOLE),
  'data-diverged': defineSymptom('The data differs between the members', WHOLE),
  'keeps-leaving': defineSymptom('The server keeps leaving the quorum on'),
  'state-unknown': defineSymptom('The sidecar cannot read the state of the server on'),
};

const RANKS = new Map(
  Object.keys(OUTAGE_SENTENCES).map((code, at, all) => [code, all.length - at]),
);

/** Returns a positive number, which is greater for a sentence that comes earlier. */
export function rankSentence(code: MemberCause | OutageReason): number {
  return RANKS.get(code) ?? 0;
}
