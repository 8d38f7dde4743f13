/** Scenarios with unusual networks, and with policies that block the probe's own requests. */
import { AGENT_PORT } from '../../harness/agent.ts';
import { HAPROXY } from '../../harness/mesh.ts';
import {
  addAliasNetwork,
  addIpv6Network,
  filterAllTraffic,
  filterPodTraffic,
  getAliasAddress,
  getIpv6Address,
} from '../../harness/network.ts';
import { PORTS } from '../../systems/zookeeper/zookeeper.ts';
import { NETWORK_CAUSES } from '../causes/grades.ts';
import type { Lab, Scenario } from '../types.ts';
import { startZooKeeper, useConfigFile, type ZooKeeperOptions } from './ensemble.ts';
import { blockPort } from './random.ts';

export const NETWORK_SCENARIOS: Readonly<Record<string, Scenario>> = {
  async ipv6(lab) {
    const { leader } = await startZooKeeper(lab, {
      prepare: addIpv6Network,
      getHosts: (pod) => [`[${getIpv6Address(pod)}]`],
      buildProbeArguments: useConfigFile,
    });
    await filterPodTraffic(leader, '-j DROP');
    await lab.observe({ seconds: 30, victim: leader, causes: NETWORK_CAUSES });
    await lab.recover();
  },
  async 'multi-address'(lab) {
    const { leader } = await startZooKeeper(lab, {
      prepare: addAliasNetwork,
      getHosts: (pod) => [pod.address, getAliasAddress(pod)],
      jvm: ['-Dzookeeper.multiAddress.enabled=true'],
      buildProbeArguments: useConfigFile,
    });
    await lab.observe({ label: 'healthy', seconds: 18 });
    await filterAllTraffic(lab.fabric, '-d 10.96.0.0/16 -j DROP');
    await lab.observe({
      label: 'first network down',
      seconds: 24,
      victim: leader,
      causes: NETWORK_CAUSES,
    });
    await lab.recover({ repair: false });
  },
  'election-port': (lab) => blockElectionPort(lab, {}),
  'election-port-mesh': (lab) => blockElectionPort(lab, { mesh: HAPROXY }),
  'policy-4888': (lab) => applyPolicy(lab, [AGENT_PORT]),
  'policy-4888-2181': (lab) => applyPolicy(lab, [AGENT_PORT, PORTS.client]),
  async 'no-whitelist'(lab) {
    await startZooKeeper(lab, { configuration: ['4lw.commands.whitelist=ruok'] });
    await lab.observe({ seconds: 18 });
  },
};

/** Imitates a NetworkPolicy. Some network plugins also apply a new policy to open connections. */
async function applyPolicy(lab: Lab, ports: readonly number[]): Promise<void> {
  await startZooKeeper(lab);
  for (const [label, match] of Object.entries({
    'new connections': '-p tcp --syn',
    'all connections': '-p tcp',
  })) {
    for (const port of ports)
      await filterAllTraffic(lab.fabric, `${match} --dport ${port} -j DROP`);
    await lab.observe({ label, seconds: 22 });
    await lab.recover({ repair: false });
  }
}

/** Tries to stop the leader while its followers could not hold an election, and again after the repair. */
async function blockElectionPort(lab: Lab, options: ZooKeeperOptions): Promise<void> {
  const { leader, follower } = await startZooKeeper(lab, options);
  await blockPort(follower, PORTS.election);
  for (const label of ['blocked', 'repaired']) {
    await lab.observe({ label, seconds: 18, victim: follower });
    await lab.stopFirstAllowed([leader]);
    await lab.recover();
  }
}
