/**
 * The last sentence of every remedy that moves or edits a file on a member's volume. `diagnose` also
 * recognizes such a remedy by this sentence, and withholds it if the members share a volume.
 */
export const VOLUME_REPAIR_HINT =
  'The runbook section "Repairing a volume" shows how to reach the files (quorum-probe explain repairing-a-volume).';
