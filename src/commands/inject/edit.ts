import {
  Document,
  isAlias,
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  type Node,
  type Pair,
  parseDocument,
  Scalar,
  visit,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml';
import * as z from 'zod';
import { tryParseJson } from '../../kubernetes/objects.ts';
import { GATE_PATHS } from './gate.ts';
import {
  CONTAINER_NAME,
  type EnvOverrides,
  type FieldChange,
  type Json,
  NO_TOKEN_COMMENT,
  NO_TOKEN_VOLUME_NAME,
  PROBE_LABEL,
  VOLUME_NAMES,
} from './sidecar.ts';

/** The annotation of a StatefulSet by which an injection is known, and taken back. */
export const INJECTED_ANNOTATION = 'quorum-probe/injected';

type Path = FieldChange['path'];

/** A StatefulSet as a part of its document. */
export interface EditedSet {
  readonly document: Document;
  readonly root: YAMLMap;
  /** The Problem to throw, which names the set. */
  readonly refusal: (place: string, why: string) => Error;
}

export const POD: Path = ['spec', 'template', 'spec'];
const MARK: Path = ['metadata', 'annotations', INJECTED_ANNOTATION];
const LABELLED: Path = ['spec', 'template', 'metadata', 'labels', PROBE_LABEL.key];
/** What is known as the probe's by its name. */
const OWN: readonly Path[] = [
  MARK,
  LABELLED,
  [...POD, 'containers', CONTAINER_NAME],
  [...POD, 'initContainers', CONTAINER_NAME],
  ...VOLUME_NAMES.map((name) => [...POD, 'volumes', name]),
];
/** What a set or its containers may also have of their own: it goes where the trace has it. Every release's are here. */
const FIELDS: readonly Path[] = [...GATE_PATHS, [...POD, 'terminationGracePeriodSeconds']];
const CONTAINER_FIELDS: readonly Path[] = [['readinessProbe'], ['lifecycle', 'preStop']];

/** The annotation's value: what cannot be seen from the manifest alone. */
const traceSchema = z.strictObject({
  /** Keys that were not there; they go when nothing else is left in them. */
  made: z.array(z.string()).default([]),
  /** Scalars that were replaced, as they were written; empty where the key had no value. */
  was: z.record(z.string(), z.string().regex(/^.*$/)).default({}),
  /** Variables that followed from the manifest; others of the same names were given by hand. */
  said: z.record(z.string(), z.string()).optional(),
});
type Trace = z.infer<typeof traceSchema>;

/** As the annotation has it: `spec.template.spec.containers/NAME/readinessProbe`. */
function nameOf(path: Path): string {
  return path.join('.').replace(/\.containers\.([^.]+)\./, '.containers/$1/');
}

/** Puts the parts into a set, with the label and the annotation by which they are found again. */
export function addParts(set: EditedSet, parts: readonly FieldChange[], said: EnvOverrides): void {
  const trace: Trace = { made: [], was: {} };
  const aliases = new Set<string>();
  visit(set.document, { Alias: (_, { source }) => void aliases.add(source) });
  for (const part of [
    { path: LABELLED, value: PROBE_LABEL.value },
    ...parts,
    { path: MARK, value: '' },
  ]) {
    put(set, part, trace, aliases);
  }
  const known = OWN.map(nameOf);
  const made = trace.made.filter((name) => !known.includes(name));
  set.root.setIn(
    MARK,
    JSON.stringify({ ...trace, made, ...(Object.keys(said).length > 0 ? { said } : {}) }),
  );
}

function put(
  { document, root, refusal }: EditedSet,
  { path, value }: FieldChange,
  trace: Trace,
  aliases: ReadonlySet<string>,
): void {
  let holder: YAMLMap | YAMLSeq = root;
  for (const [depth, key] of path.entries()) {
    const here = path.slice(0, depth + 1);
    const added = () => nodeFor(document, nested(value, path, depth), holder.flow !== true);
    if (holder.anchor !== undefined && aliases.has(holder.anchor)) {
      throw refusal(
        path.slice(0, depth).join('.'),
        'is shared by an alias, so the change would reach more than the probe; write it out',
      );
    }
    if (isSeq(holder)) {
      const entry: unknown = holder.items.find((one) => keyOf(one) === key);
      if (isMap(entry)) {
        holder = entry;
        continue;
      }
      // In an empty [] everything would stand on one line.
      if (holder.items.length === 0) holder.flow = false;
      holder.add(added());
      return;
    }
    const [pair, second] = holder.items.filter((one) => isScalar(one.key) && one.key.value === key);
    if (second !== undefined) throw refusal(here.join('.'), 'is written twice; remove one');
    if (pair === undefined) {
      if (Object.hasOwn(holder.toJS(document), key))
        throw refusal(here.join('.'), 'is merged in; write it out');
      holder.add(document.createPair(key, added()));
      trace.made.push(nameOf(here));
      return;
    }
    const present = pair.value;
    if (isAlias(present)) throw refusal(here.join('.'), 'is an alias; write it out');
    if (isMap(present) || isSeq(present)) {
      holder = present;
      continue;
    }
    trace.was[nameOf(here)] = sourceOf(present);
    replace(pair, added());
    return;
  }
  throw refusal(path.join('.'), 'is there already');
}

/** The value of the key at a depth of a path, which has `value` at its end. */
function nested(value: Json, path: Path, depth: number): Json {
  const isList = ['containers', 'initContainers', 'volumes'].includes(path[depth] ?? '');
  const [next] = path.slice(depth + 1);
  if (next === undefined) return value;
  const inner = nested(value, path, depth + 1);
  return isList ? [inner] : { [next]: inner };
}

function sourceOf(node: unknown): string {
  if (!isScalar(node)) return '';
  return node.type === 'PLAIN' ? (node.source ?? '') : JSON.stringify(node.value);
}

/** Gives a key another value; what was said about the old one stays. */
function replace(pair: Pair<unknown, unknown>, value: Node): void {
  const { comment, commentBefore, spaceBefore } = isNode(pair.value) ? pair.value : {};
  pair.value = Object.assign(value, { comment, commentBefore, spaceBefore });
}

/** Takes out of a set what `addParts` of this release or an earlier one put there. */
export function removeParts({ root, refusal }: EditedSet): void {
  const { data: trace } = traceSchema.safeParse(tryParseJson(String(root.getIn(MARK))));
  if (trace === undefined)
    throw refusal(
      `its annotation ${INJECTED_ANNOTATION}`,
      'is not as inject wrote it; remove the probe by hand',
    );
  const traced = [...trace.made, ...Object.keys(trace.was)];
  const isTraced = (path: Path) => traced.some((one) => `${nameOf(path)}.`.startsWith(`${one}.`));
  const take = (path: Path): void => {
    const holder = nodeAt(root, path.slice(0, -1));
    if (!isMap(holder) && !isSeq(holder)) return;
    const source = trace.was[nameOf(path)];
    const index = holder.items.findIndex((one: unknown) => keyOf(one) === path.at(-1));
    if (index === -1) return;
    const entry: unknown = holder.items[index];
    if (source !== undefined && isPair<unknown, unknown>(entry)) {
      replace(entry, scalarOf(source));
      return;
    }
    holder.items.splice(index, 1);
    if (holder.items.length === 0 && isTraced(path.slice(0, -1))) take(path.slice(0, -1));
  };
  const containers = nodeAt(root, [...POD, 'containers']);
  const names = isSeq(containers) ? containers.items.map(keyOf) : [];
  const ofContainers = names.flatMap((name) =>
    CONTAINER_FIELDS.map((field) => [...POD, 'containers', String(name), ...field]),
  );
  for (const path of [...FIELDS, ...ofContainers].filter(isTraced)) take(path);
  for (const path of OWN) take(path);
}

/** The variables that an injection took from the manifest, by its annotation. */
export function saidBefore(mark: unknown): Readonly<Record<string, string>> {
  return traceSchema.safeParse(tryParseJson(String(mark))).data?.said ?? {};
}

function nodeAt(root: Node, path: Path): unknown {
  return path.reduce<unknown>((node, key) => {
    const entry = isMap(node) || isSeq(node) ? node.items.find((one) => keyOf(one) === key) : null;
    return isPair(entry) ? entry.value : entry;
  }, root);
}

/** The key of a mapping's pair, or the name of a list's entry. */
function keyOf(entry: unknown): unknown {
  if (isPair(entry)) return isScalar(entry.key) ? entry.key.value : null;
  return isMap(entry) ? entry.get('name') : null;
}

function scalarOf(source: string): Node {
  const node = parseDocument(`was: ${source}`).get('was', true);
  return isNode(node) ? node : new Scalar(null);
}

/** A value as the probe's parts are written, the empty mount with the comment that explains it. */
function nodeFor(document: Document, value: Json, isExplained: boolean): Node {
  const node = document.createNode(value);
  if (isExplained) {
    visit(node, {
      Map: (_, map) => {
        if (map.get('name') !== NO_TOKEN_VOLUME_NAME || !map.has('mountPath')) return;
        map.commentBefore = NO_TOKEN_COMMENT.map((line) => ` ${line}`).join('\n');
      },
    });
  }
  return node;
}

/** A value as lines of block YAML without indentation. */
export function formatBlockYaml(value: Json): readonly string[] {
  const document = new Document();
  document.contents = nodeFor(document, value, true);
  return document.toString({ lineWidth: 0 }).trimEnd().split('\n');
}
