/** Parses the report of another member's sidecar, which is untrusted input. */

import { parseBoundedJson } from '../../../common/io/bounded.ts';
import type {
  MemberReport,
  PeerResponse,
  PossiblyIncompleteList,
} from '../../../common/model/evidence.ts';
import { LINK_STATES, MESH_KINDS } from '../../../common/model/link.ts';
import {
  listVotersByState,
  type ReportedVoter,
  type SharedQuorumValues,
  selectSharedQuorumFields,
} from '../../../common/model/member-report.ts';
import type { WatchedPrimary } from '../../../common/model/server-status.ts';
import { CHECK_RESULTS } from '../../../common/model/stop-checks.ts';
import {
  COORDINATOR_HEARTBEATS,
  DIGEST_GAPS,
  HEALTH_VERDICTS,
  MEMBER_ROLES,
  PEER_REACHABILITY_STATES,
  PEER_SIDECARS_STATES,
  PEER_STATUSES,
  PRIMARY_STATES,
  REPLICATION_ROLES,
  SCHEMA_VERSION,
  SERVER_FAULTS,
  SHUTDOWN_REQUEST_STATES,
  VOTE_EVIDENCE,
  VOTER_STATES,
} from '../../../common/model/vocabulary.ts';
import type { NamedVoterWeight } from '../../../common/model/vote-weights.ts';
import { OUTAGE_REASONS } from '../../../common/problems/outage-reasons.ts';
import { getField, getList } from '../../../common/util/pure/json-fields.ts';
import { extractHost } from '../../../systems/shared/status/hosts.ts';

/**
 * Size limits for a report from another member's sidecar. Even a report with hundreds of members
 * and connections stays below them.
 */
const MAX_REPORT_VALUES = 8_192;
const MAX_REPORT_ENTRIES = 256;
const MAX_HOSTS_PER_MEMBER = 2;

/** Parses the JSON report that another member's sidecar returned. */
export function parsePeerReportResponse(text: string, rttMs: number): PeerResponse {
  const json = parseBoundedJson(text, MAX_REPORT_VALUES);
  if (json.kind === 'refused') return { kind: 'invalid', reason: json.reason };
  const read = readMemberReport(json.value);
  switch (read.kind) {
    case 'report':
      return { kind: 'answered', rttMs, report: read.report };
    case 'not-understood':
      return {
        kind: 'not-understood',
        rttMs,
        reason: 'the report comes from an incompatible release of quorum-probe',
      };
    case 'none':
      return {
        kind: 'invalid',
        reason: 'the response is not a quorum-probe report because it has no schemaVersion field',
      };
  }
}

/**
 * Length limits for the strings in a peer's report, which is untrusted input. A DNS name has at
 * most 253 characters.
 */
const MAX_NAME_LENGTH = 253;
const MAX_ADDRESS_LENGTH = 64;
const MAX_TIME_LENGTH = 64;
const PRINTABLE = /^\P{Cc}*$/u;

type ReadMemberReport =
  | { readonly kind: 'report'; readonly report: MemberReport }
  /**
   * The JSON is a quorum-probe report, but from a release whose fields this release cannot read.
   */
  | { readonly kind: 'not-understood' }
  /** The JSON is not a quorum-probe report. */
  | { readonly kind: 'none' };

/**
 * Validates the JSON report of a peer's sidecar. The peer may run another quorum-probe release
 * during a rollout, so a missing or unrecognized field becomes unknown instead of causing an error.
 */
export function readMemberReport(value: unknown): ReadMemberReport {
  const version = readCount(getField(value, 'schemaVersion'));
  if (version === null) return { kind: 'none' };
  const schema = version === SCHEMA_VERSION ? 'same' : 'other';
  const voters = readList(getField(value, 'ensemble', 'voters'), schema, readVoter);
  const report: MemberReport = {
    schema,
    at: readText(getField(value, 'at'), MAX_TIME_LENGTH),
    member: {
      name: readText(getField(value, 'member', 'name'), MAX_NAME_LENGTH),
      addresses: readAddresses(getField(value, 'member')),
    },
    role: readEnum(getField(value, 'role'), MEMBER_ROLES) ?? 'unknown',
    inQuorum: readBoolean(getField(value, 'inQuorum')),
    ready: readBoolean(getField(value, 'ready')),
    verdict: readEnum(getField(value, 'verdict'), HEALTH_VERDICTS) ?? 'unknown',
    stopping: readEnum(getField(value, 'stopping', 'state'), SHUTDOWN_REQUEST_STATES),
    quorum: {
      size: readCount(getField(value, 'quorum', 'size')),
      votes: readCount(getField(value, 'quorum', 'votes')),
    },
    ...selectSharedQuorumFields(readSharedQuorumValues(value, schema)),
    ...(voters.isWhole && listVotersByState(voters.entries)),
    mesh: readEnum(getField(value, 'mesh', 'kind'), MESH_KINDS),
    links: readList(getField(value, 'links'), schema, readLink),
    peers: readList(getField(value, 'peers'), schema, readPeer),
  };
  return hasKnownField(report) ? { kind: 'report', report } : { kind: 'not-understood' };
}

/** Reads each of `SHARED_QUORUM_FIELDS`. A missing or unexpected value becomes null. */
function readSharedQuorumValues(
  report: unknown,
  schema: MemberReport['schema'],
): Required<SharedQuorumValues> {
  const weights = readList(getField(report, 'quorum', 'weights'), schema, readVoterWeight);
  const position = readText(
    getField(report, 'quorum', 'dataReading', 'position'),
    MAX_ADDRESS_LENGTH,
  );
  const entries = readCount(getField(report, 'quorum', 'dataReading', 'entries'));
  const primaries = readList(getField(report, 'quorum', 'watchedPrimaries'), schema, readPrimary);
  const writeFaults = readList(getField(report, 'quorum', 'writeFaults'), schema, (reason) =>
    readEnum(reason, OUTAGE_REASONS),
  );
  return {
    primary: getField(report, 'quorum', 'primary') === true ? true : null,
    primaryOf: readText(getField(report, 'quorum', 'primaryOf'), MAX_NAME_LENGTH),
    votersStated: getField(report, 'quorum', 'votersStated') === true ? true : null,
    dataServer: readDataServer(getField(report, 'quorum', 'dataServer')),
    watchedPrimaries: primaries.isWhole ? primaries.entries : null,
    writeFaults: writeFaults.isWhole ? writeFaults.entries : null,
    writesBlockedBy: readEnum(getField(report, 'quorum', 'writesBlockedBy'), OUTAGE_REASONS),
    dataReading: position === null || entries === null ? null : { position, entries },
    fault: readEnum(getField(report, 'quorum', 'fault'), SERVER_FAULTS),
    atRisk: getField(report, 'quorum', 'atRisk') === true ? true : null,
    meshPaths: readMeshPaths(getField(report, 'quorum', 'meshPaths'), schema),
    leads: getField(report, 'quorum', 'leads') === true ? true : null,
    votersAssumed: getField(report, 'quorum', 'votersAssumed') === true ? true : null,
    peerSidecars: readEnum(getField(report, 'quorum', 'peerSidecars'), PEER_SIDECARS_STATES),
    dataDiverged: readBoolean(getField(report, 'quorum', 'dataDiverged')),
    digestMismatch: readBoolean(getField(report, 'quorum', 'digestMismatch')),
    digestGap: readEnum(getField(report, 'quorum', 'digestGap'), DIGEST_GAPS),
    logWatched: getField(report, 'quorum', 'logWatched') === true ? true : null,
    coordinatorHeartbeats: readEnum(
      getField(report, 'quorum', 'coordinatorHeartbeats'),
      COORDINATOR_HEARTBEATS,
    ),
    evidence: readEnum(getField(report, 'quorum', 'evidence'), VOTE_EVIDENCE),
    weights: weights.isWhole ? weights.entries : null,
    serverMembers: readServerMembers(getField(report, 'quorum', 'serverMembers'), schema),
  };
}

function hasKnownField({ role, inQuorum, ready, verdict, links, peers }: MemberReport): boolean {
  return (
    role !== 'unknown' ||
    inQuorum !== null ||
    ready !== null ||
    verdict !== 'unknown' ||
    links.entries.length > 0 ||
    peers.entries.length > 0
  );
}

/**
 * Parses an array in a peer's report and skips invalid entries. The result is marked as incomplete
 * if an entry was skipped or the peer uses another schema version.
 */
function readList<Entry>(
  value: unknown,
  schema: MemberReport['schema'],
  read: (value: unknown) => Entry | null,
): PossiblyIncompleteList<Entry> {
  const given: readonly unknown[] = Array.isArray(value) ? value : [];
  const entries = given
    .slice(0, MAX_REPORT_ENTRIES)
    .map(read)
    .filter((entry) => entry !== null);
  const isWhole = schema === 'same' && Array.isArray(value) && entries.length === given.length;
  return { entries, isWhole };
}

function readVoter(value: unknown): ReportedVoter | null {
  const name = readText(getField(value, 'name'), MAX_NAME_LENGTH);
  if (name === null) return null;
  return {
    name,
    state: readEnum(getField(value, 'state'), VOTER_STATES),
    stopping: getField(value, 'stopping') === true,
    unconfirmed: getField(value, 'unconfirmed') === true,
  };
}

function readDataServer(value: unknown): MemberReport['dataServer'] | null {
  const role = readEnum(getField(value, 'role'), REPLICATION_ROLES);
  const isSynced = readBoolean(getField(value, 'isSynced'));
  return role === null || isSynced === null ? null : { role, isSynced };
}

function readPrimary(value: unknown): WatchedPrimary | null {
  const group = readText(getField(value, 'group'), MAX_NAME_LENGTH);
  const id = readText(getField(value, 'id'), MAX_NAME_LENGTH);
  const address = readText(getField(value, 'address'), MAX_NAME_LENGTH);
  const state = readEnum(getField(value, 'state'), PRIMARY_STATES);
  return group === null || id === null || address === null || state === null
    ? null
    : { group, id, address, state };
}

function readMeshPaths(
  value: unknown,
  schema: MemberReport['schema'],
): MemberReport['meshPaths'] | null {
  const configuration = readEnum(getField(value, 'configuration'), CHECK_RESULTS);
  const { entries, isWhole } = readList(getField(value, 'failedPeers'), schema, (name) =>
    readText(name, MAX_NAME_LENGTH),
  );
  const holdsStops = getField(value, 'holdsStops') === true;
  const leaderPort = readEnum(getField(value, 'leaderPort'), CHECK_RESULTS);
  const requestsTest = getField(value, 'requestsTest') === true;
  return configuration !== null && isWhole
    ? {
        configuration,
        failedPeers: entries,
        ...(holdsStops && { holdsStops }),
        ...(leaderPort && { leaderPort }),
        ...(requestsTest && { requestsTest }),
      }
    : null;
}

/** Returns null unless every entry is valid, because a partial list would give a wrong majority. */
function readServerMembers(
  value: unknown,
  schema: MemberReport['schema'],
): MemberReport['serverMembers'] | null {
  const { entries, isWhole } = readList(value, schema, (entry) => {
    const voter = readBoolean(getField(entry, 'voter'));
    const hosts = getList(entry, 'hosts')
      .slice(0, MAX_HOSTS_PER_MEMBER)
      .flatMap((host) => extractHost(readText(host, MAX_NAME_LENGTH) ?? '') ?? []);
    return voter === null || hosts.length === 0 ? null : { hosts, voter };
  });
  return isWhole && entries.some(({ voter }) => voter) ? entries : null;
}

function readVoterWeight(value: unknown): NamedVoterWeight | null {
  const name = readText(getField(value, 'name'), MAX_NAME_LENGTH);
  const group = readCount(getField(value, 'group'));
  const weight = readCount(getField(value, 'weight'));
  const groupWeight = readCount(getField(value, 'groupWeight'));
  return name === null || group === null || weight === null || groupWeight === null
    ? null
    : { name, group, weight, groupWeight };
}

function readLink(value: unknown): MemberReport['links']['entries'][number] | null {
  const role = readText(getField(value, 'role'), MAX_NAME_LENGTH);
  if (role === null) return null;
  const state = readEnum(getField(value, 'state'), LINK_STATES) ?? 'unknown';
  return { role, peer: readText(getField(value, 'peer'), MAX_NAME_LENGTH), state };
}

function readPeer(value: unknown): MemberReport['peers']['entries'][number] | null {
  const name = readText(getField(value, 'name'), MAX_NAME_LENGTH);
  const status = readEnum(getField(value, 'status'), PEER_STATUSES);
  return name === null
    ? null
    : {
        name,
        addresses: readAddresses(value),
        reach: readEnum(getField(value, 'reach'), PEER_REACHABILITY_STATES),
        ...(status && { status }),
      };
}

function readAddresses(value: unknown): string[] {
  return getList(value, 'addresses')
    .map((address) => readText(address, MAX_ADDRESS_LENGTH))
    .filter((address) => address !== null);
}

function readText(found: unknown, maxLength: number): string | null {
  return typeof found === 'string' && found.length <= maxLength && PRINTABLE.test(found)
    ? found
    : null;
}

function readCount(found: unknown): number | null {
  return typeof found === 'number' && Number.isSafeInteger(found) && found >= 0 ? found : null;
}

function readBoolean(found: unknown): boolean | null {
  return typeof found === 'boolean' ? found : null;
}

function readEnum<Value extends string>(found: unknown, allowed: readonly Value[]): Value | null {
  return allowed.find((candidate) => candidate === found) ?? null;
}
