import type { SystemNotes } from '../shared/system.ts';

export const ZOOKEEPER_NOTES: SystemNotes = {
  readiness: 'A member is ready if its server serves, has synced and commits.',
  logins: [
    'The sidecar needs no login. It sends `srvr`, and reads the voters from `/zookeeper/config`. If SASL or an ACL prevents that read, it uses the configured members.',
    "It needs `mntr` and `hash` to [detect diverged data](RUNBOOK.md#data-diverged) under constant writes, and a voter whose disk has stalled while the others commit. If `4lw.commands.whitelist` denies them, it asks the AdminServer, provided that the server's user listens on port 8080. If you have disabled or moved the AdminServer, allow both commands.",
  ],
  limits: [
    "Two voters with an oracle (`oraclePath`) cannot use the gate, because the sidecar cannot confirm the oracle's decision.",
    'Without [`--members-file`](REFERENCE.md#the-members-file), the sidecar assumes a `syncLimit` of 5, and it can briefly report `silent-peer` if `tickTime` exceeds 2000. Use that option only for the file that the server really uses, because [an outdated list](RUNBOOK.md#unlisted-followers) gives a wrong margin.',
    'If you use neither that file nor `inject`, set `--ports observer-master=PORT` for `observerMasterPort`, and `--leader-serves no` for `leaderServes=no`.',
    'With `multiAddress`, the sidecars query each other on only one address, so they can report `isolated` and hold stops if that network fails while the quorum continues on another.',
    'With `--ask srvr`, or if the server combines local sessions with required SASL, the sidecar detects stalled commits only below 50 responses a second.',
  ],
};
