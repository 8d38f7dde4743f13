/** `npm run manifests`: generates the kustomize components and Helm values from the sidecar's definition. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CONTAINER_NAME } from '../../src/kubernetes/pods.ts';
import { formatBlockYaml } from '../../src/manifests/format.ts';
import {
  buildPreStopHook,
  buildReadinessProbe,
  buildSidecarContainer,
  type Json,
  PRE_STOP_GRACE_PERIOD_SECONDS,
  SERVICE_ACCOUNT_TOKEN_MASK_VOLUME,
  SIDECAR_HTTP_PORT,
  SIDECAR_POD_LABEL,
  SIDECAR_USER_ID,
  type SidecarPlan,
  STATEFULSET_READINESS_SETTINGS,
} from '../../src/manifests/sidecar.ts';
import { readPackageVersion } from '../../src/util/version.ts';

/** The Service and replicas are placeholders, which the component's `replacements` fill in. */
const COMPONENT_PLAN: SidecarPlan = {
  image: `quorum-probe:${readPackageVersion()}`,
  profile: 'zookeeper',
  service: 'service',
  replicas: 1,
  firstOrdinal: 0,
  overrides: {},
  ask: [],
  gate: false,
  hold: false,
  placement: 'container',
  healthPort: null,
  webConfigSecret: null,
  serverClientSecret: null,
  uid: SIDECAR_USER_ID,
};
const HELM_PLAN: SidecarPlan = { ...COMPONENT_PLAN, service: 'zookeeper-headless', replicas: 3 };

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
  return { ...plan, ask: ['server', 'peers'], gate: true };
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
  const env = [
    { name: 'QUORUM_PROBE_ASK', value: 'server,peers' },
    { name: 'QUORUM_PROBE_BOOTSTRAP', value: 'false' },
  ];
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
  const env = [{ name: 'QUORUM_PROBE_ASK', value: 'server,peers' }];
  const pod = {
    terminationGracePeriodSeconds: PRE_STOP_GRACE_PERIOD_SECONDS,
    initContainers: [{ name: CONTAINER_NAME, env }],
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

const VALUES_HEAD = `# For charts that accept additional containers as \`sidecars:\`. The keys are those of Bitnami's zookeeper chart 13
# (ZooKeeper 3.9). Its images have not been published since 2025-09-29 (frozen copies are in bitnamilegacy), and these
# values were not tried with a release of it: for a new installation use a StatefulSet and \`quorum-probe inject\`.
# For charts that accept additional containers as \`extraContainers:\` use extra-containers-values.yaml.
#   helm upgrade --install zookeeper <chart> --values zookeeper-values.yaml
# Set the image, and QUORUM_PROBE_SERVICE and QUORUM_PROBE_REPLICAS to the release's headless service
# (which must publish pods that are not ready) and replicas.
# The probe only watches; zookeeper-gate-values.yaml makes readiness depend on the quorum.
`;
const GATE_VALUES_HEAD = `# zookeeper-values.yaml with readiness that depends on the quorum. Read ../READINESS.md first.
# podManagementPolicy cannot be changed on an existing StatefulSet. If the upgrade fails for that reason,
# follow "Parallel sets" on that page.
`;
const EXTRA_HEAD = `# zookeeper-values.yaml for charts that accept additional containers as \`extraContainers:\`.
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
    formatValues('sidecars', plan) +
    joinLines([
      "# The chart's NetworkPolicy opens only the server's ports. Prometheus and the other sidecars need this port too.",
      '# Helm replaces lists, so add your own rules here if you have any.',
      ...formatBlockYaml({ networkPolicy }),
    ])
  );
}

if (import.meta.filename === process.argv[1]) {
  for (const [path, text] of generateSidecarFiles()) {
    writeFileSync(join(import.meta.dirname, '..', path), text);
  }
}
