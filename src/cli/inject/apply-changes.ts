import { isDeepStrictEqual } from 'node:util';
import { isCollection, isMap, isPair, type Pair, type YAMLMap } from 'yaml';
import { isRecord } from '../../agent/config/config-file.ts';
import { UsageError } from '../../common/input/usage-error.ts';
import {
  createUneditableManifestError,
  formatLocatedObjectName,
  type ObjectInDocument,
  parseEditedDocument,
} from './documents.ts';
import { formatListEntry, formatMapEntry, formatValueAsYamlFragment } from './format.ts';
import { SIDECAR_FIELD_PATHS } from './sidecar.ts';
import type { FieldChange, FieldPath, Json } from './sidecar-plan.ts';
import { formatFieldName, INJECTED_ANNOTATION_PATH, type UndoRecord } from './undo-record.ts';
import { expandYamlAliasesOnPath } from './yaml/aliases.ts';
import { applyYamlEditSteps, type YamlEditStep } from './yaml/editor.ts';
import {
  findYamlChildEntry,
  findYamlNodeAtPath,
  formatYamlNodeInline,
  getYamlEntryKey,
  getYamlEntryValue,
  type YamlPath,
  type YamlSource,
} from './yaml/source.ts';
import {
  addEntry,
  getNodeColumn,
  getSourceText,
  replaceValue,
  type TextEdit,
} from './yaml/text-edits.ts';

/** The fields that `inject` will set in one object of a YAML document. */
export type ObjectChanges = ObjectInDocument & {
  readonly changes: readonly FieldChange[];
  /**
   * The initial content of the annotation from which `inject --remove` restores the original
   * manifest. If it is `null`, no annotation is written.
   */
  readonly annotation: UndoRecord | null;
};

type Target = ObjectChanges & {
  /**
   * The information that `inject --remove` needs to revert the edits. Each edit adds the fields
   * that it created or replaced.
   */
  readonly record: UndoRecord;
};

const LIST_FIELDS = ['containers', 'initContainers', 'volumes', 'ingress', 'egress'];
/**
 * The sidecar's own container, volumes, label and annotation. `inject --remove` finds these fields
 * by name and always deletes them, so `inject` does not need to record that it created them.
 */
const UNRECORDED_FIELDS = [...SIDECAR_FIELD_PATHS, INJECTED_ANNOTATION_PATH].map(formatFieldName);

/**
 * Applies changes to the objects of one document and leaves all other text as it is. Throws a
 * UsageError if the edited text does not parse to the intended objects.
 */
export function applyObjectChanges(text: string, objects: readonly ObjectChanges[]): string {
  const targets = objects.map((one): Target => ({ ...one, record: { ...one.annotation } }));
  const edited = applyYamlEditSteps(copySharedNodes(text, targets), targets.map(listEditSteps));
  let expected = parseEditedDocument(text, objects);
  for (const target of targets) {
    for (const { path, value } of listAllChanges(target)) {
      expected = setValue(expected, [...target.path, ...path], value);
    }
  }
  if (!isDeepStrictEqual(parseEditedDocument(edited, objects), expected))
    throw createUneditableManifestError(objects);
  return edited;
}

function buildAnnotation({ record }: Target): FieldChange {
  return { path: INJECTED_ANNOTATION_PATH, value: JSON.stringify(record) };
}

function listAllChanges(target: Target): readonly FieldChange[] {
  return target.annotation === null ? target.changes : [...target.changes, buildAnnotation(target)];
}

/**
 * Replaces YAML aliases and merged values with copies wherever a change would otherwise also affect
 * another field that shares the same node.
 */
function copySharedNodes(text: string, targets: readonly Target[]): string {
  const sequences = targets.map((target) =>
    listAllChanges(target).map(
      (change): YamlEditStep =>
        (source) =>
          expandYamlAliasesOnPath(source, [...target.path, ...change.path]).map(
            ({ copy, edit }) => {
              target.record.copies = [...(target.record.copies ?? []), copy];
              return edit;
            },
          ),
    ),
  );
  const copied = applyYamlEditSteps(text, sequences);
  return copied === text ? text : copySharedNodes(copied, targets);
}

function listEditSteps(target: Target): readonly YamlEditStep[] {
  const steps = target.changes.map(
    (change): YamlEditStep =>
      (source) =>
        setField(source, target, change),
  );
  const annotate: YamlEditStep = (source) => {
    // The annotation lists every key that `inject` creates, which may include
    // `metadata.annotations` itself. The first `setField` call is therefore a dry run that records
    // the new keys. The second call writes the complete annotation.
    setField(source, target, buildAnnotation(target));
    return setField(source, { ...target, record: {} }, buildAnnotation(target));
  };
  return target.annotation === null ? steps : [...steps, annotate];
}

/**
 * Returns the text edits that set one field of an object, including any missing parent fields. It
 * saves the previous state in `target.record`, so that `inject --remove` can restore it.
 */
function setField(source: YamlSource, target: Target, change: FieldChange): readonly TextEdit[] {
  const { text } = source;
  const { record } = target;
  let parent = findYamlNodeAtPath(source, target.path);
  for (const [depth, key] of change.path.entries()) {
    if (!isCollection(parent)) break;
    const name = formatFieldName(change.path.slice(0, depth + 1));
    const value = nestValue(change.path.slice(depth), change.value);
    const entry = findYamlChildEntry(source, parent, key);
    if (entry === undefined) {
      if (!isMap(parent)) return [addEntry(text, parent, formatListEntry(value))];
      if (!UNRECORDED_FIELDS.includes(name)) record.made = [...(record.made ?? []), name];
      // Insert a new `spec` field, such as `minReadySeconds`, directly after `replicas`, because a
      // reader would overlook it below the long pod template.
      return [addEntry(text, parent, formatMapEntry(key, value), 'replicas')];
    }
    if (parent.items.filter((item) => getYamlEntryKey(item) === key).length > 1) {
      throw new UsageError(
        `${formatLocatedObjectName(target)}: duplicate key ${name} in the manifest; remove one of the entries`,
      );
    }
    const child = getYamlEntryValue(entry);
    const hasEntries = isCollection(child) && child.items.length > 0;
    if (isMap(parent) && isPair(entry) && (!hasEntries || depth === change.path.length - 1)) {
      recordOriginal(record, name, text, parent, entry);
      return replaceValue(text, parent, entry, formatValueAsYamlFragment(value));
    }
    parent = child;
  }
  throw createUneditableManifestError([target]);
}

function recordOriginal(
  record: UndoRecord,
  name: string,
  text: string,
  map: YAMLMap,
  pair: Pair,
): void {
  const entryText = getSourceText(text, pair);
  const isMultiline = entryText.includes('\n');
  const original = isMultiline ? formatYamlNodeInline(pair.value) : getSourceText(text, pair.value);
  record.was = { ...record.was, [name]: original };
  if (isMultiline) {
    const layout = { column: getNodeColumn(text, pair), flow: map.flow === true, text: entryText };
    record.multiline = { ...record.multiline, [name]: layout };
  }
}

/**
 * Builds the nested value for the first key of a path. For example, the path `['a', 'b', 'c']`
 * gives `{ b: { c: leaf } }`.
 */
function nestValue([key = '', ...rest]: FieldPath, leaf: Json): Json {
  const [next] = rest;
  if (next === undefined) return leaf;
  return LIST_FIELDS.includes(key) ? [nestValue(rest, leaf)] : { [next]: nestValue(rest, leaf) };
}

/**
 * Returns a copy of a parsed document with the value at one path replaced.
 * `applyObjectChanges` uses the copy as the expected result of its text edits.
 */
function setValue(data: unknown, [step, ...rest]: YamlPath, value: Json): unknown {
  if (step === undefined) return value;
  if (Array.isArray(data)) {
    const index =
      typeof step === 'number'
        ? step
        : data.findIndex((item: unknown) => isRecord(item) && item['name'] === step);
    return index === -1 ? [...data, value] : data.with(index, setValue(data[index], rest, value));
  }
  const fields = isRecord(data) ? data : {};
  const child = fields[step] ?? (LIST_FIELDS.includes(String(step)) ? [] : {});
  return { ...fields, [step]: setValue(child, rest, value) };
}
