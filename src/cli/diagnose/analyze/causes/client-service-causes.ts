/** Compares the endpoints of the client Services with the members and their listeners. */

import { listPeerPorts } from '../../../../common/model/profile.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import { quoteShellArgument } from '../../../../common/util/pure/shell.ts';
import type { ClientService } from '../../collect/collection.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import {
  type AnalysisContext,
  createDiagnosedProblem,
  type EvaluatedMember,
  isInQuorum,
} from '../evaluate-member.ts';
import type { DiagnosedProblem } from '../schema.ts';

type Endpoint = ClientService['endpoints'][number];

export function findClientServiceFaults(context: AnalysisContext): DiagnosedProblem[] {
  return context.clientServices.flatMap((service) => [
    ...findForeignEndpoints(service, context),
    ...findClosedTargetPorts(service, context),
  ]);
}

function findMember(
  { address, pod }: Endpoint,
  members: readonly EvaluatedMember[],
): EvaluatedMember | undefined {
  return members.find(({ name, addresses }) =>
    pod === null ? addresses.includes(address) : name === pod,
  );
}

/**
 * Reports endpoints that are no members. A pod of another StatefulSet belongs to the same cluster if
 * it has a connection to a member on a peer port, or is in a server's member list.
 */
function findForeignEndpoints(
  { name, selector, endpoints }: ClientService,
  { members, profile, hasQuorum, voterList }: AnalysisContext,
): DiagnosedProblem[] {
  // The connections are complete only while the ensemble works and all its sockets were read.
  if (!hasQuorum || members.some(({ report, phase }) => report === null && phase === 'Running'))
    return [];
  const peerPorts = listPeerPorts(profile);
  const peers = new Set(
    members
      .flatMap(({ reads }) => reads.flatMap(({ table }) => table.connections))
      .filter(({ local, remote }) => [local, remote].some(({ port }) => peerPorts.includes(port)))
      .map(({ remote }) => remote.address),
  );
  const listed = members
    .flatMap(({ server }) => server?.members ?? [])
    .flatMap(({ hosts }) => hosts);
  const isPeer = ({ address, pod }: Endpoint): boolean =>
    peers.has(address) || listed.some((host) => host === address || host.split('.')[0] === pod);
  // A pod of a dual-stack cluster has one endpoint for each address family.
  const peerPods = endpoints.filter(isPeer).flatMap(({ pod }) => pod ?? []);
  const foreign = endpoints.filter(
    (one) => !findMember(one, members) && !isPeer(one) && !peerPods.includes(one.pod ?? ''),
  );
  // If the leader is outside these pods, other followers need no connection to them.
  const isLeaderUnseen =
    (voterList?.unnamed ?? 0) > 0 && !members.some(({ report }) => report?.role === 'leader');
  if (foreign.length === 0 || isLeaderUnseen) return [];
  const names = [...new Set(foreign.map(({ address, pod }) => pod ?? address))];
  const verb = names.length === 1 ? 'is not a member' : 'are not members';
  return [
    createDiagnosedProblem({
      code: 'client-service-foreign-endpoints',
      certainty: 'suspected',
      members: [],
      headline: `the client Service ${name} also sends clients to ${joinWithAnd(names)}, which ${verb}`,
      summary: `The Service ${name} has ready endpoints that no member is connected to, so writes through it may never reach this ensemble.`,
      cause: `The selector ${selector} also matches other pods, such as those of another release.`,
      steps: listCauseSteps('client-service-foreign-endpoints', {
        SERVICE: name,
        SELECTOR: quoteShellArgument(selector),
      }),
      evidence: foreign.map(
        ({ address, pod }) => `service/${name}: ${pod ?? 'endpoint'} ${address}`,
      ),
    }),
  ];
}

/** Reports working members that listen on none of the ports to which the Service sends their clients. */
function findClosedTargetPorts(
  { name, endpoints }: ClientService,
  { members }: AnalysisContext,
): DiagnosedProblem[] {
  const closed = endpoints.flatMap((endpoint) => {
    const member = findMember(endpoint, members);
    const listeners = member?.reads.at(-1)?.table.listeners;
    // If the server's own client port is closed, the member has a finding about that.
    if (member === undefined || listeners === undefined || isInQuorum(member) !== true) return [];
    // The port may belong to another container, whose failure is then the cause.
    if (member.details.containers.some(({ role, isRunning }) => role === 'sidecar' && !isRunning))
      return [];
    const open = [...new Set(listeners.map(({ local }) => local.port))].sort((a, b) => a - b);
    return endpoint.ports.some((port) => open.includes(port)) ? [] : { member, endpoint, open };
  });
  const [first] = closed;
  if (first === undefined) return [];
  const names = [...new Set(closed.map(({ member }) => member.name))];
  const { ports } = first.endpoint;
  const target =
    ports.length === 0
      ? 'an undeclared named port or a port without TCP'
      : `port ${ports.join(', ')}`;
  return [
    createDiagnosedProblem({
      code: 'client-service-wrong-port',
      members: [],
      headline: `the client Service ${name} sends clients to ${target}, on which ${joinWithAnd(names)} ${names.length === 1 ? 'does' : 'do'} not listen`,
      summary: `Clients that use the Service ${name} cannot connect to ${joinWithAnd(names)}.`,
      cause:
        "The Service's targetPort or protocol differs from that on which the server accepts clients.",
      steps: listCauseSteps('client-service-wrong-port', { SERVICE: name }),
      evidence: closed.map(({ member, open }) => `${member.name}: listens on ${open.join(', ')}`),
    }),
  ];
}
