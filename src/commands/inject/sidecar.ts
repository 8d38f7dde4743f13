import type { QuerySource } from '../../model/settings.ts';

/** A value as JSON and YAML know it. */
export type Json =
  | string
  | number
  | boolean
  | null
  | readonly Json[]
  | { readonly [key: string]: Json };
export type JsonObject = { readonly [key: string]: Json };

/** The variables by which a probe is told what its profile and its StatefulSet do not say. */
export const OVERRIDE_VARIABLES = [
  'QUORUM_PROBE_PORTS',
  'QUORUM_PROBE_MEMBERS',
  'QUORUM_PROBE_OBSERVERS',
] as const;
export type EnvOverrides = Readonly<Partial<Record<(typeof OVERRIDE_VARIABLES)[number], string>>>;

/** How a probe is added, whatever it watches. */
export interface SidecarOptions {
  readonly image: string;
  readonly gate: boolean;
  /** Whether a stop of the server waits until the ensemble can spare it. */
  readonly hold: boolean;
  readonly placement: 'container' | 'native-sidecar';
  /** The port of `--listen-health`, at which the kubelet asks then; `null` where it asks at the common one. */
  readonly healthPort: number | null;
  /** The Secret that holds the file of `--web-config`; `null` for plain HTTP. */
  readonly webConfigSecret: string | null;
}

/** Who the members are, and where they listen. */
export interface MembershipConfig {
  /** The headless service that names the members; `null` where the probe is to take it from `/etc/hosts`. */
  readonly service: string | null;
  readonly replicas: number;
  readonly firstOrdinal: number;
  /** Ports and members where they are not the profile's and the set's own pods. */
  readonly overrides: EnvOverrides;
}

/** What a probe beside one server is to do. */
export interface SidecarPlan extends SidecarOptions, MembershipConfig {
  readonly profile: string;
  readonly ask: readonly QuerySource[];
}

/** What an injection puts in one place of a StatefulSet: keys from there down; the key of a list's entry is its `name`. */
export interface FieldChange {
  readonly path: readonly string[];
  readonly value: Json;
}

export const CONTAINER_NAME = 'quorum-probe';
export const PROBE_PORT = 4888;
/** The user that the image runs as. */
export const PROBE_UID = 65_532;
export const NO_TOKEN_VOLUME_NAME = 'quorum-probe-no-token';
const WEB_VOLUME_NAME = 'quorum-probe-web';
/** The volumes that a probe may bring. */
export const VOLUME_NAMES: readonly string[] = [NO_TOKEN_VOLUME_NAME, WEB_VOLUME_NAME];
const WEB_FOLDER = '/etc/quorum-probe/web';
/** What a Secret of the web configuration holds, beside the files that these name. */
export const WEB_FILES = { web: 'web.yaml', peers: 'peers.yaml' };
/** Names of ports have 15 characters at most. */
export const HEALTH_PORT_NAME = 'quorum-health';
/** Where the kubelet asks, unless it is said, when the common port speaks TLS or asks for passwords. */
export const HEALTH_PORT = 4889;
/** The label by which scraping and network policies select observed pods. */
export const PROBE_LABEL = { key: 'quorum-probe', value: 'observed' };

/** What a gate needs besides its container, as fields of every StatefulSet's `spec`. */
export const GATE_SPEC_FIELDS = { minReadySeconds: 20 };

/** Where the kubelet asks, from the probe's container and from others. */
export function getKubeletPort({ healthPort }: Pick<SidecarPlan, 'healthPort'>): number {
  return healthPort ?? PROBE_PORT;
}

/**
 * Holds the stop of a container until the ensemble can spare the member, by the probe. The port is a number:
 * a name is looked up among the ports of the hook's own container.
 */
export function buildPreStopHook(port: number): JsonObject {
  return { httpGet: { path: '/stop-allowed?wait=60s', port } };
}
/** A pod's grace period counts from before its hooks: their wait, and the usual time for the server. */
export const HOLD_GRACE_SECONDS = 90;

/** Why the probe mounts an empty volume, as the comment lines that stand above it. */
export const NO_TOKEN_COMMENT = [
  "Something mounted here keeps the pod's service-account token out of this container,",
  'without taking it from the others.',
];

/** The empty volume that hides the service-account token. */
export const NO_TOKEN_VOLUME: JsonObject = {
  name: NO_TOKEN_VOLUME_NAME,
  emptyDir: { medium: 'Memory', sizeLimit: '1Mi' },
};

/** The volumes of a probe's pod. */
export function buildVolumes({ webConfigSecret }: SidecarPlan): readonly JsonObject[] {
  if (webConfigSecret === null) return [NO_TOKEN_VOLUME];
  return [NO_TOKEN_VOLUME, { name: WEB_VOLUME_NAME, secret: { secretName: webConfigSecret } }];
}

/**
 * The readiness probe of a gate: of the probe's container by the port's name, of the server's by its number. On the
 * server's, a server that is started anew is not ready by the last success of the one before. It asks each second, since
 * roll-outs and drains go by the last answer: simulated with every third second, half as many more drains that follow one
 * another took a quorum. Two failures, since a busy node may miss one question.
 */
export function buildReadinessProbe(port: number | string): JsonObject {
  return {
    httpGet: { path: '/readyz', port },
    periodSeconds: 1,
    timeoutSeconds: 2,
    failureThreshold: 2,
  };
}

/** The delay is longer than the program takes to listen on a busy node, which would be a warning at each start. */
function buildLivenessProbe(port: string): JsonObject {
  return {
    httpGet: { path: '/livez', port },
    initialDelaySeconds: 20,
    periodSeconds: 10,
    timeoutSeconds: 5,
    failureThreshold: 6,
  };
}

/** The probe's container: the one source of the components, the chart values and `inject`. */
export function buildSidecarContainer(plan: SidecarPlan): JsonObject {
  const portName = plan.healthPort === null ? CONTAINER_NAME : HEALTH_PORT_NAME;
  return {
    name: CONTAINER_NAME,
    ...(plan.placement === 'native-sidecar' ? { restartPolicy: 'Always' } : {}),
    image: plan.image,
    ports: [
      { name: CONTAINER_NAME, containerPort: PROBE_PORT, protocol: 'TCP' },
      ...(plan.healthPort === null
        ? []
        : [{ name: HEALTH_PORT_NAME, containerPort: plan.healthPort, protocol: 'TCP' }]),
    ],
    env: buildEnv(plan),
    ...(plan.gate ? { readinessProbe: buildReadinessProbe(portName) } : {}),
    livenessProbe: buildLivenessProbe(portName),
    // Ordinary containers stop side by side: with the same hook the probe outlives the server's.
    ...(plan.hold && plan.placement === 'container'
      ? { lifecycle: { preStop: buildPreStopHook(getKubeletPort(plan)) } }
      : {}),
    resources: { requests: { cpu: '10m', memory: '64Mi' }, limits: { memory: '128Mi' } },
    securityContext: {
      runAsNonRoot: true,
      runAsUser: PROBE_UID,
      runAsGroup: PROBE_UID,
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
      seccompProfile: { type: 'RuntimeDefault' },
    },
    volumeMounts: [
      {
        name: NO_TOKEN_VOLUME_NAME,
        mountPath: '/var/run/secrets/kubernetes.io/serviceaccount',
        readOnly: true,
      },
      ...(plan.webConfigSecret === null
        ? []
        : [{ name: WEB_VOLUME_NAME, mountPath: WEB_FOLDER, readOnly: true }]),
    ],
  };
}

function buildEnv(plan: SidecarPlan): readonly JsonObject[] {
  const { overrides, firstOrdinal, ask, healthPort, webConfigSecret } = plan;
  const byService = overrides.QUORUM_PROBE_MEMBERS === undefined;
  const values: Readonly<Record<string, string | false | null | undefined>> = {
    QUORUM_PROBE_PROFILE: plan.profile,
    QUORUM_PROBE_SERVICE: byService && plan.service !== null && `${plan.service}.$(POD_NAMESPACE)`,
    QUORUM_PROBE_REPLICAS: byService && String(plan.replicas),
    QUORUM_PROBE_PORTS: overrides.QUORUM_PROBE_PORTS,
    QUORUM_PROBE_MEMBERS: overrides.QUORUM_PROBE_MEMBERS,
    QUORUM_PROBE_OBSERVERS: overrides.QUORUM_PROBE_OBSERVERS,
    QUORUM_PROBE_FIRST_ORDINAL: byService && firstOrdinal !== 0 && String(firstOrdinal),
    QUORUM_PROBE_ASK: ask.length > 0 && ask.join(','),
    QUORUM_PROBE_LISTEN_HEALTH: healthPort !== null && String(healthPort),
    QUORUM_PROBE_WEB_CONFIG: webConfigSecret !== null && `${WEB_FOLDER}/${WEB_FILES.web}`,
    // The other members' probes speak TLS too, or ask for a password.
    QUORUM_PROBE_PEER_CLIENT_CONFIG:
      webConfigSecret !== null && ask.includes('peers') && `${WEB_FOLDER}/${WEB_FILES.peers}`,
    // The headless service publishes unready pods: a name without an address is that of a missing pod.
    QUORUM_PROBE_BOOTSTRAP: plan.gate && 'false',
  };
  return [
    buildFieldRef('POD_NAMESPACE', 'metadata.namespace'),
    buildFieldRef('QUORUM_PROBE_POD_NAME', 'metadata.name'),
    buildFieldRef('QUORUM_PROBE_POD_IP', 'status.podIPs'),
    ...Object.entries(values).flatMap(([name, value]) =>
      typeof value === 'string' ? [{ name, value }] : [],
    ),
  ];
}

function buildFieldRef(name: string, fieldPath: string): JsonObject {
  return { name, valueFrom: { fieldRef: { fieldPath } } };
}
