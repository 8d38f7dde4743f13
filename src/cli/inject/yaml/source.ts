import {
  type Alias,
  type Document,
  isAlias,
  isCollection,
  isMap,
  isPair,
  isScalar,
  isSeq,
  type Node,
  visit,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml';
import { parseLikeKubectl } from './lenient-parser.ts';

/** A path through a YAML document. A list entry is addressed by its index or by its `name` field. */
export type YamlPath = readonly (string | number)[];

export type YamlCollection = YAMLMap | YAMLSeq;

/**
 * A parsed YAML or JSON document and its original text. Each parsed node holds its character
 * offsets in that text.
 */
export interface YamlSource {
  readonly text: string;
  readonly document: Document;
  /** The anchored node that each alias refers to. */
  readonly aliasTargets: ReadonlyMap<Alias, Node>;
}

/** `inject` plans, applies and verifies an edit in separate steps, which often read the same text. */
let lastSource: YamlSource | null = null;

/**
 * Parses one document. Like kubectl, it accepts merge keys (`<<`) and duplicate keys. Callers share
 * the result, so they must not modify it.
 */
export function parseYamlSource(text: string): YamlSource {
  if (lastSource?.text === text) return lastSource;
  // The previous document is released first, because two large documents may not fit into the heap.
  lastSource = null;
  const document = parseLikeKubectl(text);
  const anchors = new Map<string, Node>();
  const aliasTargets = new Map<Alias, Node>();
  visit(document, {
    Value: (_, node) => {
      if (node.anchor !== undefined) anchors.set(node.anchor, node);
    },
    Alias: (_, alias) => {
      const target = anchors.get(alias.source);
      if (target !== undefined) aliasTargets.set(alias, target);
    },
  });
  lastSource = { text, document, aliasTargets };
  return lastSource;
}

/** Returns the key of a mapping entry, or `undefined` for any other node. */
export function getYamlEntryKey(entry: unknown): string | undefined {
  return isPair(entry) && isScalar(entry.key) ? entry.key.source : undefined;
}

/**
 * Returns the value node of a YAML `key: value` pair. A list item has no key and is returned
 * unchanged.
 */
export function getYamlEntryValue(entry: unknown): unknown {
  return isPair(entry) ? entry.value : entry;
}

/**
 * Finds a direct child of a YAML node: a mapping entry by its key, or a list item by its index or
 * `name` field. Entries that are inherited through a merge key (`<<`) are ignored.
 */
export function findYamlChildEntry(
  source: YamlSource,
  parent: unknown,
  step: string | number,
): unknown {
  if (isMap(parent)) return parent.items.findLast((pair) => getYamlEntryKey(pair) === step);
  if (!isSeq(parent)) return undefined;
  if (typeof step === 'number') return parent.items[step];
  return parent.items.find((item) => {
    const name = lookUpKey(source, item, 'name');
    return isScalar(name) && name.value === step;
  });
}

/** Finds the node at a path, without following aliases. */
export function findYamlNodeAtPath(source: YamlSource, path: YamlPath): unknown {
  return path.reduce<unknown>(
    (node, step) => getYamlEntryValue(findYamlChildEntry(source, node, step)),
    source.document.contents,
  );
}

/** Finds the value that a mapping inherits for `key` through its merge keys. */
export function findValueFromYamlMergeKey(source: YamlSource, map: YAMLMap, key: string): unknown {
  return map.items
    .filter((pair) => getYamlEntryKey(pair) === '<<')
    .flatMap(({ value }) => (isSeq(value) ? value.items : [value]))
    .map((base) => lookUpKey(source, base, key))
    .find((value) => value !== undefined);
}

function lookUpKey(source: YamlSource, node: unknown, key: string): unknown {
  const map = resolveAlias(source, node);
  if (!isMap(map)) return undefined;
  const value =
    getYamlEntryValue(findYamlChildEntry(source, map, key)) ??
    findValueFromYamlMergeKey(source, map, key);
  return resolveAlias(source, value);
}

function resolveAlias({ aliasTargets }: YamlSource, node: unknown): unknown {
  return isAlias(node) ? aliasTargets.get(node) : node;
}

/**
 * Formats a node on one line, in flow style. Plain scalars keep their spelling, because kubectl
 * follows YAML 1.1 and reads `0644` as an octal number and `yes` as a boolean.
 */
export function formatYamlNodeInline(node: unknown): string {
  if (isAlias(node)) return `*${node.source}`;
  if (isPair(node)) return `${formatYamlNodeInline(node.key)}: ${formatYamlNodeInline(node.value)}`;
  if (isCollection(node)) {
    const entries = node.items.map(formatYamlNodeInline).join(', ');
    return isMap(node) ? `{${entries}}` : `[${entries}]`;
  }
  if (!isScalar(node)) return 'null';
  const { type, source = '', value } = node;
  return type === 'PLAIN' && /^[\w./<+-]+$/.test(source) ? source : JSON.stringify(value);
}
