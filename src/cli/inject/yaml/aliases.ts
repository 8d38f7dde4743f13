/**
 * YAML aliases and merge keys let several fields share one node. If the pod's labels share a node
 * with the selector, adding a label would also change the selector, which is immutable. Shared nodes
 * are therefore copied before an edit, and shared again when the edit is undone.
 */
import { isDeepStrictEqual } from 'node:util';
import { isAlias, isMap, isNode, isPair, isSeq, visit } from 'yaml';
import {
  findValueFromYamlMergeKey,
  findYamlChildEntry,
  findYamlNodeAtPath,
  formatYamlNodeInline,
  getYamlEntryKey,
  getYamlEntryValue,
  type YamlPath,
  type YamlSource,
} from './source.ts';
import {
  addEntry,
  getNodeStartOffset,
  removeEntry,
  replaceNode,
  type TextEdit,
} from './text-edits.ts';

/**
 * A place in a YAML document where `inject` replaced an alias or a merged value (`<<`) with a copy
 * of the value.
 */
interface ExpandedYamlAlias {
  readonly path: YamlPath;
  /** The anchor that the replaced alias named, or `null` if the value came from a merge key. */
  readonly anchor: string | null;
}

interface CopyEdit {
  readonly copy: ExpandedYamlAlias;
  readonly edit: TextEdit;
}

/**
 * Returns edits that replace YAML aliases or merged values with copies, so that a change at `path`
 * cannot affect other fields. Each call handles only the first shared node on the path.
 */
export function expandYamlAliasesOnPath(source: YamlSource, path: YamlPath): readonly CopyEdit[] {
  let node: unknown = source.document.contents;
  for (const [depth, step] of path.entries()) {
    const entry = findYamlChildEntry(source, node, step);
    if (entry === undefined) {
      if (!isMap(node)) return [];
      const merged = findValueFromYamlMergeKey(source, node, String(step));
      if (merged === undefined) return [];
      const line = `${step}: ${formatYamlNodeInline(merged)}`;
      const edit = addEntry(source.text, node, { block: [line], flow: [line], inline: line });
      return [{ copy: { path: path.slice(0, depth + 1), anchor: null }, edit }];
    }
    node = getYamlEntryValue(entry);
    const mayBeShared = isAlias(node) || (isNode(node) && node.anchor !== undefined);
    const copies = mayBeShared ? expandAliases(source, node) : [];
    if (copies.length > 0) return copies;
  }
  return [];
}

/**
 * Returns edits that replace YAML aliases (`*name`) with copies of their value. If `node` is an
 * alias, only that alias is replaced. If `node` has an anchor, every alias that refers to it is
 * replaced.
 */
function expandAliases({ document, aliasTargets }: YamlSource, node: unknown): CopyEdit[] {
  const copies: CopyEdit[] = [];
  visit(document, {
    Alias: (_, alias, ancestors) => {
      const target = aliasTargets.get(alias);
      if (alias !== node && target !== node) return;
      const path = ancestors.flatMap((ancestor, index): YamlPath => {
        if (isPair(ancestor)) return [getYamlEntryKey(ancestor) ?? ''];
        return isSeq(ancestor) ? [ancestor.items.indexOf(ancestors[index + 1] ?? alias)] : [];
      });
      const edit = replaceNode(alias, formatYamlNodeInline(target));
      copies.push({ copy: { path, anchor: alias.source }, edit });
    },
  });
  return copies;
}

/**
 * Returns edits that restore a YAML alias or merged value after `inject` replaced it with a copy.
 * The copy stays if the anchored node is gone or differs from the copy.
 */
export function restoreYamlAlias(
  source: YamlSource,
  { path, anchor }: ExpandedYamlAlias,
): TextEdit[] {
  const { text, document } = source;
  const copy = findYamlNodeAtPath(source, path);
  if (!isNode(copy)) return [];
  const equalsCopy = (original: unknown) =>
    isNode(original) && isDeepStrictEqual(original.toJS(document), copy.toJS(document));
  if (anchor === null) {
    const parent = findYamlNodeAtPath(source, path.slice(0, -1));
    const key = String(path.at(-1));
    return isMap(parent) && equalsCopy(findValueFromYamlMergeKey(source, parent, key))
      ? [removeEntry(text, parent, findYamlChildEntry(source, parent, key))]
      : [];
  }
  let anchored: unknown;
  visit(document, {
    Value: (_, node) => {
      if (node.anchor === anchor && getNodeStartOffset(node) < getNodeStartOffset(copy))
        anchored = node;
    },
  });
  return equalsCopy(anchored) ? [replaceNode(copy, `*${anchor}`)] : [];
}
