import { NO_QUERY_RESULTS, type QueryableMember } from '../../common/model/evidence.ts';
import { memoizeLast } from '../../common/util/pure/collections.ts';
import { findLeaderMembers } from '../quorum/members/leader-members.ts';
import {
  listMemberAddresses,
  listNamedPeers,
  listObserverNames,
  type Member,
  resolveMembers,
} from '../quorum/members/resolve-members.ts';
import {
  isServerListedAlone,
  preferServerReportedMembers,
} from '../quorum/members/server-voters.ts';
import type { PodEnvironmentSnapshot } from './loop.ts';

export type MemberContext = Pick<
  PodEnvironmentSnapshot,
  'ensemble' | 'names' | 'podAddresses' | 'queryResults'
>;

const NO_ADDRESSES: readonly string[] = [];

// The members are listed for every poll of the peers and several times per scrape, but they rarely change.
const resolveMembersCached = memoizeLast(resolveMembers);
const listConfiguredAddresses = memoizeLast(listMemberAddresses);

function listMembers(podName: string, context: MemberContext): readonly Member[] {
  const ensemble = preferServerReportedMembers(context.ensemble, podName, context);
  return resolveMembersCached(
    ensemble,
    context.names,
    podName,
    context.podAddresses ?? NO_ADDRESSES,
  );
}

/** Lists the non-voting members, with the same names as in the sidecar's JSON report. */
export function listObservers(podName: string, context: MemberContext): ReadonlySet<string> {
  return listObserverNames(listMembers(podName, context), podName);
}

/**
 * Lists the other members of the ensemble, whose sidecars may be queried. An address that appears
 * only in the socket table is not included, so the sidecar never sends requests to an unknown host.
 */
export function listOtherMembers(podName: string, context: MemberContext): QueryableMember[] {
  // If the server lists only itself, the configured members may still have a quorum without it.
  // A list that only the leader reports needs no exception, because it keeps the configured members.
  const isAlone = isServerListedAlone(context) && findLeaderMembers(context.queryResults) === null;
  const queryResults = isAlone ? NO_QUERY_RESULTS : context.queryResults;
  const { ensemble, names } = context;
  const configured = listConfiguredAddresses(ensemble, names);
  return listMembers(podName, { ...context, queryResults })
    .filter(({ self }) => !self)
    .map(({ name, addresses, observer }) => ({
      name,
      addresses,
      voter: !observer,
      ...(addresses[0] !== undefined && !configured?.has(addresses[0]) && { isUnconfigured: true }),
    }));
}

export function listPeerHostNames(podName: string, context: MemberContext): string[] {
  return listNamedPeers(listMembers(podName, context)).map(({ name }) => name);
}
