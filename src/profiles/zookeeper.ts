import { OBSERVER_RELAY_PORT_ROLE, type Profile } from '../model/profile.ts';
import { QUORUM_TLS_REMEDY, ZOOKEEPER_LOG_RULES } from './logs/zookeeper.ts';
import { GUIDES } from './recovery-guides.ts';
import { type DetectionRules, definePort, HOST_PATTERN } from './system.ts';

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
      clientLimit: { setting: 'maxClientCnxns', default: 60 },
    }),
    definePort('quorum', [2888], 'quorum port', 'pod', {
      listens: 'leader',
      links: { kind: 'hub', perPair: { least: 1, usual: 1 } },
      heartbeat: { from: 'every-peer', everyMs: 1_000, bearsMs: 10_000 },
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
    recoveryGuide: GUIDES.zookeeperRecovery,
    withoutQuorum: 'ZooKeeper serves no clients until a majority is back.',
  },
  ownWord: 'srvr',
  status: { protocol: 'zookeeper', port: 'client' },
  logs: ZOOKEEPER_LOG_RULES,
  ready:
    'the member is the leader and is connected to a majority of the voters, or has a working connection to the leader, and its client port is open',
  rolloutCheckedAgainst: '3.9',
  checkedAgainst: "real servers, Debian's 3.8 and 3.9.5 from Maven Central",
};

export const zookeeperDetectionRules: DetectionRules = {
  listening: [['election']],
  containers: [
    { image: /^(?:(?:kubernetes-|cp-|debian-)?zookeeper|zookeeper-server)$/ },
    { text: /\bzkServer\.sh\b|\bQuorumPeerMain\b|\bzookeeper-server-start(?:\.sh)?\b/ },
    { ports: [2888, 3888] },
  ],
  // See docker/bin/zookeeperStart.sh in pravega/zookeeper-operator. A mirror may rename the image.
  serviceLookup: { image: /\bpravega[/_-]zookeeper(?:[:@]|$)/, text: /\bzookeeperStart\.sh\b/ },
  distributions: [
    {
      name: "Bitnami's image with TLS",
      ports: { client: [2181, 3181] },
      detectedBy: [[3181, 3888]],
    },
  ],
  ports: {
    client: {
      name: /^(?:(?:zk|zookeeper|tls|secure)-?)?client(?:-(?:port|tls|secure))?$|^(?:zk|zookeeper)$/,
      key: /(?:^|\.)(?:secure\.?)?client\.?port$|^zoo\.(?:tls\.)?port\.number$/,
    },
    quorum: { name: /follower|peer|quorum|^server(?:-port)?$/, key: /^(?:zk\.)?server\.port$/ },
    [OBSERVER_RELAY_PORT_ROLE]: {
      name: /^observer-?master$/,
      key: /(?:^|\.)observer\.?master\.?port$/,
    },
    election: { name: /elect/, key: /(?:^|\.)election\.port$/ },
  },
  voters: {
    key: /(?:^|\.)servers$|^server\.\d+$/,
    // With multiAddress, a line lists several addresses of one server, separated by `|`.
    entry: `(?<continued> ?\\| ?)?${HOST_PATTERN}:(?<quorum>\\d+):(?<election>\\d+)(?::(?:participant|(?<observer>observer))?)?(?:;(?:[\\w.]*:)?(?<client>\\d+)(?![\\w.:]))?`,
  },
  // Some images, such as Pulsar's, take a plain list of host names and generate the server.N lines
  // of zoo.cfg from it.
  voterHosts: {
    key: /^(?:zookeeper|zoo|zk)\.(?:servers|hosts|ensemble)$/,
    entry: String.raw`(?<=^|[\s,;])(?!\d+$)${HOST_PATTERN}(?::\d+)?(?=$|[\s,;])`,
  },
  count: /^servers$/,
  noVote: [{ key: /^peertype$/, value: /^observer$/i }],
  dedicatedLeader: { key: /(?:^|\.)leader\.?serves$/, value: /^no$/ },
  // Bitnami's image derives sslQuorum from ZOO_TLS_QUORUM_ENABLE.
  quorumTls: { key: /(?:^|\.)ssl\.?quorum$|^zoo\.tls\.quorum\.enable$/, value: /^(?:true|yes)\b/i },
  tiebreaker: /(?:^|\.)oracle\.?path$/,
  weights: { id: /^server\.(\d+)$/, group: /^group\.\d+$/, weight: /^weight\.(\d+)$/ },
};
