/** Runs the liveness probes that `inject` advises against real servers without a quorum. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { describeProbe, listAdvisedProbes } from '../../../../../src/cli/inject/liveness-probes.ts';
import type { AdvisedProbe } from '../../../../../src/systems/shared/liveness.ts';
import { createFabric } from '../../harness/fabric.ts';
import { createMembers, getMember, type Member } from '../../harness/members.ts';
import { runInPod, type System, waitUntil } from '../../harness/system.ts';
import { etcd, startEtcd } from '../../systems/etcd/etcd.ts';

/** What a user fills in from the pod's manifest. */
export interface ProbeTarget {
  /** The number of each port, by the name that the advice gives it. */
  readonly ports?: Readonly<Record<string, number>>;
  readonly httpPort?: number;
  /** The default is the pod's address. */
  readonly host?: string;
  /** Selects the probes whose condition holds for this server. The default is all probes. */
  readonly applies?: (probe: AdvisedProbe) => boolean;
}

const PROBE_TIMEOUT_SECONDS = 10;

/** Creates the pods of a system without sidecars. No server runs yet. */
export async function createPods(t: TestContext, system: System): Promise<{ members: Member[] }> {
  const fabric = await createFabric(`${system.label}-alone`, system.size);
  const members = await createMembers(system, fabric, {
    mesh: undefined,
    startSidecar: () => assert.fail('a liveness probe needs no sidecar'),
  });
  t.after(async () => {
    await Promise.all(members.map(({ server }) => server.stop('SIGKILL')));
    fabric.remove();
  });
  return { members };
}

export async function startAlone(t: TestContext, system: System): Promise<Member> {
  const member = getMember(await createPods(t, system), 0);
  await member.server.start();
  return member;
}

function buildCommand(probe: AdvisedProbe, address: string, target: ProbeTarget): string[] {
  const port = probe.kind === 'httpGet' ? target.httpPort : target.ports?.[probe.port];
  assert.ok(port !== undefined, `the test has no port for ${describeProbe(probe)}`);
  return probe.kind === 'httpGet'
    ? ['curl', '--silent', '--fail', '--max-time', '5', `http://${address}:${port}${probe.path}`]
    : ['bash', '-c', `exec 3<>/dev/tcp/${address}/${port}`];
}

export interface Probes {
  /** Waits for the server's start, as a startup probe does. */
  waitUntilPassing(): Promise<void>;
  assertPassing(state: string): Promise<void>;
  /** Stops the server, which shows that the probes do not pass whatever happens. */
  assertFailingAfterStop(): Promise<void>;
}

export function prepareProbes(member: Member, profile: string, target: ProbeTarget): Probes {
  const probes = listAdvisedProbes(profile).filter(target.applies ?? (() => true));
  const commands = probes.map((probe) =>
    buildCommand(probe, target.host ?? member.pod.address, target),
  );
  assert.ok(probes.length > 0, `no probe applies to ${profile}`);
  async function listFailing(): Promise<string[]> {
    const outputs = await Promise.all(
      commands.map((command) => runInPod(member, command, PROBE_TIMEOUT_SECONDS)),
    );
    return probes.filter((_, index) => outputs[index] === null).map(describeProbe);
  }
  return {
    waitUntilPassing: () =>
      waitUntil('the probes pass', async () => (await listFailing()).length === 0),
    assertPassing: async (state) => assert.deepEqual(await listFailing(), [], state),
    async assertFailingAfterStop() {
      await member.server.stop('SIGKILL');
      assert.deepEqual(await listFailing(), probes.map(describeProbe));
    },
  };
}

/** Checks that the probes pass on a server that has started without a quorum. */
export async function testStartWithoutQuorum(
  t: TestContext,
  system: System,
  target: ProbeTarget,
): Promise<void> {
  const member = await startAlone(t, system);
  const probes = prepareProbes(member, system.profile, target);
  await probes.waitUntilPassing();
  assert.equal(await system.isServing(member), false);
  await probes.assertPassing('without a quorum');
  await probes.assertFailingAfterStop();
}

const ETCD_METRICS_PORT = 2381;

/** Takes one etcd server through a full database, the loss of its quorum, and a restart in that state. */
export async function testEtcdStates(
  t: TestContext,
  program: string,
  target: Pick<ProbeTarget, 'applies'> = {},
): Promise<void> {
  const flags = [
    '--quota-backend-bytes=1000',
    `--listen-metrics-urls=http://0.0.0.0:${ETCD_METRICS_PORT}`,
  ];
  const member = await startAlone(t, {
    ...etcd,
    start: (place) => startEtcd(place, { program, flags, initialCluster: [place.pod] }),
  });
  const runEtcdctl = (...args: string[]) => runInPod(member, ['etcdctl', ...args], 10);
  const probes = prepareProbes(member, 'etcd', {
    ...target,
    ports: { 'the peer port': 2380 },
    httpPort: ETCD_METRICS_PORT,
  });
  await waitUntil('the database is full', async () => {
    await runEtcdctl('put', 'key', 'value');
    return (await runEtcdctl('alarm', 'list'))?.includes('NOSPACE') ?? false;
  });
  await probes.assertPassing('with a full database');
  const health = `http://127.0.0.1:${ETCD_METRICS_PORT}/health`;
  const readHealth = (query: string) => runInPod(member, ['curl', '-sf', health + query], 10);
  assert.equal(await readHealth('?serializable=true'), null, 'the probe that inject warns about');
  assert.notEqual(await readHealth('?exclude=NOSPACE'), null);

  const peerUrl = `http://${member.fabric.pods[1]?.address}:2380`;
  await runEtcdctl('member', 'add', 'absent', `--peer-urls=${peerUrl}`);
  await waitUntil('the leader steps down', async () =>
    /^etcd_server_has_leader 0$/m.test(
      (await runInPod(member, ['curl', '-s', `http://127.0.0.1:${ETCD_METRICS_PORT}/metrics`])) ??
        '',
    ),
  );
  await probes.assertPassing('without a quorum');
  await probes.assertFailingAfterStop();
  await member.server.start();
  await probes.waitUntilPassing();
}
