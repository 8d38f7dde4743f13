import { cpSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { parseAllDocuments, stringify } from 'yaml';
import { toolPath } from '../support/tools.ts';
import { type Manifest, validateManifests } from './manifest.ts';
import { run } from './tools.ts';

const repository = join(import.meta.dirname, '../..');
export const deployFolder = join(repository, 'deploy');
const fixtures = join(repository, 'test/fixtures');

/** The objects in a YAML text; throws on the first syntax error. */
export function parseManifestText(text: string): Manifest[] {
  const documents = [parseAllDocuments(text)].flat();
  for (const { errors } of documents) if (errors[0]) throw errors[0];
  return validateManifests(
    documents.map((document) => document.toJS()).filter((value) => value !== null),
  );
}

const rendered = new Map<string, string>();

/** Caches rendered manifests, because rendering takes about a second. */
function renderCached(key: string, render: () => string): Manifest[] {
  const text = rendered.get(key) ?? render();
  rendered.set(key, text);
  return parseManifestText(text);
}

/** Renders a folder under `deploy/` with `kubectl kustomize`. */
export function renderFolder(folder: string): Manifest[] {
  return renderCached(folder, () =>
    run(toolPath('kubectl'), ['kustomize', join(deployFolder, folder)]),
  );
}

/** Renders a fixture StatefulSet with components from `deploy/`. */
export function renderComponents(
  statefulSet: 'plain' | 'full',
  components: readonly string[],
  overlayFields: object = {},
): Manifest[] {
  return renderCached(JSON.stringify([statefulSet, components, overlayFields]), () =>
    kustomize(statefulSet, components, overlayFields),
  );
}

function kustomize(
  statefulSet: string,
  components: readonly string[],
  overlayFields: object,
): string {
  const overlay = realpathSync(mkdtempSync(join(tmpdir(), 'quorum-probe-overlay-')));
  try {
    cpSync(join(fixtures, 'statefulset', `${statefulSet}.yaml`), join(overlay, 'statefulset.yaml'));
    const kustomization = {
      ...overlayFields,
      resources: ['statefulset.yaml'],
      components: components.map((component) => relative(overlay, join(deployFolder, component))),
    };
    writeFileSync(join(overlay, 'kustomization.yaml'), stringify(kustomization));
    return run(toolPath('kubectl'), ['kustomize', overlay]);
  } finally {
    rmSync(overlay, { recursive: true });
  }
}

/** Renders the fixture chart with a values file from `deploy/helm`. */
export function renderChart(values: string): Manifest[] {
  const chart = join(fixtures, 'chart');
  const args = ['template', 'zookeeper', chart, '--values', join(deployFolder, 'helm', values)];
  return renderCached(values, () => run(toolPath('helm'), args));
}
