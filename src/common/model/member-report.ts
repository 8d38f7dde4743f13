import type { MemberReport } from './evidence.ts';
import type { VoterState } from './vocabulary.ts';

/**
 * The optional fields of a report's `quorum` section that sidecars send to each other. A
 * `MemberReport` has them under the same names. The order is the order on the wire.
 */
export const SHARED_QUORUM_FIELDS = [
  'fault',
  'atRisk',
  'leads',
  'weights',
  'dataReading',
  'peerSidecars',
  'serverMembers',
  'evidence',
  'dataDiverged',
  'digestMismatch',
  'digestGap',
  'coordinatorHeartbeats',
  'meshPaths',
  'votersAssumed',
  'primary',
  'dataServer',
  'watchedPrimaries',
  'writeFaults',
  'primaryOf',
  'votersStated',
  'writesBlockedBy',
  'logWatched',
] as const;

type FieldName = (typeof SHARED_QUORUM_FIELDS)[number];
type FieldValues = { [Name in FieldName]: NonNullable<MemberReport[Name]> };
export type SharedQuorumFields = Partial<FieldValues>;

/** A source of the shared fields, in which a null or missing value means unknown. */
export type SharedQuorumValues = {
  readonly [Name in FieldName]?: FieldValues[Name] | null | undefined;
};

/** Returns the shared fields whose values are known. */
export function selectSharedQuorumFields(values: SharedQuorumValues): SharedQuorumFields {
  const fields: SharedQuorumFields = {};
  function setIfKnown<Name extends FieldName>(name: Name, value: FieldValues[Name] | null): void {
    if (value !== null) fields[name] = value;
  }
  for (const name of SHARED_QUORUM_FIELDS) setIfKnown(name, values[name] ?? null);
  return fields;
}

/** Creates a member's report in which every field that `known` omits is unknown. */
export function createMemberReport(known: Partial<MemberReport>): MemberReport {
  return {
    schema: 'same',
    at: null,
    member: { name: null, addresses: [] },
    role: 'unknown',
    inQuorum: null,
    ready: null,
    verdict: 'unknown',
    stopping: null,
    quorum: { size: null, votes: null },
    mesh: null,
    links: { entries: [], isWhole: false },
    peers: { entries: [], isWhole: false },
    ...known,
  };
}

export interface ReportedVoter {
  readonly name: string;
  readonly state: VoterState | null;
  readonly stopping?: boolean | undefined;
  readonly unconfirmed?: boolean | undefined;
}

export function listVotersByState(
  voters: readonly ReportedVoter[],
): Pick<MemberReport, 'voters' | 'availableVoters' | 'unconfirmedVoters'> {
  const unconfirmedVoters = voters.flatMap(({ name, unconfirmed }) => (unconfirmed ? name : []));
  return {
    voters: voters.map(({ name }) => name),
    availableVoters: voters.flatMap(({ name, state, stopping }) =>
      state === 'working' && !stopping ? name : [],
    ),
    ...(unconfirmedVoters.length > 0 && { unconfirmedVoters }),
  };
}
