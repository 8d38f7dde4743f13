/** Renders the manifests that users' overlays depend on. `frozen-overlays.json` has the result of 0.6.0. */
import { getStatefulSet, listContainers, type Manifest } from '../deploy/manifest.ts';
import { OVERLAYS } from '../deploy/overlays.ts';
import { renderComponents } from '../deploy/render.ts';
import type { Tool } from '../support/tools.ts';

const OBSERVE = ['components/observe'];
const GATE = [...OBSERVE, 'components/gate-server', 'components/gate'];
const TARGET = { kind: 'StatefulSet' };
const ASK_FROM_CONFIG_MAP = {
  name: 'QUORUM_PROBE_ASK',
  valueFrom: { configMapKeyRef: { name: 'c', key: 'ask' } },
};

function buildJsonPatch(path: string, value: unknown) {
  const operation = { op: 'add', path: `/spec/template/spec/containers/${path}`, value };
  return { target: TARGET, patch: JSON.stringify([operation]) };
}

function buildMergePatch(sidecar: object) {
  const containers = [{ name: 'quorum-probe', ...sidecar }];
  const set = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'any' },
    spec: { template: { spec: { containers } } },
  };
  return { target: TARGET, patch: JSON.stringify(set) };
}

/** Each of these overlays had another effect with 0.6.0 than with 0.5.0, or is the repair for one. */
const USER_OVERLAYS = {
  'a patch by index': [
    GATE,
    buildJsonPatch('0/resources', { requests: {}, limits: { memory: '192Mi' } }),
  ],
  'a merge patch by name': [GATE, buildMergePatch({ resources: { limits: { memory: '192Mi' } } })],
  'a list of sources in envFrom': [
    OBSERVE,
    buildMergePatch({ envFrom: [{ configMapRef: { name: 'c' } }] }),
  ],
  'a list of sources in valueFrom': [OBSERVE, buildMergePatch({ env: [ASK_FROM_CONFIG_MAP] })],
  'a list of sources in valueFrom with a null value': [
    OBSERVE,
    buildMergePatch({ env: [{ ...ASK_FROM_CONFIG_MAP, value: null }] }),
  ],
  'a list of sources that a patch appends': [
    OBSERVE,
    buildJsonPatch('2/env/-', { name: 'QUORUM_PROBE_ASK', value: 'server' }),
  ],
} as const;

/** Describes each container on one line, with what a patch addresses: its position, variables and resources. */
function describeContainers(manifests: readonly Manifest[]): string[] {
  return listContainers(getStatefulSet(manifests).spec.template.spec).map(
    ({ name, env, resources }) => {
      const variables = env.map(
        (one) =>
          `${one.name}=${one.value ?? ''}${one['valueFrom'] ? `<${Object.keys(one['valueFrom'])}>` : ''}`,
      );
      return [name, `limit=${resources?.limits['memory'] ?? 'none'}`, ...variables].join(', ');
    },
  );
}

export const FROZEN_OVERLAYS: readonly {
  readonly title: string;
  readonly tool: Tool;
  readonly describe: () => string[];
}[] = [
  ...OVERLAYS.map(({ title, tool, render }) => ({
    title,
    tool,
    describe: () => describeContainers(render()),
  })),
  ...Object.entries(USER_OVERLAYS).map(([title, [components, patch]]) => ({
    title,
    tool: 'kubectl' as const,
    describe: () => describeContainers(renderComponents('full', components, { patches: [patch] })),
  })),
];
