/**
 * Converts a profile file of any release to the one form that the rest of the program reads.
 * `upgradeProfileSyntax` runs before the validation, and `upgradeProfile` after it.
 */

import { UsageError } from '../../common/input/usage-error.ts';
import type { LogSignature } from '../../common/model/log-schema.ts';
import type { Profile, ProfileFile, StatusQuery } from '../../common/model/profile.ts';
import { VOLUME_REPAIR_HINT } from '../../common/problems/steps.ts';
import type { RefusalCode } from '../../common/problems/write-effects.ts';
import { canShowStopRisk } from '../../systems/shared/profile.ts';
import { SRVR_PROTOCOL } from '../../systems/zookeeper/profile.ts';
import { isRecord } from './config-file.ts';
import { completeFromOrigin, findOrigin } from './profile-origin.ts';

/** Fills in the keys that other keys imply, and those that later releases have added for the same system. */
export function upgradeProfile(stored: ProfileFile): Profile {
  const origin = findOrigin(stored);
  const completed = origin === undefined ? stored : completeFromOrigin(stored, origin);
  const { ownWord: _, ...file } = completed;
  const { logs } = file;
  const status = upgradeStatus(completed);
  return {
    ...file,
    dataCheck: file.dataCheck ?? inferDataCheck(stored, status, origin),
    ...(status && { status }),
    ...(logs && { logs: { ...logs, signatures: logs.signatures.map(upgradeSignature) } }),
  };
}

function inferDataCheck(
  { advice }: ProfileFile,
  status: StatusQuery | undefined,
  origin: Profile | undefined,
): Profile['dataCheck'] {
  if (advice.rolloutWithClientData) return 'none';
  if (canShowStopRisk(status)) return 'status';
  return origin === undefined || origin.dataCheck === 'vote' ? 'vote' : 'none';
}

/** A profile without `status` can name a status command in `ownWord`. */
function upgradeStatus({ status, ownWord, ports }: ProfileFile): StatusQuery | undefined {
  if (status?.protocol === 'http') return { ...status, rules: status.rules.map(upgradeRefusal) };
  const client = ports.find(({ links }) => links.kind === 'clients');
  if (status !== undefined || ownWord == null) return status;
  if (client === undefined) {
    throw new UsageError(
      `ownWord: ${ownWord} is a status command that requires a client port; add a port whose links.kind is clients, or remove ownWord`,
    );
  }
  return { protocol: SRVR_PROTOCOL, port: client.role };
}

interface RefusalFields {
  readonly refusal?: RefusalCode | undefined;
  readonly blocksWrites?: boolean | undefined;
}

/** Replaces `blocksWrites` in a profile's rule or a saved status with the `refusal` that it stands for. */
export function upgradeRefusal<Fields extends RefusalFields>({ blocksWrites, ...fields }: Fields) {
  return { ...fields, ...(blocksWrites && { refusal: fields.refusal ?? 'writes-refused' }) };
}

/** Before signatures had `changesData`, a remedy that changes data contained the hint for volumes. */
export function upgradeSignature(signature: LogSignature): LogSignature {
  const isImplied =
    signature.changesData === undefined && signature.remedy.includes(VOLUME_REPAIR_HINT.text);
  return isImplied ? { ...signature, changesData: true } : signature;
}

/**
 * Maps the legacy names of the all-to-all topologies to the `bothWays` field. `bothWays` is true if
 * each member opens its own connection to every other member.
 */
const BOTH_WAYS_BY_LEGACY_TOPOLOGY = new Map([
  ['mesh', false],
  ['mesh-both-ways', true],
]);

/**
 * Converts a profile file from the legacy format to the current one. In the legacy format, a port's
 * topology (`links`) was a string instead of an object, and the all-to-all topology was called
 * `mesh`. Any other input is returned unchanged.
 */
export function upgradeProfileSyntax(profile: unknown): unknown {
  if (!isRecord(profile)) return profile;
  const { ports, quorum } = profile;
  const isOld =
    Array.isArray(ports) &&
    ports.some((port) => isRecord(port) && typeof port['links'] === 'string');
  return {
    // Legacy profiles could not name the server's status command (`ownWord`). Default to `srvr` for
    // leader-follower (`hub`) profiles, because the only such system at the time supported `srvr`.
    ...(isOld && isRecord(quorum) && quorum['kind'] === 'hub' ? { ownWord: 'srvr' } : {}),
    ...profile,
    ...(Array.isArray(ports) ? { ports: ports.map(upgradeLegacyPort).map(upgradeHeartbeat) } : {}),
    ...(isRecord(quorum) && quorum['kind'] === 'mesh'
      ? { quorum: { ...quorum, kind: 'pairwise' } }
      : {}),
  };
}

function upgradeLegacyPort(port: unknown): unknown {
  if (!isRecord(port) || typeof port['links'] !== 'string') return port;
  const { perPair = null, ...rest } = port;
  const kind = port['links'];
  const bothWays = BOTH_WAYS_BY_LEGACY_TOPOLOGY.get(kind);
  const shape = bothWays === undefined ? { kind } : { kind: 'pairwise', bothWays };
  return { ...rest, links: perPair === null ? shape : { ...shape, perPair } };
}

/** Files up to release 0.10.0 have the heartbeat's `timeoutMs` under the key `bearsMs`. */
function upgradeHeartbeat(port: unknown): unknown {
  if (!isRecord(port) || !isRecord(port['heartbeat'])) return port;
  const { bearsMs, ...heartbeat } = port['heartbeat'];
  return { ...port, heartbeat: { timeoutMs: bearsMs, ...heartbeat } };
}
