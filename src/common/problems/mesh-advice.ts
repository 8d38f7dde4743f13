/** The advice about Istio that the findings, the log signatures and `diagnose` share. */

/**
 * In ambient mode, ztunnel carries the traffic between pods over this port, and a NetworkPolicy does
 * not see the original one (https://istio.io/latest/docs/ambient/usage/networkpolicy/).
 */
export const AMBIENT_TUNNEL_PORT = 15_008;

export const AMBIENT_TUNNEL_ADVICE = `In Istio's ambient mode, the traffic between the members arrives on port ${AMBIENT_TUNNEL_PORT} (HBONE) instead of its original port, so the network must allow port ${AMBIENT_TUNNEL_PORT}.`;

/**
 * Suggestions for a fault whose cause is unknown, by kind of resource. Each is a step of its own, so
 * that `diagnose` can leave it out if no such resource applies.
 */
export const MESH_HINT_BY_KIND = {
  AuthorizationPolicy:
    'An AuthorizationPolicy may deny the port or fail to allow it (kubectl get authorizationpolicy -A).',
  DestinationRule: 'A DestinationRule may set the wrong TLS mode.',
  Sidecar: 'A Sidecar resource may omit the members from its egress hosts.',
} as const;

export const MESH_HINTS = Object.values(MESH_HINT_BY_KIND).join(' ');
