import type { Kubectl } from '../../kubernetes/kubectl.ts';

export interface EvidenceReader {
  readonly kubectl: Kubectl;
  /** Collects one message for each piece of evidence that cannot be read. */
  readonly gaps: Set<string>;
}
