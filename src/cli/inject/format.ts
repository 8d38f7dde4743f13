import { Document, visit } from 'yaml';
import { EMPTY_TOKEN_MOUNT_COMMENT, SERVICE_ACCOUNT_TOKEN_MASK_VOLUME_NAME } from './sidecar.ts';
import type { Json } from './sidecar-plan.ts';
import type { YamlFragment } from './yaml/text-edits.ts';

/**
 * Formats a value as lines of block YAML. If the value contains the empty volume mount that hides
 * the service account token from the sidecar, a YAML comment explains that mount.
 */
export function formatBlockYaml(value: Json): readonly string[] {
  const document = new Document(value, { aliasDuplicateObjects: false, compat: 'yaml-1.1' });
  visit(document, {
    Map: (_, map) => {
      if (map.get('name') !== SERVICE_ACCOUNT_TOKEN_MASK_VOLUME_NAME || !map.has('mountPath'))
        return;
      map.commentBefore = EMPTY_TOKEN_MOUNT_COMMENT.map((line) => ` ${line}`).join('\n');
    },
  });
  return document.toString({ lineWidth: 0 }).trimEnd().split('\n');
}

/**
 * Formats a value as block YAML, as indented JSON and as single-line JSON, so that the editor can
 * insert the style that matches the surrounding manifest.
 */
export function formatValueAsYamlFragment(value: Json): YamlFragment {
  return {
    block: formatBlockYaml(value),
    flow: JSON.stringify(value, null, 2).split('\n'),
    inline: JSON.stringify(value),
  };
}

export function formatListEntry(value: Json): YamlFragment {
  return { ...formatValueAsYamlFragment(value), block: formatBlockYaml([value]) };
}

export function formatMapEntry(key: string, value: Json): YamlFragment {
  return {
    block: formatBlockYaml({ [key]: value }),
    flow: `"${key}": ${JSON.stringify(value, null, 2)}`.split('\n'),
    inline: `"${key}": ${JSON.stringify(value)}`,
  };
}
