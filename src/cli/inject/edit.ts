/** Applies an addition or a removal of the sidecar to all documents of the input. */
import { isDeepStrictEqual } from 'node:util';
import { applyObjectChanges } from './apply-changes.ts';
import { type ManifestDocument, parseEditedDocument } from './documents.ts';
import type { Manifests } from './grouped-manifests.ts';
import type { InjectResult } from './messages.ts';
import type { InjectSettings } from './options.ts';
import { addPeerRules, removePeerRules } from './peer-rules.ts';
import { type Removal, removeSidecars } from './remove.ts';
import { adviseOnRestarts, assertSafePodReplacement } from './restarts.ts';
import { planServiceReset, planServiceRestoration } from './service-restoration.ts';
import { planServicePublication } from './services.ts';
import { PUBLISH_NOT_READY_PATH } from './sidecar.ts';
import { type Addition, addSidecars } from './transform.ts';
import { revertServiceChanges } from './undo-changes.ts';

/**
 * Edits the StatefulSets, Services and NetworkPolicies, which may be in different documents. The
 * other objects are restored before the StatefulSets are edited and changed after them, because the
 * objects of a List can share YAML anchors, whose copies must be undone in reverse order.
 */
export function editDocuments(
  documents: readonly ManifestDocument[],
  change: Addition | Removal,
  { statefulSets, allowsRollingUpdate }: InjectSettings,
  manifests: Manifests,
): InjectResult {
  const gate = change.kind === 'add' && change.options.gate;
  const restoration =
    change.kind === 'add'
      ? planServiceReset(change.targets, gate, manifests)
      : planServiceRestoration(change.targets, statefulSets.length === 0, manifests);
  const results = documents.map((document) => {
    const restored = document.services.filter(({ service }) => restoration.services.has(service));
    const text = revertServiceChanges(
      removePeerRules(document, change.targets, manifests),
      restored,
    );
    const result =
      change.kind === 'add'
        ? addSidecars(text, document.sets, change, manifests)
        : removeSidecars(text, document.sets, change, manifests);
    return { ...result, document };
  });
  const edited = results.flatMap((result) => result.edited);
  const publication = gate ? planServicePublication(edited, restoration.services, manifests) : null;
  const drafts = results.map(({ document, text }) => {
    const changes = document.services
      .filter(({ service }) => publication?.services.has(service))
      .map((located) => ({
        ...located,
        changes: [{ path: PUBLISH_NOT_READY_PATH, value: true }],
        annotation: {},
      }));
    return { document, text: changes.length === 0 ? text : applyObjectChanges(text, changes) };
  });
  const opened = addPeerRules(drafts, change.kind === 'add' ? edited : [], manifests);
  assertSafePodReplacement(edited, allowsRollingUpdate, manifests);
  // If the manifest already has an identical sidecar, the original text is returned so that its
  // formatting is preserved.
  const texts = opened.drafts.map(({ document, text }) =>
    change.kind === 'add' && hasSameObjects(document, text) ? document.text : text,
  );
  return {
    text: texts.join(''),
    messages: [
      // The edit of a Service rests on an assumption that only the user can check, so it comes first.
      ...(publication?.services.size ? publication.messages : []),
      ...results.flatMap(({ messages }) => messages),
      ...(publication?.services.size ? [] : (publication ?? restoration).messages),
      ...opened.messages,
      ...adviseOnRestarts(edited, manifests),
    ],
  };
}

function hasSameObjects({ text, sets, services }: ManifestDocument, edited: string): boolean {
  const objects = [...sets, ...services];
  return (
    edited === text ||
    isDeepStrictEqual(parseEditedDocument(edited, objects), parseEditedDocument(text, objects))
  );
}
