/**
 * The fixed reasons for which writes can fail although the members have a quorum. They are the values of the
 * label `reason` of `quorum_probe_writes_failing`, and the runbook has a remedy for each of them.
 */
export const OUTAGE_REASONS = [
  'memory-full',
  'save-failed',
  'replicas-missing',
  'database-full',
  'disk-watermark',
  'cluster-read-only',
  'data-unavailable',
  'shard-unavailable',
  'no-primary',
  'leader-stalled',
  'connections-refused',
  'writes-refused',
] as const;
export type OutageReason = (typeof OUTAGE_REASONS)[number];

/** Each description is a clause that can follow "because". */
export const OUTAGE_REASON_DESCRIPTIONS: Readonly<Record<OutageReason, string>> = {
  'memory-full': 'the primary has reached its memory limit and may evict no key',
  'save-failed': 'the primary cannot save its data to disk',
  'replicas-missing': 'the primary has fewer replicas than it requires for a write',
  'database-full': 'the database has reached its quota',
  'disk-watermark': 'indices are read-only, normally as the result of a nearly full disk',
  'cluster-read-only': 'a setting has made the cluster read-only',
  'data-unavailable': 'some data has no working copy',
  'shard-unavailable': 'a shard has no serving primary',
  'no-primary': 'no data server works as the primary',
  'leader-stalled': 'the leader commits no transactions',
  'connections-refused': 'no member that could take a write accepts new connections',
  'writes-refused': 'the server reports a condition that its profile calls a block of writes',
};

/** The remedies that hold for every system, for reports and the runbook. The profiles have those of single systems. */
export const OUTAGE_REMEDIES = {
  'data-unavailable':
    "Bring back the stopped members with their volumes. Do not delete a volume or force an empty copy, because that loses the data. If the volumes are gone, back up the others, and follow the system's own procedure (quorum-probe explain systems).",
  'no-primary':
    "Read the voters' logs for the reason why the failover was aborted, and remove that obstacle, so that they promote a replica. Do that before the old primary returns, unless it has saved its data, because the replicas would copy its empty data set.",
} satisfies Partial<Record<OutageReason, string>>;
