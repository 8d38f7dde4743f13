/** The last sentence of every remedy that moves or edits a file on a member's volume. */
export const VOLUME_REPAIR_HINT =
  'The runbook section "Repairing a volume" shows how to reach the files (quorum-probe explain repairing-a-volume).';
