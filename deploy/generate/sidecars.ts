/** `npm run manifests`: writes the components and the chart values from the one description of the probe's container. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatBlockYaml } from '../../src/commands/inject/edit.ts';
import {
  buildPreStopHook,
  buildReadinessProbe,
  buildSidecarContainer,
  CONTAINER_NAME,
  GATE_SPEC_FIELDS,
  HOLD_GRACE_SECONDS,
  type Json,
  NO_TOKEN_VOLUME,
  PROBE_LABEL,
  PROBE_PORT,
  type SidecarPlan,
} from '../../src/commands/inject/sidecar.ts';
import { readPackageVersion } from '../../src/util/version.ts';

/** The container of a component; the component's replacements put the members in. */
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
};
const HELM_PLAN: SidecarPlan = { ...COMPONENT_PLAN, service: 'zookeeper-headless', replicas: 3 };

/** The files that are made here, by their path below `deploy/`. */
export function generateSidecarFiles(): ReadonlyMap<string, string> {
  const native: SidecarPlan = { ...COMPONENT_PLAN, placement: 'native-sidecar' };
  return new Map([
    ['components/observe/container.yaml', formatObservePatch()],
    ['components/observe/volume.yaml', joinLines(formatMergePatch({ volumes: [NO_TOKEN_VOLUME] }))],
    ['components/gate/gate.yaml', formatGatePatch('containers')],
    ['components/native-sidecar/container.yaml', formatNativePatch(native)],
    ['components/native-sidecar/label.yaml', joinLines(formatBlockYaml([buildLabelPatch()]))],
    ['components/native-sidecar-gate/gate.yaml', formatGatePatch('initContainers')],
    ['components/gate-server/readiness.yaml', joinLines(formatServerReadinessPatch())],
    ['components/hold/hook.yaml', joinLines(formatHookPatch())],
    ['components/hold/hold.yaml', formatHoldPatch()],
    ['helm/zookeeper-values.yaml', VALUES_HEAD + formatValues('sidecars', HELM_PLAN)],
    [
      'helm/zookeeper-gate-values.yaml',
      GATE_VALUES_HEAD + formatValues('sidecars', addGate(HELM_PLAN)),
    ],
    ['helm/extra-containers-values.yaml', EXTRA_HEAD + formatValues('extraContainers', HELM_PLAN)],
  ]);
}

function addGate(plan: SidecarPlan): SidecarPlan {
  return { ...plan, ask: ['srvr', 'peers'], gate: true };
}

function joinLines(all: readonly string[]): string {
  return all.map((line) => `${line}\n`).join('');
}

function buildLabelPatch(): Json {
  const path = `/spec/template/metadata/labels/${PROBE_LABEL.key}`;
  return { op: 'add', path, value: PROBE_LABEL.value };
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
    formatMergePatch({ initContainers: [buildSidecarContainer(plan)], volumes: [NO_TOKEN_VOLUME] }),
  );
}

function formatGatePatch(list: 'containers' | 'initContainers'): string {
  const env = [
    { name: 'QUORUM_PROBE_ASK', value: 'srvr,peers' },
    { name: 'QUORUM_PROBE_BOOTSTRAP', value: 'false' },
  ];
  const container = {
    name: CONTAINER_NAME,
    env,
    readinessProbe: buildReadinessProbe(CONTAINER_NAME),
  };
  return joinLines(formatMergePatch({ [list]: [container] }, GATE_SPEC_FIELDS).flatMap(addComment));
}

/** For the first container, as the server's is called differently everywhere. */
function formatHookPatch(): readonly string[] {
  const path = '/spec/template/spec/containers/0/lifecycle';
  return formatBlockYaml([{ op: 'add', path, value: { preStop: buildPreStopHook(PROBE_PORT) } }]);
}

function formatServerReadinessPatch(): readonly string[] {
  const path = '/spec/template/spec/containers/0/readinessProbe';
  return formatBlockYaml([{ op: 'add', path, value: buildReadinessProbe(PROBE_PORT) }]);
}

function formatHoldPatch(): string {
  const env = [{ name: 'QUORUM_PROBE_ASK', value: 'srvr,peers' }];
  const pod = {
    terminationGracePeriodSeconds: HOLD_GRACE_SECONDS,
    initContainers: [{ name: CONTAINER_NAME, env }],
  };
  return joinLines(formatMergePatch(pod).flatMap(addComment));
}

/** Why a gate sets each field, by the line above which it stands. */
const COMMENTS: Readonly<Record<string, readonly string[]>> = {
  'minReadySeconds: 20': [
    'Long enough that Prometheus sees the full ensemble between two pods of a rolling update.',
  ],
  '- name: QUORUM_PROBE_ASK': [
    'The server, which is asked only with the profile zookeeper (others ignore the word srvr, and say so),',
    "and the other members' probes: with them a cut is noticed before the next pod is replaced.",
  ],
  [`terminationGracePeriodSeconds: ${HOLD_GRACE_SECONDS}`]: [
    'It counts from before the hook: 60 s for that, and 30 s for the server to stop.',
  ],
  '- name: QUORUM_PROBE_BOOTSTRAP': [
    'The services of these manifests publish unready pods: a name without an address is that of a',
    'missing pod.',
  ],
};

function addComment(line: string): readonly string[] {
  const indent = /^ */.exec(line)?.[0] ?? '';
  const reason = COMMENTS[line.trim()] ?? [];
  return [...reason.map((text) => `${indent}# ${text}`), line];
}

const VALUES_HEAD = `# For charts that take added containers as \`sidecars:\`. The keys are those of Bitnami's zookeeper chart 13
# (ZooKeeper 3.9). Its images have not been published since 2025-09-29 (frozen copies are in bitnamilegacy), and these
# values were not tried with a release of it: for a new installation use a StatefulSet and \`quorum-probe inject\`.
# For charts that take added containers as \`extraContainers:\` use extra-containers-values.yaml.
#   helm upgrade --install zookeeper <chart> --values zookeeper-values.yaml
# Set the image, and QUORUM_PROBE_SERVICE and QUORUM_PROBE_REPLICAS to the release's headless service
# (which must publish pods that are not ready) and replicas.
# The probe only watches; zookeeper-gate-values.yaml makes readiness depend on the quorum.
`;
const GATE_VALUES_HEAD = `# zookeeper-values.yaml with readiness that depends on the quorum. Read ../READINESS.md first.
# podManagementPolicy cannot be changed on an existing StatefulSet: if Helm is refused because of it, that page has the
# ways on, under "Sets that an earlier gate made Parallel".
`;
const EXTRA_HEAD = `# zookeeper-values.yaml for charts that take added containers as \`extraContainers:\`.
`;

function formatValues(key: string, plan: SidecarPlan): string {
  return joinLines(
    formatBlockYaml({
      replicaCount: plan.replicas,
      // The chart's own default may be Parallel, with which a roll-out can take the quorum.
      ...(plan.gate ? { podManagementPolicy: 'OrderedReady' } : {}),
      podLabels: { [PROBE_LABEL.key]: PROBE_LABEL.value },
      [key]: [buildSidecarContainer(plan)],
      extraVolumes: [NO_TOKEN_VOLUME],
    }),
  );
}

if (import.meta.filename === process.argv[1]) {
  for (const [path, text] of generateSidecarFiles()) {
    writeFileSync(join(import.meta.dirname, '..', path), text);
  }
}
