import type { LogSignature } from '../../../common/model/log-schema.ts';
import {
  AMBIENT_TUNNEL_ADVICE,
  AMBIENT_TUNNEL_PORT,
} from '../../../common/problems/mesh-advice.ts';

/** The receiver logs the first form of each error, and the caller only its HTTP status. */
const DENIED = /connection closed due to policy rejection|error\W{1,4}http status: 401 Unauthorized/
  .source;
export const TUNNEL_REFUSED =
  /error\W{1,4}(?:connection failed: Connection refused|http status: 503)/.source;

const POLICY_CHANGED = /connection closed due to policy change/.source;
const TUNNELED = /dst\.hbone_addr\W/.source;
export const TUNNEL_TO_SIDECAR = /dst\.hbone_addr\W{1,4}[\w.:[\]-]{1,260}:4888\b/;
const TO_SIDECAR = TUNNEL_TO_SIDECAR.source;
const FIND_ZTUNNEL = 'kubectl get pods -A -l app=ztunnel -o wide';

/** The errors of ztunnel, the node proxy of Istio's ambient mode, whose log users pass to `--log` too. */
export const ZTUNNEL_SIGNATURES: readonly LogSignature[] = [
  {
    code: 'tunnel-unreachable',
    pattern: /blocking HBONE port|dst\.hbone_addr\W.{0,1000}(?:timed out|deadline has elapsed)/
      .source,
    title: `ztunnel cannot reach a pod on port ${AMBIENT_TUNNEL_PORT}`,
    cause:
      'The pod is gone, or a NetworkPolicy, a firewall or a network partition drops the packets.',
    remedy: `${AMBIENT_TUNNEL_ADVICE} Check that the quoted destination is a running member, and allow that port in both directions.`,
    suspected: true,
  },
  {
    code: 'tunnel-policy-rejection',
    pattern: DENIED,
    unless: TO_SIDECAR,
    title: 'ztunnel rejects connections because of a policy',
    cause:
      'An AuthorizationPolicy does not allow the connection, or mutual TLS is STRICT and the source is outside the mesh.',
    remedy:
      'If the source is a member, add it to the mesh, and allow its identity on the port in dst.hbone_addr and on all other peer ports.',
    suspected: true,
  },
  {
    code: 'tunnel-policy-changed',
    pattern: POLICY_CHANGED,
    unless: TO_SIDECAR,
    title: 'ztunnel closed connections after a policy change',
    cause: 'A new or changed AuthorizationPolicy no longer allows a connection that was open.',
    remedy:
      'Revert the latest change to the AuthorizationPolicies, or allow the port in dst.hbone_addr between the members.',
    suspected: true,
  },
  {
    code: 'tunnel-peer-down',
    pattern: /io error: Connection refused/.source,
    context: TUNNELED,
    title: "the ztunnel on a peer's node is not running",
    cause: `The destination pod refuses connections to port ${AMBIENT_TUNNEL_PORT}, on which its ztunnel should listen.`,
    remedy: `Check the ztunnel on the destination's node (${FIND_ZTUNNEL}). A restart of the member does not help.`,
    suspected: true,
  },
  {
    code: 'tunnel-ping-timeout',
    pattern: /HBONE ping timeout/.source,
    title: "a peer's ztunnel does not answer pings",
    cause: "A network partition separates the pods, or the ztunnel on the peer's node is frozen.",
    remedy: `Check the ztunnels on the other members' nodes (${FIND_ZTUNNEL}), and then the network between the nodes.`,
    suspected: true,
  },
  {
    code: 'tunnel-drained',
    pattern: /connection closed due to connection drain/.source,
    title: 'ztunnel closed connections because it was stopped or replaced',
    cause:
      "A ztunnel closes its connections when its drain ends. On the leader's node, that causes an election.",
    remedy:
      'Check that the members have reconnected. Upgrade ztunnel on one node at a time, and wait for the members in between.',
    suspected: true,
  },
  {
    code: 'tunnel-port-closed',
    pattern: TUNNEL_REFUSED,
    context: TUNNELED,
    unless: TO_SIDECAR,
    title: 'ztunnel reaches a pod in which nothing listens on the requested port',
    cause: 'The server is stopped or still starting, or it listens only on loopback.',
    remedy:
      "Check that the server at dst.hbone_addr is running, and that it listens on the pod's address or on all addresses.",
    suspected: true,
    symptom: true,
  },
  {
    code: 'tunnel-sidecar-port-denied',
    pattern: `${DENIED}|${POLICY_CHANGED}`,
    context: TO_SIDECAR,
    title: 'a policy denies port 4888 of the quorum-probe sidecars',
    cause:
      'The quorum does not use this port, but sidecars that cannot query each other hold stops.',
    remedy: 'Allow port 4888 in the AuthorizationPolicy, for the members and for Prometheus.',
    advisory: true,
  },
];
