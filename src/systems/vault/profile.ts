import type { Profile } from '../../common/model/profile.ts';
import { DEFAULT_TROUBLESHOOTING_HINTS, definePort } from '../shared/profile.ts';
import type { System } from '../shared/system.ts';
import { VAULT_GUIDES } from './guides.ts';

/**
 * With integrated storage, Vault and OpenBao run hashicorp/raft on the cluster port, and the leader
 * dials the other servers (`physical/raft/streamlayer.go`). A standby forwards requests to the
 * active node on the same port. A sealed server does not listen on it.
 */
export const vault: Profile = {
  name: 'vault',
  title: 'Vault and OpenBao (integrated storage)',
  ports: [
    definePort('client', [8200], 'API port', 'loopback'),
    definePort('cluster', [8201], 'cluster port', 'loopback', {
      listens: 'voters',
      links: { kind: 'hub', perPair: { least: 1, usual: 2 } },
      alsoUsedBy: 'replication secondaries',
      closedWhile:
        'A sealed server keeps this port closed. Check vault status, and unseal the server.',
    }),
  ],
  quorum: { kind: 'star', port: 'cluster', dials: 'leader' },
  dataCheck: 'vote',
  advice: {
    listenEverywhere: 'cluster_address = "0.0.0.0:8201" in the listener "tcp" block',
    memberList:
      'retry_join in the storage "raft" block or, in a running cluster, vault operator raft list-peers',
    ...DEFAULT_TROUBLESHOOTING_HINTS,
    staleAddress:
      "Use the pod's DNS name in cluster_addr, so that the stored address survives the replacement of a pod. While Vault has an active node, vault operator raft list-peers shows the stored addresses.",
    givesUp:
      'after an election timeout without a heartbeat (a few seconds, multiplied by performance_multiplier)',
    recoveryGuide: VAULT_GUIDES.recovery,
    replacementGuide: VAULT_GUIDES.peers,
    withoutQuorum: 'Vault has no active node: every request that needs storage fails.',
  },
  status: {
    protocol: 'http',
    port: 'client',
    requests: [
      { name: 'health', path: '/v1/sys/health' },
      { name: 'leader', path: '/v1/sys/leader' },
      { name: 'seal', path: '/v1/sys/seal-status', intervalMs: 60_000 },
      // Reading the Raft configuration requires a Vault token, and each request appears in Vault's
      // audit log.
      { name: 'raft', path: '/v1/sys/storage/raft/configuration', intervalMs: 10_000 },
    ],
    rules: [
      {
        when: { 'health.json.initialized': 'false' },
        state: 'not-serving',
        reason: 'the server is not initialized',
      },
      {
        when: { 'health.json.sealed': 'true' },
        state: 'not-serving',
        reason: 'the server is sealed',
      },
      {
        when: { 'health.json.removed_from_cluster': 'true' },
        state: 'not-serving',
        reason: 'the server was removed from the cluster',
      },
      {
        when: { 'health.code': '200', 'health.json.standby': 'false' },
        state: 'serving',
        role: 'leader',
      },
      // A missing ha_connection_healthy counts as unhealthy, because a server that has lost its
      // leadership omits the field. Older releases never send it, so the rule also requires
      // removed_from_cluster, which those releases lack too.
      {
        when: {
          'health.code': '429|474',
          'health.json.removed_from_cluster': 'false',
          'health.json.ha_connection_healthy': '|false',
        },
        state: 'not-serving',
        reason: 'the standby cannot reach an active node',
      },
      // A listener with redact_addresses hides the leader's address, so a healthy connection outranks it.
      {
        when: {
          'leader.json.ha_enabled': 'true',
          'leader.json.leader_address': '',
          'health.json.ha_connection_healthy': '|false',
        },
        state: 'not-serving',
        reason: 'the cluster has no active node',
      },
      {
        when: { 'health.code': '429|473', 'health.json.standby': 'true' },
        state: 'serving',
        role: 'follower',
      },
      // A disaster recovery secondary rejects clients by design, so its connections decide.
      {
        when: { 'health.code': '472' },
        state: 'unknown',
        reason: 'the server is a disaster recovery secondary',
      },
      // With any other storage, the servers compete for a lock in that storage and do not vote.
      {
        when: { 'seal.json.storage_type': '(?!raft$).+' },
        noQuorum: 'the server does not use integrated (Raft) storage',
      },
    ],
    clusterId: 'health.json.cluster_id',
    leader: 'leader.json.leader_cluster_address',
    members: {
      list: 'raft.json.data.config.servers',
      address: 'address',
      nonVoterWhen: { voter: 'false' },
    },
  },
  ready:
    'the server is the leader and is connected to a majority, or has a working connection to the leader',
  checkedAgainst: 'real servers, Vault 2.0.1 from conda-forge',
};

export const VAULT_SIDECAR: System['sidecar'] = {
  profile: vault,
  listening: [['client', 'cluster']],
  defaultUser: null,
  outageRemedies: {},
  exportedStatusQueries: [0x33b15e75, 0x7ebf9a9d, 0xde329221],
};
