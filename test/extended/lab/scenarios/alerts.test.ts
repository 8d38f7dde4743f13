import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import {
  expandVariables,
  listDashboardQueries,
  ONE_HOUR,
} from '../../../deploy/dashboard-queries.ts';
import type { Prometheus, Series } from '../../../support/prometheus.ts';
import { queryAlerts, runAlertScenario } from '../harness/alerts.ts';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import type { NetworkFault } from '../harness/fabric.ts';
import { type Delivery, HAPROXY } from '../harness/mesh.ts';
import { ENSEMBLE_LABELS, startPrometheus } from '../harness/prometheus.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { groupByRole, waitUntilSettled } from '../harness/scenario.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';

const TIMEOUT_MS = 20_000;
/**
 * Four elections cause eight role changes. The start and the earlier tests may already have caused
 * some.
 */
const MAX_ELECTIONS = 5;

/** The values that Grafana substitutes for its variables. A rate needs four scrapes. */
const VARIABLES = {
  cluster: '',
  ...ENSEMBLE_LABELS,
  __rate_interval: '4s',
  ...ONE_HOUR,
};

/** These sidecars ask no peer, watch no certificate and have no errors, so they may lack these series. */
const UNEXPORTED_METRICS =
  /quorum_probe_(?:peer_probe_up|server_|proxy_answers|commits_stalled|certificate_|scan_errors)/;

const skip = await checkRequirements(NEEDS.prometheus);

describe('the alerts of a Prometheus that scrapes the agents of a meshed ensemble', {
  skip,
}, () => {
  let ensemble: Ensemble;
  let prometheus: Prometheus;
  let delivery: Delivery = 'loopback';

  before(async () => {
    const mesh = {
      ...HAPROXY,
      get delivery() {
        return delivery;
      },
    };
    ensemble = await createEnsemble(defineZooKeeper({ label: 'alerts' }), { mesh });
    await startTogether(ensemble);
    // Prometheus starts last, because a slow start of the probes would fire QuorumProbeDown.
    await ensemble.watch.until('every probe sees its server', 90_000, (states) =>
      states.every(({ report }) => report?.role === 'looking'),
    );
    prometheus = await startPrometheus(ensemble.fabric);
    await prometheus.until('vector(1)', TIMEOUT_MS, (answer) => answer.length === 1);
  });
  after(() => ensemble.stop());

  const failures = (): Promise<readonly Series[]> =>
    prometheus.query('prometheus_rule_evaluation_failures_total > 0');
  const everyPod = (alert: string): string[] =>
    ensemble.members.map(({ pod }) => `${alert} ${pod.name}`);

  it('fire for a mesh that delivers to loopback, until the mesh is upgraded', () =>
    runAlertScenario(ensemble, prometheus, {
      fault: async () => {},
      breaks: ensemble.members,
      fires: ['QuorumLost', ...everyPod('QuorumMeshLoopbackDelivery')],
      mayFire: [
        // This alert needs the number of voters, which a server states only once it has a quorum.
        'QuorumNoLeader',
        // The proxies accept each connection and then close it.
        ...everyPod('QuorumWarningFinding').map((alert) => `${alert} handshake-fails`),
        ...everyPod('QuorumMemberNotReady'),
        ...everyPod('QuorumCriticalFinding'),
        // The repair restarts the members in turn, including the first leader.
        ...everyPod('QuorumMemberOut'),
        'QuorumMembersMissing',
      ],
      repair: async () => {
        delivery = 'passthrough';
        for (const { proxy, server } of ensemble.members) {
          await Promise.all([proxy?.stop(), server.stop()]);
          await Promise.all([proxy?.start(), server.start()]);
        }
      },
    }));

  it('evaluate without errors for a healthy ensemble', async () => {
    await waitUntilSettled(ensemble);
    const isOne = (answer: readonly unknown[]): boolean => answer.length === 1;
    await prometheus.until(
      'sum(up{job="quorum-probe"}) == 3 and sum(quorum_probe_ready) == 3 and sum(quorum_probe_member_role{role="leader"}) == 1',
      TIMEOUT_MS,
      isOne,
    );
    await prometheus.until('sum(prometheus_rule_group_rules) > 0', TIMEOUT_MS, isOne);
    assert.deepEqual(await failures(), []);
  });

  it('fire for a dead follower, and every dashboard panel has data', async () => {
    await waitUntilSettled(ensemble);
    const [follower] = groupByRole(ensemble).followers;
    await runAlertScenario(ensemble, prometheus, {
      fault: () => follower.server.stop('SIGKILL'),
      breaks: [follower],
      fires: [
        'QuorumMarginZero',
        'QuorumMembersMissing',
        `QuorumMemberOut ${follower.pod.name}`,
        `QuorumCriticalFinding ${follower.pod.name}`,
      ],
      mayFire: [`QuorumMemberNotReady ${follower.pod.name}`],
      during: async () => {
        const empty: string[] = [];
        for (const query of listDashboardQueries()) {
          const expression = expandVariables(query, VARIABLES);
          const answer = await prometheus.query(expression);
          // An annotation has data only shortly after a change.
          const mayBeEmpty = query.of === 'annotation' || UNEXPORTED_METRICS.test(expression);
          if (answer.length === 0 && !mayBeEmpty) {
            empty.push(`${query.at}: ${expression}`);
          }
        }
        assert.deepEqual(empty, []);
      },
      repair: () => follower.server.start(),
    });
  });

  it('fire for a lost quorum', async () => {
    await waitUntilSettled(ensemble);
    const { leader, followers } = groupByRole(ensemble);
    const killed = [leader, followers[0]];
    await runAlertScenario(ensemble, prometheus, {
      fault: () => Promise.all(killed.map(({ server }) => server.stop('SIGKILL'))),
      breaks: ensemble.members,
      fires: ['QuorumLost', 'QuorumNoLeader'],
      mayFire: [
        ...everyPod('QuorumMemberNotReady'),
        ...everyPod('QuorumCriticalFinding'),
        // After the repair, two members may form a quorum well before the third joins it.
        ...everyPod('QuorumMemberOut'),
        'QuorumMembersMissing',
      ],
      repair: () => Promise.all(killed.map(({ server }) => server.start())),
    });
  });

  it('fire for the stalled connection to an isolated follower, and then for the lost margin', async () => {
    await waitUntilSettled(ensemble);
    const { leader, followers } = groupByRole(ensemble);
    const [follower] = followers;
    let partition: NetworkFault | undefined;
    await runAlertScenario(ensemble, prometheus, {
      fault: async () => {
        partition = await ensemble.fabric.isolate(follower.pod);
      },
      breaks: [follower],
      fires: [
        `QuorumStalledLink ${leader.pod.name}`,
        'QuorumMarginZero',
        'QuorumMembersMissing',
        `QuorumMemberOut ${follower.pod.name}`,
      ],
      // After its timeout, the follower starts an election that no peer receives.
      mayFire: [
        `QuorumStalledLink ${follower.pod.name}`,
        `QuorumMemberNotReady ${follower.pod.name}`,
      ],
      repair: async () => partition?.heal(),
    });
  });

  it('fire for a hung process', async () => {
    await waitUntilSettled(ensemble);
    const { leader, followers } = groupByRole(ensemble);
    const [follower] = followers;
    await runAlertScenario(ensemble, prometheus, {
      fault: async () => follower.server.signal('SIGSTOP'),
      breaks: [follower],
      fires: [
        `QuorumProcessHung ${follower.pod.name}`,
        'QuorumMarginZero',
        'QuorumMembersMissing',
        `QuorumMemberOut ${follower.pod.name}`,
      ],
      // The leader's probe sees a silent peer. In Alertmanager, QuorumProcessHung inhibits that
      // alert.
      mayFire: [
        `QuorumMemberNotReady ${follower.pod.name}`,
        `QuorumCriticalFinding ${follower.pod.name}`,
        `QuorumStalledLink ${leader.pod.name}`,
      ],
      repair: async () => follower.server.signal('SIGCONT'),
    });
  });

  it('fire for a dead probe, but not for its member', async () => {
    await waitUntilSettled(ensemble);
    const [follower] = groupByRole(ensemble).followers;
    await runAlertScenario(ensemble, prometheus, {
      fault: () => follower.agent.stop('SIGKILL'),
      // A restarted sidecar is unready until it has settled.
      breaks: [follower],
      fires: [`QuorumProbeDown ${follower.pod.name}`],
      repair: () => follower.agent.start(),
    });
  });

  it('fire for a flapping leader', async () => {
    for (let election = 0; election < MAX_ELECTIONS; election++) {
      await waitUntilSettled(ensemble);
      if ((await queryAlerts(prometheus)).includes('QuorumLeaderFlapping')) break;
      const { leader } = groupByRole(ensemble);
      await leader.server.stop('SIGKILL');
      await ensemble.watch.until('another member is the leader', TIMEOUT_MS, (states) =>
        states.some(({ report }, pod) => report?.role === 'leader' && pod !== leader.pod.index),
      );
      await leader.server.start();
    }
    await prometheus.until('ALERTS{alertname="QuorumLeaderFlapping"}', TIMEOUT_MS, (answer) =>
      answer.some(({ labels }) => labels['alertstate'] === 'firing'),
    );
    assert.deepEqual(await failures(), [], 'no rule may fail to evaluate');
  });
});
