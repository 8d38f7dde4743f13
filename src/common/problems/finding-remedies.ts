/**
 * The general remedy of each finding, as reports print it and as the runbook shows it. A detector adds to
 * it, or replaces it, only if its evidence allows a more specific step.
 */

import type { FindingCode } from './findings.ts';
import { fillInRemedy, type RemedyValues } from './remedy.ts';
import { addRequirement, createStep, type Steps } from './steps.ts';

/** A finding has no entry if it shares the remedy of another one, or if its remedy always depends on the evidence. */
export const FINDING_REMEDIES = {
  'stale-scan':
    'Check that `/proc` is mounted and readable in the quorum-probe container, and check whether that container is throttled by its CPU limit.',
  'members-file-missing':
    'Wait until the server has started. If it already runs, correct `--members-file`, or mount its volume at that path.',
  'multiple-writers':
    'Stop all client writes, and back up the data of each of these servers before you restart or reconfigure anything. A server that joins another one discards its own writes. The runbook section QuorumTwoLeaders has the steps.',
  'accepts-writes-alone':
    "Stop the client writes and back up this server's data before you restore or reconnect the other members. The server can discard the writes that it has accepted alone when it rejoins them.",
  'ztunnel-down':
    "Find the ztunnel on this pod's node with `kubectl get pods -A -l app=ztunnel -o wide`, and read its state and its log. If it does not recover, delete that ztunnel pod. A restart of the member does not help.",
  'server-keeps-exiting':
    "Read the log of the server's last run (`kubectl logs --previous`), and the reason for its exit (`kubectl describe pod`). Check its memory limit, the free space on its volume and its liveness probe.",
  'client-port-closed':
    "Check the server container's log and restarts (`kubectl logs`, `kubectl describe pod`). If it uses other ports, set `--ports ROLE=PORT`.",
  'peer-port-closed':
    "Check that the configuration lists every member (SETTING), and look for a failed bind in the server's log. If it uses another port, set `--ports ROLE=PORT`.",
  'mesh-loopback-delivery':
    'Remove the Istio setting that forwards inbound traffic to localhost, or upgrade an Istiod that is older than 1.10. Or let the server listen on all addresses (SETTING).',
  'loopback-only-listener': 'Bind the server to the pod address or to all addresses (SETTING).',
  'listener-address-mismatch':
    'Bind the server to all addresses (SETTING), or to the address that its peers dial.',
  'exhausted-passthrough-ports':
    'Find the clients that open a connection for each request (health checks, clients without a pool) and let them reuse connections, widen `net.ipv4.ip_local_port_range` in the pod, or exclude the client port from the mesh (`traffic.sidecar.istio.io/excludeInboundPorts`).',
  isolated:
    "Check this pod's node and its network links, its routes, and the network policies on both sides.",
  'partial-partition':
    'Repair the network between the members of each pair: compare the nodes that they run on (their switch, rack or zone, routes and firewalls), and the network policies of both. Until then, do not restart a member that is in the quorum.',
  'duplicate-leader':
    "If a leader without a majority does not step down after its timeout, compare the members' voter lists (SETTING) and then restart that leader.",
  'split-brain-risk':
    'Do not restart the leader. Apply the previous manifest, which restores the old list and removes any added pods. Delete the pods of the followers that still have the new list one at a time. Then resize by one voter at a time (deploy/OPERATIONS.md#resizing).',
  'primary-lost': 'Compare the primary that each voter names. REJOIN_PRIMARY',
  'no-quorum':
    'Check that the other members are running (`kubectl get pod -o wide`, `kubectl logs`) and read their quorum-probe reports. Then check DNS and the network policies for the PEER_PORTS.',
  'commits-stalled':
    'Check disk latency and free space on this member and on the leader, look for fsync warnings in their logs, and take a thread dump. Start any stopped member before you restart the stalled one.',
  'server-not-serving':
    "If this lasts longer than a startup or an election, read the server's log (`kubectl logs`, or `quorum-probe diagnose`) and the runbook section for this system.",
  'shard-without-primary':
    "Read the reason in that member's own report, and resolve it there. Do not restart a primary whose data is only in memory.",
  'member-syncing':
    "Wait for the sync, and do not restart any member until it has finished. If the sync keeps starting over, read the syncing member's log, check its disk and raise the sync timeout.",
  'marked-down': "Enable gossip again with the system's own tools, or restart this member first.",
  'members-down':
    "Check the clients' errors, and bring the members back. Restart no other member until then.",
  'coordinator-missing':
    'Restart no member yet. Check the store first (SETTING), and then the log of the last coordinator.',
  'server-rejects-work':
    "Resolve the reported condition, and then clear any alarm with the system's own tools. A restart usually does not help.",
  'server-rejects-connections':
    'Find the client that holds the connections, and close them or raise the limit. Do not restart the server first, because the clients would connect again.',
  'replication-broken':
    "Do not restart the primary. Read the log of each replica's data server, and compare the primary that it follows and its replication password with those of the others.",
  'no-failover-candidate':
    'Do not restart the primary. Start or repair a replica, and make sure that the voters can reach it at the address that they list.',
  'former-voters':
    'Check that the primary and all current members are running. Then make the voters forget the former ones.',
  'mesh-path-failed':
    "Undo the latest change to the mesh resources and network policies that apply to the members (NOTE). They can be in the members' namespace or in the mesh's own. Restart no member until this finding has cleared.",
  'election-port-blocked':
    'Allow the port between all members (`kubectl get networkpolicy`). Restart no member until this finding has cleared.',
  'service-mismatch':
    "Set `--service=SERVICE`, or omit it: with only `--replicas`, quorum-probe reads the Service name from `/etc/hosts`. If `SERVICE` is not the intended headless Service, correct the StatefulSet's `serviceName`.",
  'not-a-member':
    "If `kubectl scale` added this pod beyond `--replicas`, scale back and follow the resizing guide (deploy/OPERATIONS.md#resizing). Otherwise, list the whole ensemble, including this pod, in `--replicas`, `--members` or `--members-file`. If the list is correct, set `--pod-name` to this pod's name in the list, or set `--pod-ip`.",
  'members-unresolved':
    "Compare the member names with the output of `kubectl get pod -o wide` and `kubectl get service`: a pod's DNS name is `POD.SERVICE`, where `SERVICE` is the StatefulSet's `serviceName` (NOTE). Correct the list, or create the pods and the Service that it names.",
  'bootstrap-unpublished':
    'If an operator manages the headless Service, leave it unchanged and repair what keeps the pod unready, because its start script may need unready pods to stay hidden. Otherwise set `publishNotReadyAddresses: true` on that Service, and make sure that it exists (`kubectl get service`).',
  'mtu-black-hole':
    'Lower the MTU of the pod network to the path MTU (a CNI setting), or allow ICMP. To confirm the fault, run `ping -M do -s BYTES` from this pod to the peer.',
  'handshake-fails':
    'Run `kubectl logs` for the pods on both sides, because the server that closes the connection logs the reason.',
  'cannot-join-leader':
    "Read this server's log (`kubectl logs`, or `quorum-probe diagnose`). Do not restart the other members, because the quorum depends on them.",
  'silent-peer':
    "Check the peer's pod first: whether it is running, CPU throttling, garbage collection and disk latency. Then check both nodes and any packet filter between them (NetworkPolicy, security group, CNI).",
  'peer-connecting': 'Check the network policies for the PEER_PORTS (`kubectl get networkpolicy`).',
  'peers-refuse-connections':
    'Check that the other servers are running (`kubectl get pod`). If they are, check the network policies and firewalls for the PEER_PORTS (`kubectl get networkpolicy`).',
  'peer-missing':
    'Check the pods first (`kubectl get pod`, `kubectl logs`). If they are running, read their quorum-probe reports, and only then check the network policies between the pods.',
  'port-in-no-service':
    'Add ports `PORTS` to the headless Service, with `targetPort` equal to `port`.',
  'proxy-missing-upstream':
    "Check the proxy's connect failures for the peer (`istioctl proxy-config endpoint`, `--ask envoy`), the mutual TLS mode on both sides, and the peer's quorum-probe report.",
  'lossy-link':
    "Compare the members' reports. If all of them name the same peer, suspect that peer's node. If this member names all peers, suspect this node. Check that node for interface drops (`ip -s link`, `ethtool -S`), rate limits and high load.",
  'slow-peer':
    "Check the peer's pod for CPU throttling, garbage collection pauses, disk latency and memory pressure. If the round-trip time is long, also check the size of its receive buffer.",
  'file-descriptors-exhausted':
    'Look for "Too many open files" in the server\'s log, and compare the number of entries in `/proc/PID/fd` with `/proc/PID/limits`. Stop the client that leaks connections, or raise the limit (`ulimit -n`).',
  'accept-queue-backlog':
    'Check this process for CPU throttling, garbage collection pauses and disk latency, and take a thread dump (`kill -QUIT` for a JVM). If it does not recover, check that the other members have a quorum without it, or that the quorum is already lost, and then restart it.',
  'client-connection-limit':
    'Find the client (`kubectl get pod -A -o wide`) and fix or restart it. If the connections are legitimate, raise CONNECTION_LIMIT.',
  'server-login-rejected':
    'Pass the password in `QUORUM_PROBE_SERVER_PASSWORD` with a `secretKeyRef`, run `inject --pod-login` to use the login of the server container, or provide valid read-only credentials with `--server-client-config`. The option `--server-client-secret` of `inject` mounts them from a Secret.',
  'server-status-incomplete':
    "Give the login the permissions that deploy/PROFILES.md lists for this system. If it has them, read the server's log.",
  'server-status-lost':
    "Check the server's log, and check with the system's own tools that the server works. If its certificate or TLS settings have changed, repeat `inject --pod-login`, or update `--server-client-config`.",
  'srvr-disagrees':
    "Check the server's log, latency and outstanding requests for signs of a long sync. If the server uses non-default ports, set `--ports`.",
  'client-port-loopback':
    'Bind the PORT_NAME to the pod address or to all addresses. If a proxy in this pod forwards clients to it on purpose, no action is needed.',
  'mixed-owners':
    "If the pod runs two systems, set `--profile`. Otherwise find the server's uid (`kubectl exec POD -c CONTAINER -- id -u`) and set `--server-uid`, with commas between several uids. Move any other program to a different port.",
  'members-unmatched':
    "Configure names that resolve to each member's own pod address (the headless service of the StatefulSet), or the pod addresses themselves.",
  'unlisted-followers':
    "Compare the list with the server's own (SETTING), and correct `--members-file`, `--members` or `--replicas`. With `--ask server`, quorum-probe reads the list from the server.",
  'member-list-mismatch':
    'Give all servers the same members (SETTING), and all quorum-probe sidecars the same `--members`.',
  'configured-voters-differ':
    "If the server's list is correct, update `--replicas`, `--members` or `--observers`. Otherwise, change the servers' member list by one voter at a time (deploy/OPERATIONS.md#resizing).",
  'stop-unsafe':
    'Wait if a recovery is running. Otherwise repair the other members or add one. The hold and `rollout` do not let this member stop until then.',
  'server-status-unknown':
    'Enable the status endpoint, set its port with `--server-status-port`, or configure the login and TLS with `inject --pod-login` or `--server-client-config`.',
  'quorum-not-used':
    'If the servers keep their data in a clustered store, run quorum-probe next to that store.',
  'peer-sidecars-unreachable':
    "Allow the sidecars' port (4888 by default) between the members in every NetworkPolicy and firewall.",
  'mesh-policy-unverified': 'Check whether `rbac.denied` rises in the output of STATS_COMMAND.',
  'connection-churn':
    'No action is needed while there is a quorum. Otherwise, fix the other reported problems first. Do not point `tcpSocket` probes at peer ports.',
  'idle-election-links':
    'No action is needed if all members are running. The servers reopen these connections for each election.',
  'keepalive-off':
    'Optional: ENABLE_KEEPALIVE, so that a firewall that drops idle connections does not slow the next election.',
  'foreign-sockets':
    'No action is needed if you recognize these sockets. If they belong to the server, list every uid that it runs as in `--server-uid`.',
} as const satisfies Partial<Record<FindingCode, string>>;

export function formatFindingRemedy(
  code: keyof typeof FINDING_REMEDIES,
  values?: RemedyValues,
): string {
  return fillInRemedy(FINDING_REMEDIES[code], values);
}

/** The remedies that have several steps, or that depend on the quorum. A report has their steps beside their text. */
export const FINDING_STEPS = {
  'data-diverged': [
    createStep(
      'check',
      'Restart no member and move no data yet. Run `diagnose` again while few clients write, so that it can compare all members.',
      { requires: ['quorum'] },
    ),
    ...addRequirement('no-quorum', [
      createStep('back-up', 'Back up the data of all members, and move none of it yet.'),
      createStep(
        'return-members',
        'Bring back the failed members with their volumes, and then run `diagnose` again.',
      ),
    ]),
  ],
  'stale-peer-address': [
    createStep(
      'check',
      'Compare the addresses with the output of `kubectl get pod -o wide`, and correct `--members` if it is wrong.',
    ),
    createStep(
      'restart',
      "If this member's server keeps using an old address that is not stored on its volume (NOTE), restart only that server, with its volume.",
    ),
    createStep(
      'note',
      'Before you restart a member that votes, check that the quorum can tolerate a failure.',
      { requires: ['quorum'] },
    ),
  ],
  'certificate-expiring': [
    createStep(
      'change-setting',
      'Renew the certificate now. With cert-manager, `kubectl describe certificate` shows why the renewal fails.',
    ),
    createStep(
      'restart',
      'Many servers load a certificate only at startup, so restart {pods} afterwards, one at a time and with their volumes.',
    ),
    createStep('note', '`quorum-probe rollout --restart` does that.', { requires: ['quorum'] }),
  ],
} satisfies Partial<Record<FindingCode, Steps>>;
