import { toEnvVarName } from '../../agent/config/option.ts';
import {
  formatClientConfig,
  formatLoginFileName,
  POD_LOGIN_FOLDER,
  type PodLogin,
} from '../kubectl/pod-login.ts';
import { CONTAINER_NAME } from '../kubectl/pods.ts';
import { SIDECAR_RESOURCES } from './resources.ts';
import type { FieldPath, JsonObject, SidecarPlan } from './sidecar-plan.ts';

export const SIDECAR_HTTP_PORT = 4888;
/** The non-root user ID that the quorum-probe image runs as. */
export const SIDECAR_USER_ID = 65_532;
export const SERVICE_ACCOUNT_TOKEN_MASK_VOLUME_NAME = 'quorum-probe-no-token';
export const WEB_VOLUME_NAME = 'quorum-probe-web';
export const SERVER_VOLUME_NAME = 'quorum-probe-server';
export const LOGIN_VOLUME_NAME = 'quorum-probe-login';
const WEB_FOLDER = '/etc/quorum-probe/web';
const SERVER_FOLDER = '/etc/quorum-probe/server';
/**
 * The required key in the `--server-client-secret` Secret. Its value holds the TLS settings and
 * credentials for the sidecar's requests to the monitored server.
 */
export const SERVER_CREDENTIALS_SECRET_KEY = 'server.yaml';
/**
 * The keys in the Secret that `--web-config-secret` names. `web` configures the sidecar's HTTP
 * server, and `peers` configures its requests to the other sidecars.
 */
export const WEB_CONFIG_SECRET_KEYS = { web: 'web.yaml', peers: 'peers.yaml' };
/**
 * The name of the container port for the kubelet's health checks. The name is abbreviated because
 * Kubernetes limits port names to 15 characters.
 */
const HEALTH_PORT_NAME = 'quorum-health';
/**
 * The default plain HTTP port for the kubelet's health checks. The sidecar opens it if its main
 * port requires TLS or a password.
 */
export const HEALTH_PORT = 4889;
/**
 * The label on pods that have the quorum-probe sidecar. Prometheus scrape configurations and
 * NetworkPolicies select the pods by this label.
 */
export const SIDECAR_POD_LABEL = { key: 'quorum-probe', value: 'observed' };

export const POD_SPEC_PATH: FieldPath = ['spec', 'template', 'spec'];
export const SIDECAR_POD_LABEL_PATH: FieldPath = [
  'spec',
  'template',
  'metadata',
  'labels',
  SIDECAR_POD_LABEL.key,
];

/**
 * The paths of the label, container and volumes that `inject` adds to a StatefulSet. Their names
 * start with `quorum-probe`, so `inject --remove` can always delete them.
 */
export const SIDECAR_FIELD_PATHS: readonly FieldPath[] = [
  SIDECAR_POD_LABEL_PATH,
  [...POD_SPEC_PATH, 'containers', CONTAINER_NAME],
  [...POD_SPEC_PATH, 'initContainers', CONTAINER_NAME],
  [...POD_SPEC_PATH, 'volumes', SERVICE_ACCOUNT_TOKEN_MASK_VOLUME_NAME],
  [...POD_SPEC_PATH, 'volumes', WEB_VOLUME_NAME],
  [...POD_SPEC_PATH, 'volumes', SERVER_VOLUME_NAME],
  [...POD_SPEC_PATH, 'volumes', LOGIN_VOLUME_NAME],
];

/**
 * The StatefulSet `spec` fields that `inject --gate` sets when it makes pod readiness depend on the
 * quorum. `minReadySeconds` makes a rollout wait until a replaced member has stayed ready for that
 * time.
 */
export const STATEFULSET_READINESS_SETTINGS = { minReadySeconds: 20 };

/** The Service field that keeps unready pods in DNS, where gated members must find each other. */
export const PUBLISH_NOT_READY_PATH: FieldPath = ['spec', 'publishNotReadyAddresses'];

/** Returns the port to which the kubelet sends its probes and preStop requests. */
export function getHealthCheckPort({ healthPort }: Pick<SidecarPlan, 'healthPort'>): number {
  return healthPort ?? SIDECAR_HTTP_PORT;
}

/**
 * Builds a preStop hook that waits for up to 60 s until the quorum-probe sidecar reports that the
 * member can stop without a quorum loss. The port must be a number, because the kubelet resolves a
 * port name only within the hook's own container.
 */
export function buildPreStopHook(port: number): JsonObject {
  return { httpGet: { path: '/stop-allowed?wait=60s', port } };
}
/**
 * The `terminationGracePeriodSeconds` that `inject --hold` sets. It allows 60 s for the preStop
 * hook that waits until stopping is safe, and the usual 30 s for the server to shut down.
 */
export const PRE_STOP_GRACE_PERIOD_SECONDS = 90;

/**
 * A YAML comment for generated manifests. It explains why the sidecar mounts an empty volume over
 * the service account token.
 */
export const EMPTY_TOKEN_MOUNT_COMMENT = [
  'This empty mount keeps the service account token out of the probe container.',
  "The pod's other containers still get the token.",
];

/**
 * An empty volume that is mounted over the service account token's path, so that the sidecar gets
 * no token. It is a `downwardAPI` volume because an `emptyDir` would make `kubectl drain` refuse to
 * evict the pod.
 */
export const SERVICE_ACCOUNT_TOKEN_MASK_VOLUME: JsonObject = {
  name: SERVICE_ACCOUNT_TOKEN_MASK_VOLUME_NAME,
  downwardAPI: {},
};

export const SERVICE_ACCOUNT_TOKEN_MASK_MOUNT: JsonObject = {
  name: SERVICE_ACCOUNT_TOKEN_MASK_VOLUME_NAME,
  mountPath: '/var/run/secrets/kubernetes.io/serviceaccount',
  readOnly: true,
};

/** Returns the pod's login if the sidecar both may use it and has a use for it. */
export function getMountedLogin({
  podLogin,
  serverClientSecret,
  ask,
  access,
}: SidecarPlan): PodLogin | null {
  const isWanted = podLogin && serverClientSecret === null && ask.includes('server');
  return isWanted && access?.kind === 'derived' ? access.login : null;
}

/**
 * Projects single keys, because a Secret can also contain private keys and other passwords. The keys
 * are optional, because a volume that cannot be mounted would keep the server from starting.
 */
function buildLoginVolumeSource({ files }: PodLogin): JsonObject {
  const sources = files.map((part) => ({
    [part.kind]: {
      name: part.name,
      optional: true,
      items: [{ key: part.key, path: formatLoginFileName(part) }],
    },
  }));
  return { projected: { sources } };
}

export function listSecretMounts(plan: SidecarPlan) {
  const login = getMountedLogin(plan);
  const buildSource = (secretName: string | null): JsonObject | null =>
    secretName === null ? null : { secret: { secretName } };
  return [
    { name: WEB_VOLUME_NAME, mountPath: WEB_FOLDER, source: buildSource(plan.webConfigSecret) },
    {
      name: SERVER_VOLUME_NAME,
      mountPath: SERVER_FOLDER,
      source: buildSource(plan.serverClientSecret),
    },
    {
      name: LOGIN_VOLUME_NAME,
      mountPath: POD_LOGIN_FOLDER,
      source: login && buildLoginVolumeSource(login),
    },
  ].filter(({ source }) => source !== null);
}

/** Builds the volumes that the sidecar mounts. */
export function buildVolumes(plan: SidecarPlan): readonly JsonObject[] {
  const secrets = listSecretMounts(plan).map(({ name, source }) => ({ name, ...source }));
  return [SERVICE_ACCOUNT_TOKEN_MASK_VOLUME, ...secrets];
}

/**
 * Builds the readinessProbe that makes pod readiness depend on the quorum. The server container
 * gets the same readinessProbe as the sidecar, so that a restarted server starts out unready.
 *
 * The period is one second because rollouts and drains act on the last result: in simulation, a
 * period of three seconds lost the quorum in 50 % more back-to-back drains. One failure is
 * tolerated because a busy node may miss a request.
 */
export function buildReadinessProbe(port: number | string): JsonObject {
  return {
    httpGet: { path: '/readyz', port },
    periodSeconds: 1,
    timeoutSeconds: 2,
    failureThreshold: 2,
  };
}

/**
 * Builds the sidecar's startupProbe. A container without a startupProbe or readinessProbe is Ready
 * as soon as its process exists. A sidecar that crashes at startup would therefore be Ready for a
 * moment, and the rollout would continue to the next pod.
 */
function buildStartupProbe(plan: SidecarPlan, portName: string): JsonObject {
  // A native sidecar uses an exec probe to avoid a deadlock with Istio. Istio routes HTTP and TCP
  // probes through its proxy. If the proxy is a regular container, it cannot start until this
  // startupProbe succeeds. A regular container uses a TCP probe, because an overlay may enable TLS
  // on the port, and an HTTP probe would then fail.
  const connect = `net.connect(${getHealthCheckPort(plan)}, 'localhost', process.exit)`;
  const handler: JsonObject =
    plan.placement === 'native-sidecar'
      ? { exec: { command: ['/nodejs/bin/node', '--eval', connect] } }
      : { tcpSocket: { port: portName } };
  return {
    ...handler,
    initialDelaySeconds: 2,
    periodSeconds: 1,
    timeoutSeconds: 5,
    failureThreshold: 120,
  };
}

function buildLivenessProbe(port: string): JsonObject {
  return {
    httpGet: { path: '/livez', port },
    periodSeconds: 10,
    timeoutSeconds: 5,
    failureThreshold: 6,
  };
}

/**
 * Builds the quorum-probe container spec that `inject`, the kustomize components and the Helm
 * values share.
 */
export function buildSidecarContainer(plan: SidecarPlan): JsonObject {
  const portName = plan.healthPort === null ? CONTAINER_NAME : HEALTH_PORT_NAME;
  return {
    name: CONTAINER_NAME,
    ...(plan.placement === 'native-sidecar' ? { restartPolicy: 'Always' } : {}),
    image: plan.image,
    ports: [
      { name: CONTAINER_NAME, containerPort: SIDECAR_HTTP_PORT, protocol: 'TCP' },
      ...(plan.healthPort === null
        ? []
        : [{ name: HEALTH_PORT_NAME, containerPort: plan.healthPort, protocol: 'TCP' }]),
    ],
    env: buildEnv(plan),
    ...(plan.gate ? { readinessProbe: buildReadinessProbe(portName) } : {}),
    startupProbe: buildStartupProbe(plan, portName),
    livenessProbe: buildLivenessProbe(portName),
    // Regular containers stop in parallel. The sidecar gets the same preStop hook as the server
    // container, so that it keeps running and can respond to the server container's hook.
    ...(plan.hold && plan.placement === 'container'
      ? { lifecycle: { preStop: buildPreStopHook(getHealthCheckPort(plan)) } }
      : {}),
    resources: SIDECAR_RESOURCES,
    securityContext: buildSecurityContext(plan),
    ...plan.fitted,
    volumeMounts: [
      SERVICE_ACCOUNT_TOKEN_MASK_MOUNT,
      ...listSecretMounts(plan).map(({ name, mountPath }) => ({ name, mountPath, readOnly: true })),
      ...(plan.fileMounts ?? []),
    ],
  };
}

export function buildSecurityContext({ uid }: SidecarPlan): JsonObject {
  return {
    runAsNonRoot: true,
    ...(uid === null ? {} : { runAsUser: uid, runAsGroup: uid }),
    allowPrivilegeEscalation: false,
    readOnlyRootFilesystem: true,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' },
  };
}

/** The generated options that an option from `--set` replaces, because `serve` rejects them together. */
const REPLACED_OPTIONS: Readonly<Record<string, readonly string[]>> = {
  'profile-file': ['profile'],
  'members-file': ['service', 'replicas', 'first-ordinal'],
  'ensemble-size': ['service', 'replicas', 'first-ordinal'],
};

/** With BOOTSTRAP=false, a sidecar that is not told assumes that its StatefulSet may wait for it. */
function needsPodManagementPolicy({ isParallel, gate, settings }: SidecarPlan): boolean {
  if (settings?.has('pod-management-policy')) return false;
  return isParallel === true && (gate || settings?.has('bootstrap') === true);
}

/** Builds the sidecar's variables that have the same value in every pod. */
export function buildVariables(plan: SidecarPlan): Readonly<Record<string, string>> {
  const { overrides, firstOrdinal, ask, healthPort, webConfigSecret } = plan;
  const login = getMountedLogin(plan);
  const byService = overrides.QUORUM_PROBE_MEMBERS === undefined;
  const values: Readonly<Record<string, string | false | null | undefined>> = {
    QUORUM_PROBE_PROFILE: plan.profile,
    QUORUM_PROBE_SERVICE: byService && plan.service !== null && `${plan.service}.$(POD_NAMESPACE)`,
    QUORUM_PROBE_REPLICAS: byService && String(plan.replicas),
    QUORUM_PROBE_PORTS: overrides.QUORUM_PROBE_PORTS,
    QUORUM_PROBE_MEMBERS: overrides.QUORUM_PROBE_MEMBERS,
    QUORUM_PROBE_OBSERVERS: overrides.QUORUM_PROBE_OBSERVERS,
    QUORUM_PROBE_LEADER_SERVES: overrides.QUORUM_PROBE_LEADER_SERVES,
    QUORUM_PROBE_FIRST_ORDINAL: byService && firstOrdinal !== 0 && String(firstOrdinal),
    QUORUM_PROBE_ASK: !plan.usesDefaultSources && (ask.join(',') || 'none'),
    QUORUM_PROBE_LISTEN_HEALTH: healthPort !== null && String(healthPort),
    QUORUM_PROBE_WEB_CONFIG:
      webConfigSecret !== null && `${WEB_FOLDER}/${WEB_CONFIG_SECRET_KEYS.web}`,
    // The other members' sidecars use the same TLS and authentication settings, so this sidecar
    // needs client credentials to query them.
    QUORUM_PROBE_PEER_CLIENT_CONFIG:
      webConfigSecret !== null &&
      ask.includes('peers') &&
      `${WEB_FOLDER}/${WEB_CONFIG_SECRET_KEYS.peers}`,
    QUORUM_PROBE_SERVER_CLIENT_CONFIG:
      plan.serverClientSecret === null
        ? login && formatClientConfig(login)
        : `${SERVER_FOLDER}/${SERVER_CREDENTIALS_SECRET_KEY}`,
    // BOOTSTRAP=false tells the sidecar that a missing DNS record means a missing pod. This holds
    // with `--gate`, because `--gate` requires a Service that also publishes unready pods.
    QUORUM_PROBE_BOOTSTRAP: plan.gate && 'false',
    QUORUM_PROBE_POD_MANAGEMENT_POLICY: needsPodManagementPolicy(plan) && 'Parallel',
  };
  const settings = [...(plan.settings ?? [])];
  const replaced = settings
    .flatMap(([name]) => REPLACED_OPTIONS[name] ?? [])
    .map((name) => toEnvVarName({ name }));
  return Object.fromEntries([
    ...Object.entries(values).filter(
      ([name, value]) => typeof value === 'string' && !replaced.includes(name),
    ),
    ...settings.map(([name, value]) => [toEnvVarName({ name }), value]),
  ]);
}

const POD_FIELD_VARIABLES = {
  POD_NAMESPACE: 'metadata.namespace',
  QUORUM_PROBE_POD_NAME: 'metadata.name',
  QUORUM_PROBE_POD_IP: 'status.podIPs',
};

function buildEnv(plan: SidecarPlan): readonly JsonObject[] {
  const variables = buildVariables(plan);
  return [
    ...Object.entries(POD_FIELD_VARIABLES)
      .filter(([name]) => !(name in variables))
      .map(([name, fieldPath]) => buildFieldRef(name, fieldPath)),
    ...Object.entries(variables).map(([name, value]) => ({ name, value })),
  ];
}

function buildFieldRef(name: string, fieldPath: string): JsonObject {
  return { name, valueFrom: { fieldRef: { fieldPath } } };
}
