/**
 * A profile file usually starts as an export of a built-in profile. Later releases rely on keys that such a
 * file lacks, so this module takes them from the built-in profile of the same system. No value in the file
 * changes, except for status rules that are still exactly as a release exported them.
 */

import type {
  HttpStatusQuery,
  PortSpec,
  Profile,
  ProfileFile,
} from '../../common/model/profile.ts';
import { hashText } from '../../common/util/pure/hash.ts';
import { PROFILES, SYSTEMS } from '../../systems/index.ts';

/** Finds the built-in profile that describes the same software, even if the file has been renamed. */
export function findOrigin(file: ProfileFile): Profile | undefined {
  const candidates = [...PROFILES.values()].filter(
    ({ quorum }) => quorum.kind === file.quorum.kind,
  );
  const protocol = identifyProtocol(file);
  return (
    candidates.find(({ name, title }) => name === file.name || title === file.title) ??
    candidates.find((one) => protocol !== undefined && identifyProtocol(one) === protocol) ??
    candidates.find((one) => formatPorts(one) === formatPorts(file))
  );
}

function identifyProtocol({ status }: ProfileFile): string | undefined {
  return status?.protocol === 'http' ? status.requests[0]?.path : status?.protocol;
}

function formatPorts({ ports }: ProfileFile): string {
  return ports.map(({ role, ports }) => `${role}=${ports}`).join();
}

/** Adds the keys of the origin that the file lacks. A file without a status query keeps sending none. */
export function completeFromOrigin(file: ProfileFile, origin: Profile): ProfileFile {
  // Advice that discards data stays the author's own choice.
  const { discardData: _, ...advice } = origin.advice;
  const { status } = file;
  return {
    ...file,
    ports: file.ports.map((port) => completePort(port, file, origin)),
    advice: { ...advice, ...file.advice },
    ...(status?.protocol === 'http' && { status: completeStatus(status, origin) }),
  };
}

function completePort(port: PortSpec, { dataCheck }: ProfileFile, origin: Profile): PortSpec {
  const original =
    origin.ports.find(({ role }) => role === port.role) ??
    origin.ports.find(({ ports }) => ports.some((number) => port.ports.includes(number)));
  // The other keys of a port are older than `dataCheck`, so a file with that key omits them on purpose.
  if (dataCheck === undefined) return { ...original, ...port };
  return { ...(original?.tlsPorts && { tlsPorts: original.tlsPorts }), ...port };
}

/** The port is left out, because users change it without changing the meaning of any rule. */
export function fingerprintStatus({ port: _, ...query }: HttpStatusQuery): number {
  return hashText(JSON.stringify(query));
}

/** The order of the rules matters, so later rules cannot be merged into a list that the user has edited. */
function completeStatus(stored: HttpStatusQuery, { name, status }: Profile): HttpStatusQuery {
  if (status?.protocol !== 'http') return stored;
  if (SYSTEMS.get(name)?.exportedStatusQueries.includes(fingerprintStatus(stored)))
    return { ...status, port: stored.port };
  return addReplicaCheck(stored, status);
}

/** Without this check, a green cluster would approve the stop of the only copy of an index. */
function addReplicaCheck(stored: HttpStatusQuery, current: HttpStatusQuery): HttpStatusQuery {
  const { shards } = current;
  const findRequest = ({ requests }: HttpStatusQuery, field: string | undefined) =>
    requests.find(({ name }) => field?.startsWith(`${name}.`));
  const request = findRequest(current, shards?.replicas?.indices);
  const isMissing =
    stored.shards?.replicas === undefined &&
    findRequest(stored, shards?.health) !== undefined &&
    findRequest(stored, shards?.replicas?.indices) === undefined;
  if (shards === undefined || request === undefined || !isMissing) return stored;
  return {
    ...stored,
    requests: [...stored.requests, request],
    shards: { ...shards, ...stored.shards },
  };
}
