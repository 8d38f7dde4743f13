import type { Profile } from '../model/profile.ts';
import { type DetectionRules, definePort, HOST_PATTERN } from './system.ts';

/**
 * ZooKeeper: `QuorumPeer` opens the client and election ports in every state, `Leader` alone binds the
 * quorum port, learners dial it, and `QuorumCnxManager` redials election links only for the next election
 * and sets keepalive on them only with `zookeeper.tcpKeepAlive`. The leader pings each learner every half
 * tick and is answered (`Leader.lead`, `Learner.ping`), and either gives the other up after `syncLimit`
 * ticks. A tick of 2000 ms and a limit of 5 are those of `zoo_sample.cfg` and of Bitnami's image; the official image
 * has a limit of 2, which a members file tells.
 */
export const zookeeper: Profile = {
  name: 'zookeeper',
  title: 'Apache ZooKeeper',
  ports: [
    definePort('client', [2181, 2281], 'client port', 'wildcard'),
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
  advice: {
    listenEverywhere: 'quorumListenOnAllIPs=true in zoo.cfg',
    memberList: 'the server.N= lines of zoo.cfg',
    keepalive: 'start the servers with -Dzookeeper.tcpKeepAlive=true',
    memberListChanges: 'let --members-file follow zoo.cfg.dynamic where reconfiguration is in use',
    resolvesNames: 'it resolves names again when it redials',
    staleAddress:
      'Java keeps an address for networkaddress.cache.ttl (30 s unless set) and hands it out until then.',
    givesUp: 'after syncLimit ticks',
    withoutQuorum: 'ZooKeeper serves no clients until a majority is back.',
  },
  ownWord: 'srvr',
  status: { protocol: 'zookeeper', port: 'client' },
  ready:
    'the member leads with a majority of voters linked, or holds a working link to the leader, and its client port is open',
  checkedAgainst: "real servers, Debian's 3.8 and 3.9.5 from Maven Central",
};

export const zookeeperDetectionRules: DetectionRules = {
  listening: [['election']],
  containers: [
    { image: /^(?:(?:kubernetes-|cp-|debian-)?zookeeper|zookeeper-server)$/ },
    { text: /\bzkServer\.sh\b|\bQuorumPeerMain\b|\bzookeeper-server-start(?:\.sh)?\b/ },
    { ports: [2888, 3888] },
  ],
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
    election: { name: /elect/, key: /(?:^|\.)election\.port$/ },
  },
  voters: {
    key: /(?:^|\.)servers$|^server\.\d+$/,
    entry: `${HOST_PATTERN}:(?<quorum>\\d+):(?<election>\\d+)(?::(?:participant|(?<observer>observer))?)?(?:;(?:[\\w.]*:)?(?<client>\\d+)(?![\\w.:]))?`,
  },
  // Pulsar's image, for example, generates the server.N lines from such a list.
  voterHosts: {
    key: /^(?:zookeeper|zoo|zk)\.(?:servers|hosts|ensemble)$/,
    entry: String.raw`(?<=^|[\s,;])(?!\d+$)${HOST_PATTERN}(?::\d+)?(?=$|[\s,;])`,
  },
  count: /^servers$/,
  noVote: [{ key: /^peertype$/, value: /^observer$/i }],
};
