import type { OutageReason } from './outage-reasons.ts';

/** What a sidecar can know about the origin of an outage, apart from the reasons for blocked writes. */
export const MEMBER_CAUSES = [
  'script-running',
  'server-stopped',
  'server-hung',
  'pods-absent',
  'server-alone',
  'mesh-fault',
  'wrong-listener',
  'dns-down',
  'old-addresses',
  'descriptors-exhausted',
  'handshake-fails',
  'syncing',
  'peers-out',
  'server-restarted',
  'peers-disconnected',
  'too-few-peers',
  'not-serving',
  'keeps-leaving',
] as const;
export type MemberCause = (typeof MEMBER_CAUSES)[number];

interface CauseSentence {
  /** The start of a sentence, which the names of the members complete. */
  readonly text: string;
  /** True if the text is a whole sentence, because any member can report this cause. */
  readonly namesNoMember?: true;
}

/**
 * The sentences with which a page can start, in the order in which they explain each other. A page takes the
 * first one that any sidecar of the ensemble reports. Each states only what that sidecar has observed.
 */
export const OUTAGE_SENTENCES: Readonly<Record<MemberCause | OutageReason, CauseSentence>> = {
  'memory-full': { text: 'The server has reached its memory limit on' },
  'save-failed': { text: 'The server cannot save its data to disk on' },
  'replicas-missing': { text: 'Fewer replicas than a write requires follow' },
  'database-full': { text: 'The database has reached its quota', namesNoMember: true },
  'disk-watermark': {
    text: 'Indices are read-only, normally because a disk is nearly full',
    namesNoMember: true,
  },
  'cluster-read-only': { text: 'A setting has made the cluster read-only', namesNoMember: true },
  'writes-refused': { text: 'The server reports that it rejects writes on' },
  'connections-refused': { text: 'The server accepts no new connections on' },
  'leader-stalled': { text: 'No transaction commits on the leader' },
  'script-running': { text: 'A long-running script blocks' },
  'server-stopped': { text: 'The server is not running on' },
  'server-hung': { text: 'The server does not respond on' },
  'pods-absent': { text: 'DNS shows no pod for' },
  'server-alone': { text: 'The server knows no other member on' },
  'mesh-fault': { text: 'The service mesh blocks the peer traffic of' },
  'wrong-listener': { text: 'The server listens on an address that its peers cannot reach on' },
  'dns-down': { text: 'DNS lookups fail on' },
  // A rollout with a wrong password breaks the handshake, and also gives the pods new addresses. The
  // handshake is the real fault, so it ranks above `old-addresses`.
  'handshake-fails': { text: 'The handshake with the peers fails on' },
  'old-addresses': { text: 'The server dials former addresses of its peers on' },
  'descriptors-exhausted': { text: 'The server has run out of file descriptors on' },
  syncing: { text: 'The server is still copying the data of its leader on' },
  // Only a member that is in a quorum reports this cause. The others report `peers-disconnected`.
  'peers-out': { text: 'The members of the quorum have no working connection to' },
  'no-primary': { text: 'No data server works as the primary', namesNoMember: true },
  'shard-unavailable': { text: 'A shard has no serving primary', namesNoMember: true },
  'data-unavailable': { text: 'Some data has no working copy', namesNoMember: true },
  'server-restarted': { text: 'The server has just restarted on' },
  // This ranks low, because a member that is cut off reports all its peers as disconnected, even the healthy ones.
  'peers-disconnected': { text: 'Other members have no working connection to' },
  'too-few-peers': { text: 'Too few members form a quorum with' },
  'not-serving': { text: 'The server runs but does not serve on' },
  'keeps-leaving': { text: 'The server keeps leaving the quorum on' },
};
