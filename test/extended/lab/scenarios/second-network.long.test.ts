import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { eventually } from '../../../support/eventually.ts';
import { run } from '../../../support/programs.ts';
import {
  createEnsemble,
  type Ensemble,
  type EnsembleOptions,
  startTogether,
} from '../harness/ensemble.ts';
import { addSecondNetwork, type Fabric, getSecondAddress, type Pod } from '../harness/fabric.ts';
import { startInFabric } from '../harness/fabric-program.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { writeHosts } from '../harness/resolver.ts';
import type { PodState } from '../harness/watch.ts';
import { defineZooKeeper, PORTS, type ZooKeeperLayout } from '../systems/zookeeper/zookeeper.ts';

const TIMEOUT_MS = 90_000;
/** A missing or unmatched peer is reported after 10 s, so a shorter observation would prove nothing. */
const OBSERVATION_MS = 13_000;

const skip = await checkRequirements(NEEDS.ensemble);

/** As in the manifests, the sidecars are given only the addresses on the first network. */
function listArguments(pod: Pod): string[] {
  return [`--pod-name=${pod.name}`];
}

function listAskingArguments(pod: Pod): string[] {
  return [...listArguments(pod), '--ask=server,peers'];
}

const MULTI_ADDRESS = {
  jvm: [
    '-Dzookeeper.multiAddress.enabled=true',
    '-Dzookeeper.multiAddress.reachabilityCheckEnabled=false',
  ],
  getHost: (pod: Pod) =>
    `${pod.address}:${PORTS.quorum}:${PORTS.election}|${getSecondAddress(pod)}`,
};

/** A follower dials all of the leader's addresses and keeps the fastest, so the first one must refuse. */
async function moveQuorumToSecondNetwork(fabric: Fabric): Promise<void> {
  await addSecondNetwork(fabric);
  for (const { namespace, address } of fabric.pods) {
    await run('ip', [
      ...['netns', 'exec', namespace, 'iptables', '-w', '-A', 'INPUT', '-d', address],
      ...['-p', 'tcp', '--dport', String(PORTS.quorum), '-j', 'REJECT', '--reject-with=tcp-reset'],
    ]);
  }
}

describe('ZooKeeper in pods with a second network', { skip }, () => {
  it('keeps the members ready if the client port is on the second interface', async () => {
    const options = {
      label: 'client',
      prepare: addSecondNetwork,
      serverOfPod: (pod: Pod) => ({
        configuration: [`clientPortAddress=${getSecondAddress(pod)}`],
      }),
      agentArguments: listAskingArguments,
    };
    await withEnsemble(options, async (ensemble) => {
      const { members, watch } = ensemble;
      await assertStaysHealthy(ensemble);
      const [hung, other] = members.filter(
        ({ pod }) => watch.states[pod.index]?.report?.role === 'learner',
      );
      assert.ok(hung !== undefined && other !== undefined);
      hung.server.signal('SIGSTOP');
      await watch.until('only the hung follower is unready', TIMEOUT_MS, (states) =>
        states.every(({ readyz }, index) => readyz === (index === hung.pod.index ? 503 : 200)),
      );
      assert.equal(await requestStop(ensemble, other.pod), 503);
    });
  });

  it('identifies the followers of a multiAddress ensemble and allows a stop', async () => {
    const options = {
      label: 'multi',
      prepare: moveQuorumToSecondNetwork,
      server: MULTI_ADDRESS,
      agentArguments: listAskingArguments,
    };
    await withEnsemble(options, async (ensemble) => {
      await assertStaysHealthy(ensemble);
      const { fabric, watch } = ensemble;
      const follower = fabric.pods.find(({ index }) => watch.states[index]?.mode === 'follower');
      assert.ok(follower !== undefined);
      assert.equal(await requestStop(ensemble, follower), 200);
    });
  });

  it('keeps a multiAddress ensemble ready with passive sidecars', async () => {
    const options = {
      label: 'passive',
      async prepare(fabric: Fabric) {
        await moveQuorumToSecondNetwork(fabric);
        await Promise.all(fabric.pods.map(writeHosts));
      },
      server: MULTI_ADDRESS,
      agentArguments: listArguments,
    };
    await withEnsemble(options, async ({ watch }) => {
      await watch.until('all are ready, and the leader reports its doubt', TIMEOUT_MS, (states) =>
        states.every(
          (state) =>
            state.readyz === 200 &&
            listProblems(state).join() === (state.mode === 'leader' ? 'members-unmatched' : ''),
        ),
      );
    });
  });
});

/** Starts three members, waits until a write through each one's second address commits, and runs `check`. */
async function withEnsemble(
  options: ZooKeeperLayout & EnsembleOptions,
  check: (ensemble: Ensemble) => Promise<void>,
): Promise<void> {
  const ensemble = await createEnsemble(defineZooKeeper(options), options);
  try {
    await startTogether(ensemble);
    for (const pod of ensemble.fabric.pods)
      await readFirstLine(ensemble, 'writer.ts', [String(PORTS.client), getSecondAddress(pod)]);
    await check(ensemble);
  } finally {
    await Promise.all(
      ensemble.members.flatMap(({ server, agent }) => [server.stop('SIGKILL'), agent.stop()]),
    );
    await ensemble.stop();
  }
}

function listProblems({ report }: PodState): string[] {
  return (report?.findings ?? []).flatMap(({ code, severity }) =>
    severity === 'info' ? [] : code,
  );
}

async function assertStaysHealthy({ watch }: Ensemble): Promise<void> {
  await watch.until('all members are healthy and answer the status request', TIMEOUT_MS, (states) =>
    states.every(
      ({ readyz, report }) =>
        readyz === 200 && report?.verdict === 'healthy' && report.asked.server?.state === 'serving',
    ),
  );
  const seen = new Set<string>();
  const startMs = performance.now();
  await watch.until('the observation has ended', TIMEOUT_MS, (states) => {
    for (const state of states) {
      if (state.readyz === 503) seen.add('unready');
      for (const code of listProblems(state)) seen.add(code);
    }
    return performance.now() - startMs > OBSERVATION_MS;
  });
  assert.deepEqual([...seen], []);
}

/** Asks as the preStop hook does, and returns the HTTP status. */
async function requestStop(ensemble: Ensemble, { address }: Pod): Promise<number> {
  const line = await readFirstLine(ensemble, 'stop-client.ts', ['8s', address]);
  return Number(line.split(' ')[1]);
}

async function readFirstLine(
  { fabric }: Ensemble,
  program: string,
  args: readonly string[],
): Promise<string> {
  const lines: string[] = [];
  const running = startInFabric(fabric, `extended/lab/harness/${program}`, args, (line) =>
    lines.push(line),
  );
  try {
    return await eventually({
      what: `${program} ${args.join(' ')} prints a result`,
      withinMs: TIMEOUT_MS,
      check: async () => lines[0] ?? null,
    });
  } finally {
    await running.stop();
  }
}
