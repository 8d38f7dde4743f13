// Each seed once found a fault of the product, or gives a violation if one safety rule is removed.
// A change of the generators gives it another history.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runRollout } from './drivers/rollout.ts';
import { startSidecar } from './drivers/sidecar.ts';
import { SUBJECTS, simulate } from './simulate.ts';
import { formatExamples } from './summary.ts';

const SEEDS = {
  stops: {
    'a Cassandra node ignores status requests while another rack is down': 488474079,
    'the status of servers with diverged data has only just become readable': 539144908,
    'the diverged one of five members rejects status requests': 2708898278,
    'status requests work again during a resize while the data is diverged': 3307323182,
    'a digest mismatch is seen without reports from the peers': 863719120,
    'the report of a diverged member becomes unreadable': 1822623390,
    'all reports are rejected just before all pods are deleted': 3282837631,
    'a hung voter looks like a candidate': 1944206779,
    'a leader with a silent status port is out for a minute': 1841890333,
    'a Redis replica is partitioned': 1792482499,
    'a Redis node with an unreadable status is the last copy': 2038092705,
    'observers stop too': 1717363043,
    'two new sidecars cannot reach each other': 2409646609,
    'a member returns from a partition during an election': 1873287161,
    'a stray call follows the loss of a pod': 4128480752,
    'a NiFi node hangs and no server is asked': 3586430768,
    'the data is diverged': 3189411974,
    'a server stops answering while the data is diverged': 806809908,
    'a voter that only the peers list keeps rejoining': 3800493371,
    'an observer stops while the data is diverged': 3966743748,
    'the only other Cassandra node has just stopped': 2053525627,
    'an outside etcd voter hangs': 4036988779,
    'a Redis node does not know its shard': 3601291803,
    'the only other Cassandra node has just crashed': 665807627,
    'only the peers list the member with diverged data': 173372004,
    'a Kafka follower without peer reports loses its leader': 1362708603,
    'the last Cassandra node has been alone for a minute': 2704660404,
    'an observer and two voters stop while the data is diverged': 12511395,
    'a Cassandra node has lost a peer': 661276952,
    'a mesh hides the followers of a weighted leader': 3489820565,
    'the other copy of a Redis shard has crashed': 1943594537,
    'several pods of a healthy ensemble are deleted at once': 1782811230,
    'a firewall rejects connections to election ports': 4202011965,
    'most voters seem to stop while the data is diverged': 3129327709,
    'the sidecar of a hung Cassandra node restarts': 1277924440,
    'a new sidecar has scanned a Keeper leader only once': 2472224363,
    'a Redis master returns in the second of a release': 3897027267,
    'a stopping member is replaced behind a network partition': 949297801,
    'only unreadable weights would make a stop safe': 4230691762,
    'one voter returns in the second in which another exits': 956011213,
    'a dry run coincides with a stop while a voter flaps': 3420217685,
    'no Cassandra status is readable and a node of another rack has crashed': 1845693950,
    'a Cassandra status becomes unreadable after a node of another rack has crashed': 2243275066,
    'the data is diverged under constant writes and digests are disabled': 587031345,
    'all Redis masters stop although the StatefulSet remains': 2753460427,
  },
  rollouts: {
    'the digests of diverged data are unreadable under constant writes': 1013445903,
    'the last Redis replica is still syncing': 3086891946,
    'a lost shard makes all Redis nodes refuse clients': 3878054440,
    'a lost pod is recreated before the first eviction of a repair': 3392824172,
    'a hung Cassandra node is behind a mesh': 2610705581,
    'only the last pod can never stop': 1352050235,
    'a single server ignores status requests': 2818427222,
    'a hung member recovers just before an eviction': 2514818988,
    'a crashed member keeps a lost pod from being created': 2242402243,
    'an outside voter is still syncing': 680221203,
    'an outside voter hangs': 3287344834,
    'a partition ends just before a repair': 2599608123,
    'ClickHouse Keeper has a sidecar': 2377615302,
    'a single voter with observers has an undetected client port': 3738397126,
    'a single server has an undetected client port': 1813300221,
    'a standalone server hangs': 4070420731,
    'an outside voter returns just before a repair': 3278211119,
    'all election ports are closed': 987247216,
    'a member runs standalone': 2330561110,
    'a member crashes while the voter lists allow a split brain': 15195796,
    'a replaced Kafka controller is still syncing': 3737110916,
    'an election ends an outage in the middle of a rollout': 3480790823,
    'a mesh hides which follower a weighted leader misses': 3207884419,
    'only the sidecars can see that election ports are blocked': 3773789215,
    'a flapping member has just rejoined': 2380815269,
    'a hang ends in the second of a repair': 218273593,
    'an outside voter reconnects while only the pods are listed': 2240175814,
    'a crashed server starts in the second of its eviction': 91194674,
    'a stopped ensemble has observers and an outside voter': 2874693798,
    'a budget allows no eviction and no pod is outdated': 3648337883,
    'only a setting shows that the leader serves no clients': 1381611968,
    'a working Cassandra node stops answering while another rack is down': 512254556,
    'the sessions of an inspection move the zxid of diverged data': 3467549896,
    'only a sidecar has found that the data is diverged': 1420775819,
    'a reverted Cassandra node has never opened its client port': 601493566,
    'no Cassandra node of a broken revision has opened its client port': 1322279544,
    'all Cassandra nodes send garbage while another rack is down': 2966690926,
    'all etcd members send garbage during the last election': 1279426716,
    'the only server gets a standalone revision': 160772024,
    'only connections show that a repaired Kafka quorum works': 1013041407,
    'etcd has learners and a dead outside voter, and may not be asked': 3110473311,
  },
};

for (const subject of SUBJECTS) {
  for (const [situation, seed] of Object.entries(SEEDS[subject])) {
    test(`${subject} violate no property if ${situation}`, async () => {
      const result = await simulate({ startSidecar, runRollout }, { subject, seed, runs: 1 });
      assert.equal(result.failures.length, 0, formatExamples(result));
    });
  }
}
