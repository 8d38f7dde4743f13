import type { Profile } from '../../common/model/profile.ts';
import { definePort } from '../shared/profile.ts';
import type { System } from '../shared/system.ts';
import { ZOOKEEPER_GUIDES } from './guides.ts';

/** The status protocol that uses the command `srvr`, and for which `--ask srvr` means `--ask server`. */
export const SRVR_PROTOCOL = 'zookeeper';

/** The TLS handshake is inside the follower's retry loop (`Learner.connectToLeader`). */
export const QUORUM_TLS_REMEDY =
  "Enable ZooKeeper's quorum TLS (sslQuorum=true), with which a follower retries the connection. A running ensemble must migrate in several rollouts, so follow deploy/RECIPES.md#in-istios-ambient-mode.";

/**
 * ZooKeeper opens the client and election ports in every state (`QuorumPeer`). Only the leader
 * binds the quorum port, and the learners dial it. Election connections are reopened only for the
 * next election, and they use keepalive only with `zookeeper.tcpKeepAlive` (`QuorumCnxManager`).
 * The leader pings each learner every half tick, and either side disconnects after `syncLimit`
 * silent ticks (`Leader.lead`, `Learner.ping`). This profile assumes a 2000 ms tick and a limit of
 * 5, as in `zoo_sample.cfg` and Bitnami's image. A members file overrides both.
 */
export const zookeeper: Profile = {
  name: 'zookeeper',
  title: 'Apache ZooKeeper',
  ports: [
    definePort('client', [2181, 2281], 'client port', 'wildcard', {
      // Bitnami's image uses port 3181.
      tlsPorts: [2281, 3181],
      clientLimit: { setting: 'maxClientCnxns', default: 60 },
    }),
    definePort('quorum', [2888], 'quorum port', 'pod', {
      listens: 'leader',
      links: { kind: 'hub', perPair: { least: 1, usual: 1 } },
      heartbeat: { from: 'every-peer', everyMs: 1_000, timeoutMs: 10_000 },
    }),
    definePort('election', [3888], 'election port', 'pod', {
      links: { kind: 'pairwise', bothWays: false, perPair: { least: 1, usual: 1 } },
      mayBeIdleCut: true,
    }),
  ],
  quorum: { kind: 'hub', port: 'quorum', election: 'election' },
  dataCheck: 'vote',
  advice: {
    listenEverywhere: 'quorumListenOnAllIPs=true in zoo.cfg',
    memberList: 'the server.N= lines of zoo.cfg',
    keepalive: 'start the servers with -Dzookeeper.tcpKeepAlive=true',
    memberListChanges:
      'use --ask server, or set --members-file to zoo.cfg, if the ensemble uses dynamic reconfiguration',
    resolvesNames: 'it resolves names again when it redials',
    staleAddress:
      "Wait until Java's cache of the old address has expired (networkaddress.cache.ttl, 30 s by default).",
    givesUp: 'after syncLimit ticks',
    discardData: 'move version-2 in its dataDir and dataLogDir to a backup folder, and keep myid',
    readinessCheck:
      'If the check sends ruok, add ruok to 4lw.commands.whitelist, which allows only srvr by default.',
    ambientElections: QUORUM_TLS_REMEDY,
    recoveryGuide: ZOOKEEPER_GUIDES.recovery,
    replacementGuide: ZOOKEEPER_GUIDES.recovery,
    withoutQuorum: 'ZooKeeper serves no clients until a majority is back.',
  },
  status: { protocol: SRVR_PROTOCOL, port: 'client' },
  ready:
    'the member is the leader and is connected to a majority of the voters, or has a working connection to the leader, and its client port is open',
  rolloutCheckedAgainst: '3.9',
  checkedAgainst: "real servers, Debian's 3.8 and 3.9.5 from Maven Central",
};

export const ZOOKEEPER_SIDECAR: System['sidecar'] = {
  profile: zookeeper,
  listening: [['election']],
  // These are the ports of the AdminServer and of PrometheusMetricsProvider.
  extraPorts: [8080, 7000],
  distributions: [
    {
      name: "Bitnami's image with TLS",
      ports: { client: [2181, 3181] },
      detectedBy: [[3181, 3888]],
    },
  ],
  defaultUser: null,
  outageRemedies: {},
  exportedStatusQueries: [],
};
