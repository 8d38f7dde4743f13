import { copyText } from './copy-text.ts';
import { type LogEntry, removeOrdinals } from './entry.ts';

interface PodNamer {
  /** Receives the entries at the start of the log, before `getName` is first called. */
  preview(entry: LogEntry): void;
  /** Returns the name that separates an entry's pod from the others. It is empty if there is none. */
  getName(entry: LogEntry): string;
  /** Returns whether entries that may come from different pods have no name. */
  hasDoubt(): boolean;
}

/**
 * Decides the names that one entry alone cannot decide. Both errors do harm: if two pods share a
 * name, the healthy one hides the other's crash, and if one pod has two names, a crash from which it
 * has recovered looks current. The caller must limit the number of pods.
 */
export function createPodNamer(): PodNamer {
  const namespaces = new Map<string, string>();
  const podsInSeveralNamespaces = new Set<string>();
  // Two values of each kind are enough to show that the values differ.
  const possiblePods = new Set<string>();
  const stems = new Set<string>();
  // A field with an unknown meaning names the pod only if all entries have it, and if its values
  // differ only in their ordinals.
  const areNamesConsistent = (): boolean => stems.size === 1 && !stems.has('');
  return {
    preview({ pod, namespace, possiblePod }) {
      if (pod !== '' && namespace) {
        const known = namespaces.get(pod);
        if (known === undefined) namespaces.set(copyText(pod), copyText(namespace));
        else if (known !== namespace) podsInSeveralNamespaces.add(copyText(pod));
      }
      if (pod !== '' || possiblePod === undefined) return;
      if (stems.size < 2) stems.add(removeOrdinals(possiblePod));
      if (possiblePods.size < 2 && possiblePod !== '') possiblePods.add(possiblePod);
    },
    getName({ pod, namespace, possiblePod = '' }) {
      if (pod === '') return areNamesConsistent() ? possiblePod : '';
      return podsInSeveralNamespaces.has(pod) ? `${namespace || namespaces.get(pod)}/${pod}` : pod;
    },
    hasDoubt: () => possiblePods.size > 1 && !areNamesConsistent(),
  };
}
