import { HAPROXY } from '../../harness/mesh.ts';
import { NEEDS } from '../../harness/requirements.ts';
import { fetchNewestRelease } from '../../systems/zookeeper/releases.ts';
import type { AccuracySystem } from '../types.ts';
import { MEMBERSHIP_SCENARIOS } from './membership.ts';
import { NETWORK_SCENARIOS } from './network.ts';
import { PROCESS_SCENARIOS } from './process.ts';
import { injectRandomFaults } from './random.ts';
import { STORAGE_SCENARIOS } from './storage.ts';

/** Some scenarios also need gcc (`fsync-*`), a JDK (`commit-hang`) or Maven (`random-3.9*`). */
export const ZOOKEEPER: AccuracySystem = {
  name: 'zookeeper',
  requirements: [...new Set([...NEEDS.mesh, ...NEEDS.ensemble])],
  async download(scenarios) {
    if (scenarios.some((name) => name.startsWith('random-3.9'))) await fetchNewestRelease();
  },
  scenarios: {
    random: (lab) => injectRandomFaults(lab, 0, {}),
    'random-mesh': (lab) => injectRandomFaults(lab, 1, { mesh: HAPROXY }),
    'random-3.9': async (lab) =>
      injectRandomFaults(lab, 2, { release: await fetchNewestRelease() }),
    'random-3.9-mesh': async (lab) =>
      injectRandomFaults(lab, 3, { release: await fetchNewestRelease(), mesh: HAPROXY }),
    ...STORAGE_SCENARIOS,
    ...PROCESS_SCENARIOS,
    ...MEMBERSHIP_SCENARIOS,
    ...NETWORK_SCENARIOS,
  },
};
