/**
 * Finds NetworkPolicies in the input manifests that block the HTTP port of the quorum-probe
 * sidecar.
 */

import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { AMBIENT_TUNNEL_PORT } from '../../common/problems/mesh-advice.ts';
import { tryParseJson } from '../../common/util/pure/json-fields.ts';
import { type Match, matchAll } from '../../common/util/pure/match.ts';
import {
  allowsPort,
  DIRECTIONS,
  type Direction,
  evaluateNetworkPolicies,
  matchPeers,
  type NetworkPolicy,
  type NetworkPolicyRule,
  type NetworkPolicyVerdict,
  type PolicyEndpoint,
  selectsEndpoint,
} from '../kubectl/network-policies.ts';
import { CONTAINER_NAME } from '../kubectl/pods.ts';
import { matchIfListed } from '../kubectl/policy-match.ts';
import {
  formatObjectName,
  getInjectedPodLabels,
  getPodSelector,
  type StatefulSet,
} from './manifest.ts';
import { readMeshMode } from './mesh.ts';
import { listMessagesAbout, type Message } from './messages.ts';
import {
  buildRule,
  buildScrapeRule,
  formatCreationCommand,
  getBaseName,
  groupRulesByOwners,
  type MissingRule,
  selectIsolatedPods,
} from './separate-policy.ts';
import { SIDECAR_HTTP_PORT, SIDECAR_POD_LABEL } from './sidecar.ts';
import { readUndoRecord } from './undo-record.ts';

const AMBIENT_KUBELET_CIDR = '169.254.7.127/32';

/** Istio's agent serves the pod's merged metrics here (https://istio.io/latest/docs/ops/integrations/prometheus/). */
const ISTIO_METRICS_PORT = 15_020;

/** Returns the port on which a NetworkPolicy sees the requests between the sidecars. */
export function choosePeerPolicyPort(set: StatefulSet, objects: readonly unknown[]): number {
  return readMeshMode(set, objects) === 'ambient' ? AMBIENT_TUNNEL_PORT : SIDECAR_HTTP_PORT;
}

function describePeerPath(port: number): string {
  const path = `port ${port} between the members`;
  return port === AMBIENT_TUNNEL_PORT
    ? `${path} (the HBONE tunnel of Istio's ambient mode, which carries all their TCP traffic)`
    : path;
}

function describeEndpoint(set: StatefulSet): PolicyEndpoint {
  return { namespace: set.metadata.namespace, labels: getInjectedPodLabels(set) };
}

export function selectsPodsOf(policy: NetworkPolicy, set: StatefulSet): boolean {
  return selectsEndpoint(policy, describeEndpoint(set));
}

function allowsProbePort(rule: NetworkPolicyRule, port: number): boolean {
  return allowsPort(rule, port, port === SIDECAR_HTTP_PORT ? CONTAINER_NAME : undefined);
}

/** An unknown result counts as a block, because a redundant rule does no harm. */
function listBlockingPolicies(verdicts: readonly NetworkPolicyVerdict[]): NetworkPolicy[] {
  return [
    ...new Set(verdicts.flatMap(({ isAllowed, policies }) => (isAllowed === true ? [] : policies))),
  ];
}

function evaluatePeerPaths(
  set: StatefulSet,
  peers: readonly StatefulSet[],
  direction: Direction,
  policies: readonly NetworkPolicy[],
  port: number,
): NetworkPolicyVerdict[] {
  return peers.map((peer) =>
    evaluateNetworkPolicies(policies, describeEndpoint(set), direction, (rule) =>
      matchAll([allowsProbePort(rule, port), matchPeers(rule, describeEndpoint(peer))]),
    ),
  );
}

/** The traffic that must reach the sidecars of one StatefulSet. */
export interface SidecarTraffic {
  readonly set: StatefulSet;
  /** The StatefulSets whose pods connect on `port`. */
  readonly peers: readonly StatefulSet[];
  readonly port: number;
  readonly prometheusNamespace: string | undefined;
}

export function listMissingRules(
  { set, peers, port, prometheusNamespace }: SidecarTraffic,
  policies: readonly NetworkPolicy[],
): MissingRule[] {
  const selectors = peers.map((peer) => ({ podSelector: z.json().parse(getPodSelector(peer)) }));
  const rules = DIRECTIONS.map(
    (direction): MissingRule => ({
      source: 'members',
      direction,
      rule: buildRule(direction, selectors, port),
      isolating: listBlockingPolicies(evaluatePeerPaths(set, peers, direction, policies, port)),
    }),
  );
  if (prometheusNamespace !== undefined) {
    const verdict = evaluateNetworkPolicies(policies, describeEndpoint(set), 'Ingress', (rule) =>
      matchAll([
        allowsProbePort(rule, SIDECAR_HTTP_PORT),
        matchNamespace(rule, prometheusNamespace),
      ]),
    );
    rules.push({
      source: 'prometheus',
      direction: 'Ingress',
      rule: buildScrapeRule(prometheusNamespace),
      isolating: listBlockingPolicies([verdict]),
    });
  }
  return rules.filter(({ isolating }) => isolating.length > 0);
}

/** A peer without a `namespaceSelector` means only the policy's own namespace. */
function matchNamespace({ from }: NetworkPolicyRule, namespace: string): Match {
  return matchIfListed(
    from,
    (peer) =>
      Boolean(peer.namespaceSelector) && matchPeers({ from: [peer] }, { namespace, labels: {} }),
  );
}

export function describeRules(
  rules: readonly MissingRule[],
  { port, prometheusNamespace }: SidecarTraffic,
): string {
  const paths = rules.map(({ source }) =>
    source === 'members'
      ? describePeerPath(port)
      : `port ${SIDECAR_HTTP_PORT} for the namespace ${prometheusNamespace}`,
  );
  return [...new Set(paths)].join(', and ');
}

/** Offers a separate policy for the rules that `inject` could not add to an existing one. */
export function warnAboutMissingRules(
  traffic: SidecarTraffic,
  queriesPeers: boolean,
  policies: readonly NetworkPolicy[],
): readonly Message[] {
  const { set, peers, port } = traffic;
  const name = `${set.metadata.name}-${CONTAINER_NAME}`;
  if (listMissingRules(traffic, policies).length === 0) return [];
  // The command replaces the policy of an earlier run, so it must repeat that policy's rules.
  const others = policies.filter((policy) => getBaseName(policy) !== name);
  const impacts = {
    members: queriesPeers
      ? 'their quorum-probe sidecars cannot query each other'
      : 'the servers cannot reach each other',
    prometheus: 'Prometheus cannot scrape the sidecars',
  };
  const isCertain = ({ source, direction }: MissingRule): boolean =>
    source === 'prometheus' ||
    evaluatePeerPaths(set, peers, direction, others, port).some(
      ({ isAllowed }) => isAllowed === false,
    );
  const warnings = groupRulesByOwners(name, listMissingRules(traffic, others)).flatMap(
    ({ owners, ...group }) => {
      const paths = describeRules(group.rules, traffic);
      const finding = group.rules.some(isCertain)
        ? `blocks ${paths}, so`
        : `may block ${paths}, depending on namespace labels or addresses that the input does not show. In that case,`;
      const impact = [...new Set(group.rules.map(({ source }) => impacts[source]))].join(', and ');
      const policy = {
        ...group,
        namespace: set.metadata.namespace,
        podSelector: selectIsolatedPods(getPodSelector(set), owners),
      };
      return owners.slice(0, 1).map(
        ({ metadata }): Message => ({
          level: 'warning',
          text: `NetworkPolicy ${formatNames(owners)} ${finding} ${impact}. inject does not edit a policy that also selects other pods. To add a separate policy that Kubernetes deletes together with ${metadata.name}, apply the manifests and run`,
          command: formatCreationCommand(policy, metadata.name),
        }),
      );
    },
  );
  return listMessagesAbout(formatObjectName(set), warnings);
}

/** Recognizes the policy of the monitoring chart's `networkPolicy.enabled`, which selects every pod with a sidecar. */
export function isChartPolicy({ spec: { podSelector, ingress } }: NetworkPolicy): boolean {
  return (
    isDeepStrictEqual(podSelector, {
      matchLabels: { [SIDECAR_POD_LABEL.key]: SIDECAR_POD_LABEL.value },
    }) &&
    isDeepStrictEqual(
      ingress?.map(({ ports }) => ports?.map(({ port }) => port)),
      [[SIDECAR_HTTP_PORT]],
    )
  );
}

/** Warns if the sidecar's label would isolate pods that have been open. */
export function warnAboutChartPolicy(set: StatefulSet, all: readonly NetworkPolicy[]): Message[] {
  const { policies } = evaluateNetworkPolicies(all, describeEndpoint(set), 'Ingress', () => false);
  return listMessagesAbout(formatObjectName(set), [
    policies.length > 0 &&
      policies.every(isChartPolicy) &&
      `NetworkPolicy ${formatNames(policies)} selects every pod with the sidecar, and will close all ports of these servers. Before you replace a pod, set networkPolicy.enabled=false in the quorum-probe Helm chart, and use --prometheus-namespace for the ensembles that need a rule`,
  ]);
}

/** Warns if NetworkPolicies keep Prometheus or the kubelet from reaching the sidecar. */
export function warnAboutBlockedMonitoring(
  { set, port, prometheusNamespace }: SidecarTraffic,
  policies: readonly NetworkPolicy[],
  isScrapedThroughProxy: Match,
): readonly Message[] {
  const warnUnlessAllowed = (
    allows: (rule: NetworkPolicyRule) => Match,
    text: string,
  ): Message[] => {
    const blocking = listBlockingPolicies([
      evaluateNetworkPolicies(policies, describeEndpoint(set), 'Ingress', allows),
    ]);
    if (blocking.length === 0) return [];
    return [{ level: 'warning', text: `NetworkPolicy ${formatNames(blocking)}: ${text}` }];
  };
  const warnAboutScrapes = (scrapePort: number, advice: string) =>
    warnUnlessAllowed(
      (rule) => allowsProbePort(rule, scrapePort) && !isInjectedRule(rule, policies),
      `Prometheus needs ${advice}`,
    );
  const warnAboutDirectScrapes = (condition = '') =>
    prometheusNamespace === undefined
      ? warnAboutScrapes(
          SIDECAR_HTTP_PORT,
          `--prometheus-namespace for port ${SIDECAR_HTTP_PORT}${condition}`,
        )
      : [];
  const warnAboutAgentScrapes = (condition = '') =>
    warnUnlessAllowed(
      (rule) =>
        matchAll([
          allowsPort(rule, ISTIO_METRICS_PORT),
          prometheusNamespace === undefined || matchNamespace(rule, prometheusNamespace),
        ]),
      `Prometheus needs a rule for port ${ISTIO_METRICS_PORT}${condition}. Istio's agent serves the sidecar's metrics on that port, and --prometheus-namespace opens only port ${SIDECAR_HTTP_PORT}`,
    );
  // The agent's port has further endpoints, so `inject` does not open it for another namespace.
  if (isScrapedThroughProxy === true) return warnAboutAgentScrapes();
  if (isScrapedThroughProxy === null)
    return [...warnAboutDirectScrapes(), ...warnAboutAgentScrapes(' if it scrapes through Istio')];
  if (port !== AMBIENT_TUNNEL_PORT) return warnAboutDirectScrapes();
  return [
    // The tunnel reaches every port of the servers, so `inject` does not open it for another namespace.
    ...warnAboutScrapes(
      AMBIENT_TUNNEL_PORT,
      `a rule for port ${AMBIENT_TUNNEL_PORT} if it is in the mesh`,
    ),
    ...warnAboutDirectScrapes(' if it is outside the mesh'),
    ...warnUnlessAllowed(
      allowsAmbientKubelet,
      `in ambient mode, some network plugins block the kubelet's probes of the sidecar unless a rule allows ingress from ${AMBIENT_KUBELET_CIDR}`,
    ),
  ];
}

function allowsAmbientKubelet(rule: NetworkPolicyRule): boolean {
  return (
    allowsProbePort(rule, SIDECAR_HTTP_PORT) &&
    (!rule.from?.length ||
      rule.from.some(({ ipBlock }) => isDeepStrictEqual(ipBlock, { cidr: AMBIENT_KUBELET_CIDR })))
  );
}

/** The ingress rule that `inject` adds admits only the members, and therefore not Prometheus. */
function isInjectedRule(rule: NetworkPolicyRule, policies: readonly NetworkPolicy[]): boolean {
  return policies.some((policy) =>
    isDeepStrictEqual(rule, tryParseJson(readUndoRecord(policy)?.rules?.['ingress'] ?? '')),
  );
}

export function formatNames(policies: readonly NetworkPolicy[]): string {
  return [...new Set(policies.map(({ metadata }) => metadata.name))].join(', ');
}
