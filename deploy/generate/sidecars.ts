/** `npm run manifests`: generates the kustomize components and Helm values from the sidecar's definition. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DEFAULT_QUERY_SOURCES } from '../../src/agent/config/options.ts';
import { formatBlockYaml } from '../../src/cli/inject/format.ts';
import {
  buildPreStopHook,
  buildReadinessProbe,
  buildSidecarContainer,
  PRE_STOP_GRACE_PERIOD_SECONDS,
  SERVICE_ACCOUNT_TOKEN_MASK_VOLUME,
  SIDECAR_HTTP_PORT,
  SIDECAR_POD_LABEL,
  SIDECAR_USER_ID,
  STATEFULSET_READINESS_SETTINGS,
} from '../../src/cli/inject/sidecar.ts';
import type { Json, SidecarPlan } from '../../src/cli/inject/sidecar-plan.ts';
import { CONTAINER_NAME } from '../../src/cli/kubectl/pods.ts';
import { readPackageVersion } from '../../src/common/util/version.ts';

/** The Service and replicas are placeholders, which the component's `replacements` fill in. */
const COMPONENT_PLAN: SidecarPlan = {
  image: `quorum-probe:${readPackageVersion()}`,
  profile: 'zookeeper',
  service: 'service',
  replicas: 1,
  firstOrdinal: 0,
  overrides: {},
  ask: DEFAULT_QUERY_SOURCES,
  usesDefaultSources: true,
  gate: false,
  hold: false,
  placement: 'container',
  healthPort: null,
  webConfigSecret: null,
  serverClientSecret: null,
  uid: SIDECAR_USER_ID,
};
const HELM_PLAN: SidecarPlan = { ...COMPONENT_PLAN, service: 'zookeeper-headless', replicas: 3 };

/** The gate and the hold keep the whole list in one variable, so that an overlay can replace it. */
const ASK_ALL_SOURCES: readonly Json[] = [
  { name: 'QUORUM_PROBE_ASK', value: 'server,peers,envoy' },
];

/** Returns the generated files by their path below `deploy/`. */
export function generateSidecarFiles(): ReadonlyMap<string, string> {
  const native: SidecarPlan = { ...COMPONENT_PLAN, placement: 'native-sidecar' };
  return new Map([
    ['components/observe/container.yaml', formatObservePatch()],
    [
      'components/observe/volume.yaml',
      joinLines(formatMergePatch({ volumes: [SERVICE_ACCOUNT_TOKEN_MASK_VOLUME] })),
    ],
    ['components/gate/gate.yaml', formatGatePatch('containers')],
    ['components/native-sidecar/container.yaml', formatNativePatch(native)],
    ['components/native-sidecar/label.yaml', joinLines(formatBlockYaml([buildLabelPatch()]))],
    ['components/native-sidecar-gate/gate.yaml', formatGatePatch('initContainers')],
    ['components/gate-server/readiness.yaml', joinLines(formatServerReadinessPatch())],
    ['components/hold/hook.yaml', joinLines(formatHookPatch())],
    ['components/hold/hold.yaml', formatHoldPatch()],
    ['helm/zookeeper-values.yaml', VALUES_HEAD + formatBitnamiValues(HELM_PLAN)],
    ['helm/zookeeper-gate-values.yaml', GATE_VALUES_HEAD + formatBitnamiValues(addGate(HELM_PLAN))],
    ['helm/extra-containers-values.yaml', EXTRA_HEAD + formatValues('extraContainers', HELM_PLAN)],
  ]);
}

function addGate(plan: SidecarPlan): SidecarPlan {
  return { ...plan, ask: ['server', 'peers', 'envoy'], usesDefaultSources: false, gate: true };
}

function joinLines(all: readonly string[]): string {
  return all.map((line) => `${line}\n`).join('');
}

function buildLabelPatch(): Json {
  const path = `/spec/template/metadata/labels/${SIDECAR_POD_LABEL.key}`;
  return { op: 'add', path, value: SIDECAR_POD_LABEL.value };
}

function formatObservePatch(): string {
  const path = '/spec/template/spec/containers/-';
  return joinLines(
    formatBlockYaml([
      buildLabelPatch(),
      { op: 'add', path, value: buildSidecarContainer(COMPONENT_PLAN) },
    ]),
  );
}

/** A strategic merge patch for the StatefulSet, whatever its name. */
function formatMergePatch(
  pod: Json,
  spec: { readonly [key: string]: Json } = {},
): readonly string[] {
  return formatBlockYaml({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'any' },
    spec: { ...spec, template: { spec: pod } },
  });
}

function formatNativePatch(plan: SidecarPlan): string {
  return joinLines(
    formatMergePatch({
      initContainers: [buildSidecarContainer(plan)],
      volumes: [SERVICE_ACCOUNT_TOKEN_MASK_VOLUME],
    }),
  );
}

function formatGatePatch(list: 'containers' | 'initContainers'): string {
  const env = [...ASK_ALL_SOURCES, { name: 'QUORUM_PROBE_BOOTSTRAP', value: 'false' }];
  const container = {
    name: CONTAINER_NAME,
    env,
    readinessProbe: buildReadinessProbe(CONTAINER_NAME),
  };
  return joinLines(
    formatMergePatch({ [list]: [container] }, STATEFULSET_READINESS_SETTINGS).flatMap(addComment),
  );
}

/** The patch addresses the first container by index, because the server container's name varies. */
function formatHookPatch(): readonly string[] {
  const path = '/spec/template/spec/containers/0/lifecycle';
  return formatBlockYaml([
    { op: 'add', path, value: { preStop: buildPreStopHook(SIDECAR_HTTP_PORT) } },
  ]);
}

function formatServerReadinessPatch(): readonly string[] {
  const path = '/spec/template/spec/containers/0/readinessProbe';
  return formatBlockYaml([{ op: 'add', path, value: buildReadinessProbe(SIDECAR_HTTP_PORT) }]);
}

function formatHoldPatch(): string {
  const pod = {
    terminationGracePeriodSeconds: PRE_STOP_GRACE_PERIOD_SECONDS,
    initContainers: [{ name: CONTAINER_NAME, env: ASK_ALL_SOURCES }],
  };
  return joinLines(formatMergePatch(pod).flatMap(addComment));
}

/** The comments in the generated patches, by the line that follows each. */
const COMMENTS: Readonly<Record<string, readonly string[]>> = {
  'minReadySeconds: 20': [
    'This is long enough for Prometheus to see the full ensemble between two pods of a rollout.',
  ],
  '- name: QUORUM_PROBE_ASK': [
    'Querying the server detects a member that is connected but not serving. Querying the',
    'peers detects a network partition before a rollout replaces the next pod.',
    'Envoy is queried only if the pod has an Istio proxy, and reveals faults in the mesh.',
  ],
  [`terminationGracePeriodSeconds: ${PRE_STOP_GRACE_PERIOD_SECONDS}`]: [
    'The grace period covers 60 s for the preStop hook and 30 s for the server to stop.',
  ],
  '- name: QUORUM_PROBE_BOOTSTRAP': [
    'The headless Service must have publishNotReadyAddresses: true. A name without an address',
    'then means that the pod does not exist.',
  ],
};

function addComment(line: string): readonly string[] {
  const indent = /^ */.exec(line)?.[0] ?? '';
  const reason = COMMENTS[line.trim()] ?? [];
  return [...reason.map((text) => `${indent}# ${text}`), line];
}

const BITNAMI_NOTES = `#
# Copy this file and edit it before you use it:
# - Set the sidecar's image.
# - Set replicaCount and QUORUM_PROBE_REPLICAS to the number of members. On an existing release, keep
#   the present number, because a change by more than one voter can cause a split brain.
# - Set QUORUM_PROBE_SERVICE to the release's headless Service, which must publish unready pods.
# - Helm replaces lists, so add your own sidecars and extraVolumes if you have any.
#
# Limits of the chart:
# - If you set networkPolicy.allowExternalEgress to false, allow egress to port ${SIDECAR_HTTP_PORT} between the
#   members in a separate NetworkPolicy. The chart fails to render networkPolicy.extraEgress.
# - Bitnami has not published the chart's images since 2025-09-29. Frozen copies are in bitnamilegacy.
#   These values were tested with chart 13.8.8, but not with Bitnami's image.
`;
const VALUES_HEAD = `# Adds the sidecar to Bitnami's zookeeper chart 13. The sidecar only monitors the member;
# zookeeper-gate-values.yaml also makes readiness depend on the quorum. For a chart that accepts
# additional containers as \`extraContainers:\`, use extra-containers-values.yaml.
#
# The chart's defaults are Parallel and RollingUpdate, with which an update can lose the quorum. These
# values set OnDelete, so Helm replaces no pod. Run both commands for this and for every later change:
#   helm upgrade --install zookeeper CHART --values YOUR_VALUES --values zookeeper-values.yaml
#   quorum-probe rollout statefulset/zookeeper
${BITNAMI_NOTES}`;
const MIN_READY_PATCH = JSON.stringify({ spec: STATEFULSET_READINESS_SETTINGS });
const GATE_VALUES_HEAD = `# Adds the sidecar to Bitnami's zookeeper chart 13, and makes readiness depend on the quorum. Read
# ../OPERATIONS.md first.
#
# The chart has no value for minReadySeconds, which gives the sidecars time to detect a fault before
# the next pod is replaced. Set it with a patch, which restarts nothing and which later upgrades keep.
#
# For a new release:
#   helm install zookeeper CHART --values YOUR_VALUES --values zookeeper-gate-values.yaml
#   kubectl patch statefulset zookeeper --type=merge -p '${MIN_READY_PATCH}'
#
# An existing release has the chart's default podManagementPolicy, Parallel, and that field is
# immutable. Recreate the StatefulSet while its pods keep running, and then add the gate. CHART must
# be the installed version, so that the first upgrade replaces no pod:
#   quorum-probe diagnose statefulset/zookeeper   # all voters must be in the quorum
#   kubectl delete statefulset zookeeper --cascade=orphan
#   helm upgrade zookeeper CHART --reuse-values --set podManagementPolicy=OrderedReady
#   kubectl patch statefulset zookeeper --type=merge -p '${MIN_READY_PATCH}'
#   helm upgrade zookeeper CHART --values YOUR_VALUES --values zookeeper-gate-values.yaml
#   kubectl rollout status statefulset/zookeeper
${BITNAMI_NOTES}`;
const EXTRA_HEAD = `# Adds the sidecar to a chart that accepts additional containers as \`extraContainers:\`. Edit the file as
# zookeeper-values.yaml describes. Charts name the update strategy differently, so this file does not
# set it. Set it to OnDelete yourself, and replace the pods with \`quorum-probe rollout\`.
`;

function formatValues(key: string, plan: SidecarPlan): string {
  return joinLines(
    formatBlockYaml({
      replicaCount: plan.replicas,
      // The chart's own default may be Parallel, with which a rollout can lose the quorum.
      ...(plan.gate ? { podManagementPolicy: 'OrderedReady' } : {}),
      podLabels: { [SIDECAR_POD_LABEL.key]: SIDECAR_POD_LABEL.value },
      [key]: [buildSidecarContainer(plan)],
      extraVolumes: [SERVICE_ACCOUNT_TOKEN_MASK_VOLUME],
    }),
  );
}

/**
 * The values set no `networkPolicy.extraEgress`. The chart allows all egress by default, and its
 * template fails on that key because it reads `.Values.rts.networkPolicy.extraEgress`.
 */
function formatBitnamiValues(plan: SidecarPlan): string {
  const networkPolicy = { extraIngress: [{ ports: [{ port: SIDECAR_HTTP_PORT }] }] };
  return (
    joinLines(['', ...(plan.gate ? formatBitnamiReadinessProbe() : formatBitnamiOnDelete())]) +
    formatValues('sidecars', plan) +
    joinLines([
      "# The chart's NetworkPolicy opens only the server's ports. Prometheus and the other sidecars need this port too.",
      '# Helm replaces lists, so add your own rules here if you have any.',
      ...formatBlockYaml({ networkPolicy }),
    ])
  );
}

function formatBitnamiReadinessProbe(): readonly string[] {
  return [
    "# This replaces the chart's readinessProbe on the server's container, which runs only every ten seconds.",
    '# If your values have a customReadinessProbe, remove one of the two, because Helm would merge them.',
    ...formatBlockYaml({ customReadinessProbe: buildReadinessProbe(SIDECAR_HTTP_PORT) }),
  ];
}

function formatBitnamiOnDelete(): readonly string[] {
  return [
    "# The null removes the chart's default `rollingUpdate: {}`, which the API server rejects with OnDelete.",
    ...formatBlockYaml({ updateStrategy: { type: 'OnDelete', rollingUpdate: null } }),
  ];
}

if (import.meta.filename === process.argv[1]) {
  for (const [path, text] of generateSidecarFiles()) {
    writeFileSync(join(import.meta.dirname, '..', path), text);
  }
}
