import { buildMemberRecords, type MemberRecords } from './member-records.ts';
import { buildOutageRecords, type OutageRecords } from './outage-records.ts';
import { buildReplicaRecords, type ReplicaRecords } from './replica-records.ts';
import type { RuleSettings } from './settings.ts';

/** The recording rules. Their names follow the `level:metric:operations` convention. */
export type RecordingRules = MemberRecords & ReplicaRecords & OutageRecords;

/** Builds the recording rules, aggregated by the configured ensemble labels. */
export function buildRecordingRules(settings: RuleSettings): RecordingRules {
  const inputs = { ...buildMemberRecords(settings), ...buildReplicaRecords(settings) };
  return { ...inputs, ...buildOutageRecords(settings, inputs) };
}
