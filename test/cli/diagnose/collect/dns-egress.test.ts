import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NETWORK_POLICY_RESOURCE } from '../../../../src/cli/kubectl/network-policies.ts';
import { buildCluster, type RolloutScenario, runRollout } from '../../rollout/fake-rollout.ts';
import { ADDRESSES } from '../../scan/captures.ts';
import { diagnoseAsJson, loadCapturedCluster } from '../fake-cluster.ts';

const HEALTHY = loadCapturedCluster('none-basic', 'healthy', 'healthy');
const NAMES = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const [RESOLVED, UNRESOLVED, NO_GETENT] = [0, 2, 127];

interface Setup {
  /** What follows a pod's name in the member list. */
  readonly suffix?: string;
  readonly ndots?: number;
  readonly dnsPort?: number;
  readonly getent: (name: string) => number;
}

/** Unlike glibc, musl applies no search domain to a name that has at least `ndots` dots. */
function emulateMusl(ndots: number, domain: string, hasMemberRecords = true): Setup['getent'] {
  const members = ['', ...NAMES.map((name) => `${name}.`)].map(
    (pod) => `${pod}zookeeper-headless.zk`,
  );
  const records = ['kubernetes.default', ...(hasMemberRecords ? members : [])].map(
    (name) => `${name}.svc.${domain}`,
  );
  return (name) => {
    const isSearched = !name.endsWith('.') && name.split('.').length - 1 < ndots;
    const searched = isSearched ? ['.zk.svc.', '.svc.', '.'].map((at) => name + at + domain) : [];
    const isFound = [...searched, name.replace(/\.$/, '')].some((one) => records.includes(one));
    return isFound ? RESOLVED : UNRESOLVED;
  };
}

function createScenario({
  suffix = '.zookeeper-headless',
  ndots,
  dnsPort = 53,
  getent,
}: Setup): RolloutScenario {
  const servers = NAMES.map((name, at) => `server.${at}=${name}${suffix}:2888:3888`).join(' ');
  const spec = {
    containers: [
      { name: 'zookeeper', image: 'zookeeper:3.9', env: [{ name: 'ZOO_SERVERS', value: servers }] },
    ],
    dnsConfig: ndots === undefined ? {} : { options: [{ name: 'ndots', value: String(ndots) }] },
  };
  const egress = [
    { to: [{ podSelector: {} }] },
    { to: [{ namespaceSelector: {} }], ports: [{ port: dnsPort, protocol: 'UDP' }] },
  ];
  const policy = {
    kind: 'NetworkPolicy',
    metadata: { name: 'egress', namespace: 'zk' },
    spec: { podSelector: {}, policyTypes: ['Egress'], egress },
  };
  return {
    objects: { [NETWORK_POLICY_RESOURCE]: [policy] },
    listMembers: () =>
      NAMES.map((name, at) => ({
        reads: [],
        ...HEALTHY.pods[name],
        address: ADDRESSES[at] ?? '',
        spec,
        getentExitCode: getent,
      })),
  };
}

const FULL_NAME = '.zookeeper-headless.zk.svc.example.org';

const WORKING: Readonly<Record<string, Setup>> = {
  'musl with ndots:2': { ndots: 2, getent: emulateMusl(2, 'cluster.local') },
  'musl with ndots:1 and another cluster domain': {
    ndots: 1,
    suffix: FULL_NAME,
    getent: emulateMusl(1, 'example.org'),
  },
  'a peer without a record': { ndots: 2, getent: emulateMusl(2, 'example.org', false) },
  'a peer without a record, and ndots:1': {
    ndots: 1,
    suffix: FULL_NAME,
    getent: emulateMusl(1, 'example.org', false),
  },
  "OpenShift's port": { dnsPort: 5353, getent: () => RESOLVED },
  "OpenShift's port, and no getent": { dnsPort: 5353, getent: () => NO_GETENT },
};

for (const [title, setup] of Object.entries(WORKING)) {
  test(`working DNS is not blamed on a policy: ${title}`, async () => {
    const scenario = createScenario(setup);
    const { codes } = await diagnoseAsJson(buildCluster(scenario));
    assert.deepEqual(codes, []);
    assert.equal((await runRollout(scenario)).outcome, 'complete');
  });
}

test("the lookup uses a peer's name as the member list has it", async () => {
  const { calls } = await diagnoseAsJson(buildCluster(createScenario({ getent: () => RESOLVED })));
  const lookups = calls.filter((call) => call.includes('getent'));
  assert.equal(lookups.length, 1);
  assert.match(lookups[0] ?? '', /^exec .*zookeeper-0 .* zookeeper-1\.zookeeper-headless$/);
});

test("failed lookups refuse although OpenShift's port is allowed, and the remedy names both ports", async () => {
  const scenario = createScenario({ dnsPort: 5353, getent: () => UNRESOLVED });
  const { causes } = await diagnoseAsJson(buildCluster(scenario));
  assert.match(causes[0]?.remedy ?? '', /\b53\b.*\b5353\b/);
  assert.deepEqual(await runRollout(scenario), { outcome: 'policy-blocks-peers', evicted: [] });
});
