import { cpSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { parse, stringify } from 'yaml';
import * as z from 'zod';
import { splitProbeImage } from './images.ts';
import { kubectl, runKubectl } from './kubernetes.ts';

const deploy = join(import.meta.dirname, '../../../../deploy');
const example = join(deploy, 'examples/zookeeper');

/** One operation of a JSON patch (RFC 6902). */
export type Operation = Readonly<Record<string, unknown>>;

export interface Overlay {
  /** The example to render; the default is `zookeeper`. It is ignored if `components` is set. */
  readonly example?: 'zookeeper' | 'zookeeper-istio';
  /** Components from `deploy/` that replace the example's `observe` and `gate`. */
  readonly components?: readonly string[];
  /** Patches for the StatefulSet. They are applied after its anti-affinity has been removed. */
  readonly statefulSet?: readonly Operation[];
  /** A strategic merge patch for the StatefulSet, as YAML. */
  readonly mergePatch?: string;
  /** Environment variables to set on the probe's container. */
  readonly probe?: Readonly<Record<string, string>>;
  /** Fields to merge into the pod spec. */
  readonly pod?: object;
  /** Patches of the headless service. */
  readonly headless?: readonly Operation[];
  /** Edits `zoo.cfg`. It takes effect only if `components` is set. */
  readonly zooCfg?: (text: string) => string;
}

/** The server's CPU request, which lets three ensembles fit on two cores. */
const CPU = '50m';

/** The names of the probe's image in the components and in the manual. */
const PROBE_IMAGE_NAMES = ['quorum-probe', 'registry.example.com/quorum-probe'];

/** Removes the anti-affinity, so that all members can run on a single node. */
const REMOVE_AFFINITY: Operation = { op: 'remove', path: '/spec/template/spec/affinity' };

/** Renders the ZooKeeper example through a kustomize overlay. */
export function renderExample(overlay: Overlay = {}): Promise<string> {
  return withFolder((folder) => {
    const { components, example: named = 'zookeeper' } = overlay;
    const isGated = components?.some((component) => component.endsWith('gate')) ?? false;
    const resources =
      overlay.components === undefined
        ? { resources: [relative(folder, join(example, '..', named))] }
        : copyExample(folder, overlay.components, overlay.zooCfg);
    const patches = [
      ...(isGated ? [{ path: 'server-readiness.yaml' }] : []),
      patch({ kind: 'StatefulSet' }, [REMOVE_AFFINITY, ...(overlay.statefulSet ?? [])]),
      merge({
        ...overlay.pod,
        containers: [{ name: 'zookeeper', resources: { requests: { cpu: CPU } } }],
      }),
      ...(overlay.mergePatch === undefined
        ? []
        : [{ target: { kind: 'StatefulSet' }, patch: overlay.mergePatch }]),
      ...(overlay.probe === undefined ? [] : [merge(withVariables(overlay.probe))]),
      ...(overlay.headless === undefined
        ? []
        : [patch({ kind: 'Service', name: 'zookeeper-headless' }, overlay.headless)]),
    ];
    return { ...resources, patches };
  });
}

/** Renders a StatefulSet with components from `deploy/`. */
export function renderWith(statefulSet: unknown, ...names: readonly string[]): Promise<string> {
  return withFolder((folder) => {
    writeFileSync(join(folder, 'statefulset.yaml'), stringify(statefulSet));
    const components = names.map((name) => relative(folder, join(deploy, name)));
    return { resources: ['statefulset.yaml'], components };
  });
}

/** Applies a rendered text in a namespace. */
export async function apply(namespace: string, text: string): Promise<void> {
  await runKubectl(namespace, ['apply', '--filename=-'], text);
}

function patch(target: object, operations: readonly Operation[]): object {
  return { target, patch: JSON.stringify(operations) };
}

/** A strategic merge patch of the pods' specification. */
function merge(pod: object): object {
  const set = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'any' } };
  const target = { kind: 'StatefulSet' };
  return { target, patch: JSON.stringify({ ...set, spec: { template: { spec: pod } } }) };
}

function withVariables(variables: Readonly<Record<string, string>>): object {
  const env = Object.entries(variables).map(([name, value]) => ({ name, value }));
  return { containers: [{ name: 'quorum-probe', env }] };
}

const kustomization = z.looseObject({ resources: z.array(z.string()) });

/** Copies the example with different components, because an overlay cannot remove a component. */
function copyExample(
  folder: string,
  components: readonly string[],
  zooCfg: (text: string) => string = (text) => text,
): { resources: readonly string[] } & Record<string, unknown> {
  cpSync(example, folder, { recursive: true });
  const { resources } = kustomization.parse(
    parse(readFileSync(join(example, 'kustomization.yaml'), 'utf8')),
  );
  const configuration = join(folder, 'zoo.cfg');
  writeFileSync(configuration, zooCfg(readFileSync(configuration, 'utf8')));
  return {
    resources,
    components: components.map((component) => relative(folder, join(deploy, component))),
    configMapGenerator: [{ name: 'zookeeper', files: ['zoo.cfg'] }],
  };
}

async function withFolder(fill: (folder: string) => object): Promise<string> {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'quorum-probe-overlay-')));
  try {
    const images = PROBE_IMAGE_NAMES.map((name) => ({ name, ...splitProbeImage() }));
    writeFileSync(join(folder, 'kustomization.yaml'), stringify({ ...fill(folder), images }));
    return await kubectl(['kustomize', folder]);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
