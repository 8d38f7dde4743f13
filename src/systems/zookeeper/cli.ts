import { OBSERVER_RELAY_PORT_ROLE } from '../../common/model/profile.ts';
import { HOST_PATTERN } from '../shared/detection.ts';
import { type QuorumCheck, TCP_CHECK } from '../shared/liveness.ts';
import { PORT } from '../shared/logins.ts';
import type { System } from '../shared/system.ts';
import { ZOOKEEPER_NOTES } from './notes.ts';
import { ZOOKEEPER_OPERATORS } from './operators.ts';
import { createVoterRemoval } from './voters.ts';

/** Without a quorum, these commands answer only that the server "is not currently serving requests". */
export const FOUR_LETTER_CHECKS: readonly QuorumCheck[] = [
  {
    title: 'the answer to srvr, stat or mntr',
    request: /\b(?:echo|printf)\s[^|;&]*\b(?:srvr|stat|mntr)\b|<<<\s*["']?(?:srvr|stat|mntr)\b/,
    test: /Mode|leader|follower|zk_\w|Zxid|Node count|(?:keeper|Keeper) version|not currently serving/,
    // A pattern with both answers accepts a server without a quorum.
    unless: /\w\\?\|[\w ]*not currently serving|not currently serving[\w ]*\\?\|\w/,
  },
  { title: 'the answer to isro', request: /\bisro\b/, test: /\brw\b/ },
];

export const ZOOKEEPER_CLI: System['cli'] = {
  detection: {
    containers: [
      { image: /^(?:(?:kubernetes-|cp-|debian-)?zookeeper|zookeeper-server)$/ },
      { text: /\bzkServer\.sh\b|\bQuorumPeerMain\b|\bzookeeper-server-start(?:\.sh)?\b/ },
      { ports: [2888, 3888] },
    ],
    // See docker/bin/zookeeperStart.sh in pravega/zookeeper-operator. A mirror may rename the image.
    serviceLookup: { image: /\bpravega[/_-]zookeeper(?:[:@]|$)/, text: /\bzookeeperStart\.sh\b/ },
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
    quorumTls: {
      key: /(?:^|\.)ssl\.?quorum$|^zoo\.tls\.quorum\.enable$/,
      value: /^(?:true|yes)\b/i,
    },
    tiebreaker: /(?:^|\.)oracle\.?path$/,
    servesWithoutMajority: {
      setting: /(?:^|\.)read\.?only\.?mode\.enabled$/,
      reason: 'readonlymode.enabled lets a server without a quorum keep serving reads',
    },
    weights: { id: /^server\.(\d+)$/, group: /^group\.\d+$/, weight: /^weight\.(\d+)$/ },
  },
  logDetection: {
    pattern:
      /\[myid[:=]\d*\]|\b(?:zookeeper\.server|o\.a\.z\.s)\.|\b(?:QuorumPeer|QuorumCnxManager|FastLeaderElection|ZooKeeperServer|NIOServerCnxn|LearnerHandler|FileTxnSnapLog)|ZooKeeper JMX|\bzoo\.cfg|^zookeeper \d\d:\d\d|Peer state changed: |Cannot open channel to \d/,
    levelSetting:
      'ZOO_LOG_LEVEL=INFO in the Bitnami image, logLevel in its chart, or the root level in logback.xml',
  },
  liveness: {
    checks: [
      { title: 'zkServer.sh status', request: /\bzkServer(?:\.sh)?["']?\s[^|;&]*\bstatus\b/ },
      { title: 'a client session', request: /\b(?:zkCli|zookeeper-shell)(?:\.sh)?["']?\s/ },
      ...FOUR_LETTER_CHECKS,
      {
        // The AdminServer reports the missing quorum in the body of a successful response.
        title: "the AdminServer's status",
        request: /\/commands\/(?:srvr|server_stats|stats?|mntr|monitor|leader|lead)\b/,
        test: /server_state|leader|follower|"error|not currently serving/,
      },
    ],
    alternatives: [TCP_CHECK],
  },
  login: null,
  access: [
    {
      needs: 'TLS settings',
      key: /(?:^|\.)secure\.?client\.?port$/,
      value: PORT,
      unlessPort: 2181,
      unless: { key: /^(?:zookeeper\.|zoo\.cfg\.)?client\.?port$/, value: PORT },
    },
  ],
  membersShareLogin: false,
  operators: ZOOKEEPER_OPERATORS,
  unsupportedKinds: ['Zookeeper', 'ZookeeperCluster', 'PulsarCluster'],
  notes: ZOOKEEPER_NOTES,
  createVoterRemoval,
};
