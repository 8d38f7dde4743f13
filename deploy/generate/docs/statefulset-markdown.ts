import { Document, isCollection, isScalar, visit, type YAMLMap } from 'yaml';
import { SIDECAR_RESOURCES } from '../../../src/cli/inject/resources.ts';
import {
  buildReadinessProbe,
  buildSecurityContext,
  buildSidecarContainer,
  buildVolumes,
  SERVICE_ACCOUNT_TOKEN_MASK_MOUNT,
  SIDECAR_HTTP_PORT,
  SIDECAR_POD_LABEL,
  SIDECAR_USER_ID,
  STATEFULSET_READINESS_SETTINGS,
} from '../../../src/cli/inject/sidecar.ts';
import type { Json, SidecarPlan } from '../../../src/cli/inject/sidecar-plan.ts';
import { CONTAINER_NAME } from '../../../src/cli/kubectl/pods.ts';
import { readPackageVersion } from '../../../src/common/util/version.ts';

/** The plan names no Service, because the sidecar reads that name from the pod's /etc/hosts. */
const PLAN: SidecarPlan = {
  image: `registry.example.com/quorum-probe:${readPackageVersion()}`,
  profile: 'zookeeper',
  service: null,
  replicas: 3,
  firstOrdinal: 0,
  overrides: {},
  ask: ['server', 'envoy'],
  usesDefaultSources: true,
  gate: true,
  hold: false,
  placement: 'container',
  healthPort: null,
  webConfigSecret: null,
  serverClientSecret: null,
  uid: SIDECAR_USER_ID,
};

/** The comments in the YAML, by the beginning of the line that each one ends. */
const COMMENTS: readonly (readonly [start: string, comment: string])[] = [
  ['minReadySeconds:', 'time to detect a fault during a rolling update'],
  ['labels:', 'for the PodMonitor'],
  ['- name: zookeeper', 'your server stays first'],
  ['env:', 'the number of pods'],
  ['volumeMounts:', 'hides the service account token'],
];

/** The values of these keys are too long for one line. */
const BLOCK_KEYS: readonly unknown[] = ['spec', 'template', 'metadata', 'containers'];

/** `kubectl logs` and `kubectl exec` use the first container, and a merge patch moves those that it names to the front. */
const SERVER = { name: 'zookeeper' };

/** Renders the smallest sidecar that monitors an ensemble, for a reader to paste. */
export function renderMonitoringContainer(): string {
  const container = {
    name: CONTAINER_NAME,
    image: PLAN.image,
    ports: [{ name: CONTAINER_NAME, containerPort: SIDECAR_HTTP_PORT }],
    resources: SIDECAR_RESOURCES,
    securityContext: buildSecurityContext(PLAN),
    volumeMounts: [SERVICE_ACCOUNT_TOKEN_MASK_MOUNT],
  };
  const metadata = { labels: { [SIDECAR_POD_LABEL.key]: SIDECAR_POD_LABEL.value } };
  const spec = { containers: [SERVER, container], volumes: buildVolumes(PLAN) };
  return renderYamlBlock({
    spec: { ...STATEFULSET_READINESS_SETTINGS, template: { metadata, spec } },
  });
}

/** Renders the fields that a reader adds to the monitoring container's, so that readiness follows the quorum. */
export function renderReadinessFields(): string {
  // The sidecar finds everything else by itself, and readiness needs no request to the other sidecars.
  const env = [{ name: 'QUORUM_PROBE_REPLICAS', value: String(PLAN.replicas) }];
  const probes = Object.entries(buildSidecarContainer(PLAN)).filter(([key]) =>
    key.endsWith('Probe'),
  );
  const containers = [
    // With the same probe, the server is unready at once after its own restart.
    { ...SERVER, readinessProbe: buildReadinessProbe(SIDECAR_HTTP_PORT) },
    { name: CONTAINER_NAME, env, ...Object.fromEntries(probes) },
  ];
  return renderYamlBlock({ spec: { template: { spec: { containers } } } });
}

/** Writes each setting of a container on one line, so that the whole container fits on a screen. */
function renderYamlBlock(value: Json): string {
  const document = new Document(value, { aliasDuplicateObjects: false, compat: 'yaml-1.1' });
  const isContainer = (map: YAMLMap) =>
    map.get('name') === SERVER.name || map.has('resources') || map.has('env');
  visit(document, {
    Pair(_, { key, value: child }) {
      if (isCollection(child)) child.flow = !(isScalar(key) && BLOCK_KEYS.includes(key.value));
    },
    Map(position, map) {
      if (typeof position === 'number') map.flow = !isContainer(map);
    },
  });
  const text = document.toString({ lineWidth: 0, flowCollectionPadding: false });
  return ['```yaml', ...text.trimEnd().split('\n').map(addComment), '```', ''].join('\n');
}

function addComment(line: string): string {
  const [, comment] = COMMENTS.find(([start]) => line.trimStart().startsWith(start)) ?? [];
  return comment === undefined ? line : `${line} # ${comment}`;
}
