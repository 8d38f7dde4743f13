import type { SystemNotes } from '../shared/system.ts';

export const GALERA_NOTES: SystemNotes = {
  readiness: 'A node is ready if it is connected to a majority of the nodes.',
  logins: ['The sidecar sends no request to the server, so it needs no login.'],
  limits: [
    'Galera stops counting nodes that shut down gracefully, but the sidecar still counts them. If two of three nodes shut down, the third is reported as not ready although it serves. `inject` therefore refuses the gate.',
    'An arbitrator (`garbd`) needs no sidecar but counts in `--ensemble-size`. `pc.weight` is ignored.',
    'Linkerd\'s protocol detection waits for the client, but in Galera the server sends first, so set both `config.linkerd.io/skip-inbound-ports` and `skip-outbound-ports` to `"4444,4567,4568"`.',
  ],
};
