/** Gives each finding its sentence for the page, and says when the finding explains an outage. */
import type { FindingCode } from './findings.ts';
import type { MemberCause } from './outage-causes.ts';

interface FindingSentence {
  /** A detector replaces the sentence if its evidence shows more. */
  readonly sentence: MemberCause;
  /**
   * When a warning precedes the critical findings that it can explain. `lost-connections` applies only to a member
   * that lacks the connections for a quorum. Without this field, another finding must have the same sentence.
   */
  readonly explains?: 'any-outage' | 'lost-connections';
}

/** Null stands for a note, a risk or a fault of the sidecar's settings. Those follow every finding of an outage. */
export const FINDING_SENTENCES: Readonly<Record<FindingCode, FindingSentence | null>> = {
  'stale-scan': { sentence: 'state-unknown' },
  'members-file-missing': { sentence: 'state-unknown' },
  'multiple-writers': { sentence: 'several-writers' },
  'accepts-writes-alone': { sentence: 'several-writers' },
  'ztunnel-down': { sentence: 'mesh-fault' },
  'server-keeps-exiting': { sentence: 'server-restarted' },
  'client-port-closed': { sentence: 'port-closed' },
  'peer-port-closed': { sentence: 'port-closed' },
  'mesh-loopback-delivery': { sentence: 'mesh-fault' },
  'mesh-refuses-peers': { sentence: 'mesh-fault' },
  'loopback-only-listener': { sentence: 'wrong-listener' },
  'listener-address-mismatch': { sentence: 'wrong-listener', explains: 'lost-connections' },
  'exhausted-passthrough-ports': { sentence: 'mesh-fault' },
  isolated: { sentence: 'isolated' },
  'partial-partition': { sentence: 'partial-partition', explains: 'lost-connections' },
  'server-unresponsive': { sentence: 'server-hung' },
  'duplicate-leader': { sentence: 'several-leaders' },
  'split-brain-risk': { sentence: 'several-leaders' },
  'primary-lost': { sentence: 'failover-stuck', explains: 'any-outage' },
  'leader-without-quorum': { sentence: 'too-few-peers' },
  'no-quorum': { sentence: 'too-few-peers' },
  'commits-stalled': { sentence: 'commits-stalled' },
  'server-not-serving': { sentence: 'not-serving' },
  'shard-without-primary': { sentence: 'shard-lost' },
  'data-diverged': { sentence: 'data-diverged' },
  'member-syncing': { sentence: 'syncing', explains: 'lost-connections' },
  'marked-down': null,
  'members-down': null,
  'coordinator-missing': null,
  // The page names a refusal by its reason for blocked writes.
  'server-rejects-work': null,
  'server-rejects-connections': null,
  'replication-broken': null,
  'no-failover-candidate': null,
  'former-voters': { sentence: 'former-voters' },
  'quorum-at-risk': null,
  'mesh-path-failed': { sentence: 'mesh-path-failed', explains: 'lost-connections' },
  'election-port-blocked': null,
  'service-mismatch': null,
  'not-a-member': null,
  'members-unresolved': { sentence: 'names-unresolved', explains: 'lost-connections' },
  'bootstrap-unpublished': { sentence: 'names-missing', explains: 'lost-connections' },
  'mtu-black-hole': { sentence: 'large-packets-lost', explains: 'any-outage' },
  'handshake-fails': { sentence: 'handshake-fails', explains: 'lost-connections' },
  'cannot-join-leader': { sentence: 'cannot-join' },
  'stalled-link': { sentence: 'packets-lost', explains: 'lost-connections' },
  'silent-peer': { sentence: 'peers-silent', explains: 'lost-connections' },
  'peer-connecting': { sentence: 'packets-lost', explains: 'lost-connections' },
  'peers-refuse-connections': { sentence: 'peers-refuse', explains: 'lost-connections' },
  'peer-missing': { sentence: 'peers-out' },
  'port-in-no-service': { sentence: 'port-unlisted', explains: 'lost-connections' },
  'proxy-missing-upstream': null,
  'lossy-link': { sentence: 'packet-loss', explains: 'lost-connections' },
  'slow-peer': null,
  'file-descriptors-exhausted': { sentence: 'descriptors-exhausted', explains: 'any-outage' },
  // A server that waits for its peers has these queues too, so they are no evidence of a hang by themselves.
  'accept-queue-backlog': { sentence: 'server-hung' },
  'unread-bytes': { sentence: 'server-hung' },
  'client-connection-limit': null,
  'server-login-rejected': { sentence: 'state-unknown' },
  'server-status-incomplete': null,
  'server-status-lost': { sentence: 'state-unknown' },
  'srvr-disagrees': { sentence: 'status-disagrees', explains: 'lost-connections' },
  'client-port-loopback': null,
  'mixed-owners': null,
  'members-unmatched': null,
  'unlisted-followers': null,
  'member-list-mismatch': { sentence: 'member-lists-differ', explains: 'lost-connections' },
  'configured-voters-differ': null,
  'stale-peer-address': { sentence: 'old-addresses', explains: 'lost-connections' },
  'certificate-expiring': null,
  'stop-unsafe': null,
  'server-status-unknown': null,
  'data-not-compared': null,
  'quorum-not-used': null,
  'peer-sidecars-unreachable': null,
  'mesh-policy-unverified': null,
  'slow-elections': null,
  'connection-churn': null,
  'idle-election-links': null,
  'keepalive-off': null,
  'foreign-sockets': null,
};
