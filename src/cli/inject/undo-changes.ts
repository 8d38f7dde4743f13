import { isCollection, isMap, isPair, isSeq, type YAMLMap } from 'yaml';
import * as z from 'zod';
import { tryParseJson } from '../../common/util/pure/json-fields.ts';
import {
  createUneditableManifestError,
  type ObjectInDocument,
  parseEditedDocument,
  type ServiceInDocument,
  type StatefulSetInDocument,
} from './documents.ts';
import { formatMapEntry } from './format.ts';
import { listAppContainers } from './manifest.ts';
import { EXCLUDED_PORTS_PATH, listPortsExcludedByUser, listsSamePorts } from './peer-port.ts';
import { POD_SPEC_PATH, PUBLISH_NOT_READY_PATH, SIDECAR_FIELD_PATHS } from './sidecar.ts';
import type { FieldPath } from './sidecar-plan.ts';
import {
  formatFieldName,
  INJECTED_ANNOTATION_PATH,
  isFieldRecorded,
  readUndoRecord,
  type UndoRecord,
} from './undo-record.ts';
import { restoreYamlAlias } from './yaml/aliases.ts';
import { applyYamlEditSteps, type YamlEditStep } from './yaml/editor.ts';
import {
  findYamlChildEntry,
  findYamlNodeAtPath,
  type YamlPath,
  type YamlSource,
} from './yaml/source.ts';
import {
  addEntry,
  getNodeColumn,
  isBlockCollection,
  removeEntry,
  replaceNode,
  restoreOriginalYamlValue,
  type TextEdit,
} from './yaml/text-edits.ts';

/**
 * The StatefulSet fields that either `inject` or the user may have set. `inject --remove` restores
 * such a field only if the `quorum-probe/injected` annotation says that `inject` changed it. Nested
 * fields are listed before their parents.
 */
const SHARED_FIELDS: readonly FieldPath[] = [
  ['spec', 'podManagementPolicy'],
  ['spec', 'minReadySeconds'],
  ['spec', 'updateStrategy', 'rollingUpdate', 'partition'],
  ['spec', 'updateStrategy', 'rollingUpdate'],
  ['spec', 'updateStrategy', 'type'],
  [...POD_SPEC_PATH, 'terminationGracePeriodSeconds'],
];
const SHARED_CONTAINER_FIELDS: readonly FieldPath[] = [
  ['readinessProbe'],
  ['lifecycle', 'preStop'],
];

type Target<Located = ObjectInDocument> = Located & { readonly record: UndoRecord };

/**
 * Removes the sidecar from the StatefulSets of one YAML document and restores the fields that
 * `inject` changed. It also handles manifests from earlier quorum-probe releases.
 */
export function revertSidecarInjection(
  text: string,
  sets: readonly StatefulSetInDocument[],
): string {
  const targets = sets.flatMap((located) => {
    const record = readUndoRecord(located.set);
    return record === null ? [] : [{ ...located, record }];
  });
  return revertTargets(text, targets, listUndoSteps);
}

/** Restores the Services of one YAML document that `inject --gate` changed. */
export function revertServiceChanges(text: string, services: readonly ServiceInDocument[]): string {
  const targets = services.flatMap((located) => {
    const record = readUndoRecord(located.service);
    return record === null ? [] : [{ ...located, record }];
  });
  return revertTargets(text, targets, listServiceUndoSteps);
}

/** Removes the list entries that `inject` added to objects, and the annotations of these objects. */
export function revertAddedEntries(
  text: string,
  targets: readonly (Target & { readonly entries: readonly YamlPath[] })[],
): string {
  return revertTargets(text, targets, (target) =>
    [...target.entries, INJECTED_ANNOTATION_PATH].map(
      (path) => (source) => undoField(source, target, path),
    ),
  );
}

function revertTargets<Located extends Target>(
  text: string,
  targets: readonly Located[],
  listSteps: (target: Located) => readonly YamlEditStep[],
): string {
  const reverted = applyYamlEditSteps(text, targets.map(listSteps));
  const copies = targets.flatMap(({ record }) => record.copies ?? []);
  return applyYamlEditSteps(
    reverted,
    copies.map((copy) => [(source) => restoreYamlAlias(source, copy)]),
  );
}

function listServiceUndoSteps(target: Target<ServiceInDocument>): readonly YamlEditStep[] {
  // Any other value than `true` is the user's own later edit.
  const isAsInjected = target.service.spec.publishNotReadyAddresses === true;
  return [...(isAsInjected ? [PUBLISH_NOT_READY_PATH] : []), INJECTED_ANNOTATION_PATH].map(
    (path) => (source) => undoField(source, target, path),
  );
}

function listUndoSteps(target: Target<StatefulSetInDocument>): readonly YamlEditStep[] {
  const containerFields = listAppContainers(target.set).flatMap(({ name }) =>
    SHARED_CONTAINER_FIELDS.map((field) => [...POD_SPEC_PATH, 'containers', name, ...field]),
  );
  const recorded = [...SHARED_FIELDS, ...containerFields].filter((path) =>
    isFieldRecorded(target.record, path),
  );
  const steps = [...recorded, ...SIDECAR_FIELD_PATHS, INJECTED_ANNOTATION_PATH].map(
    (path): YamlEditStep =>
      (source) =>
        undoField(source, target, path),
  );
  return [...listPortExclusionUndoSteps(target), ...steps];
}

/**
 * Removes the sidecar's port from Istio's list of excluded ports. If the user has edited the list
 * since `inject` ran, the other ports stay, because the quorum may depend on them.
 */
function listPortExclusionUndoSteps(
  target: Target<StatefulSetInDocument>,
): readonly YamlEditStep[] {
  const ports = listPortsExcludedByUser(target.set);
  if (ports === null) return [];
  const name = formatFieldName(EXCLUDED_PORTS_PATH);
  const original = parseEditedDocument(target.record.was?.[name] ?? '', [target]);
  const record = listsSamePorts(original, ports)
    ? target.record
    : { was: { [name]: JSON.stringify(ports.join(',')) } };
  return [(source) => undoField(source, { ...target, record }, EXCLUDED_PORTS_PATH)];
}

function undoField(source: YamlSource, target: Target, path: YamlPath): readonly TextEdit[] {
  const { record } = target;
  const parentPath = path.slice(0, -1);
  const parent = findYamlNodeAtPath(source, [...target.path, ...parentPath]);
  const original = record.was?.[formatFieldName(path)];
  if (original !== undefined && isMap(parent)) {
    return restoreField(source, target, path, parent, original);
  }
  const entry = findYamlChildEntry(source, parent, path.at(-1) ?? '');
  if (entry === undefined || !isCollection(parent)) return [];
  if (parent.items.length === 1) {
    if (isFieldRecorded(record, parentPath)) return undoField(source, target, parentPath);
    if (isSeq(parent) && isBlockCollection(parent) && mayHaveExpandedEmptyList(record)) {
      const was = { [formatFieldName(parentPath)]: '[]' };
      return undoField(source, { ...target, record: { was } }, parentPath);
    }
  }
  return [removeEntry(source.text, parent, entry)];
}

/**
 * Returns true if `inject` may have filled an empty list, such as `volumes: []`, without recording
 * the change. One old release did that. Only that release wrote an empty `made` or `was` field to
 * the `quorum-probe/injected` annotation.
 */
function mayHaveExpandedEmptyList({ made, was }: UndoRecord): boolean {
  return [made, was].some((field) => field !== undefined && Object.keys(field).length === 0);
}

/**
 * Returns the edits that restore a field's value from before `inject` ran. The original formatting
 * is restored too, unless another tool has reformatted the manifest since.
 */
function restoreField(
  source: YamlSource,
  target: Target,
  path: YamlPath,
  parent: YAMLMap,
  original: string,
): readonly TextEdit[] {
  const { text } = source;
  const key = path.at(-1) ?? '';
  const { data: value } = z.json().safeParse(parseEditedDocument(original, [target]));
  if (value === undefined) throw createUneditableManifestError([target]);
  const pair = findYamlChildEntry(source, parent, key);
  if (!isPair(pair)) {
    // Add `rollingUpdate` back if the key is missing. `inject` set it to `null`, and the API server
    // drops null fields, so a manifest from `kubectl get` does not have the key.
    return key === 'rollingUpdate' ? [addEntry(text, parent, formatMapEntry(key, value))] : [];
  }
  const layout = target.record.multiline?.[formatFieldName(path)];
  if (layout?.column === getNodeColumn(text, pair) && layout.flow === (parent.flow === true)) {
    return [replaceNode(pair, layout.text)];
  }
  const needsJson =
    parent.flow === true && tryParseJson(original) === null && tryParseJson(text) !== null;
  return restoreOriginalYamlValue(text, pair, needsJson ? JSON.stringify(value) : original);
}
