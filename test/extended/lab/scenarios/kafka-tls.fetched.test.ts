import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { run } from '../../../support/programs.ts';
import { type Ensemble, startEnsemble, waitUntilHealthy } from '../harness/ensemble.ts';
import { getInterfaceName } from '../harness/fabric.ts';
import { startInFabric } from '../harness/fabric-program.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { createTlsFiles, fetchKafka, type TlsFiles } from '../systems/kafka/kafka.ts';
import { expectToStayReady } from './shared/system-scenarios.ts';

const TIMEOUT_MS = 60_000;
/** A connection attempt from the election times out within this period. */
const STAY_READY_MS = 25_000;
/** The settle time of 5 s, and a few polls. */
const READY_AFTER_REJOIN_MS = 9_000;

const skip = await checkRequirements(NEEDS.jvmTls);

for (const isGated of [true, false]) {
  describe(`three Kafka controllers with TLS, ${isGated ? 'gated' : 'passive'}`, { skip }, () => {
    let ensemble: Ensemble;
    let files: TlsFiles;

    before(async () => {
      files = await createTlsFiles(isGated ? 'kafka-gated' : 'kafka-passive');
      const gate = ['--ask=server,peers', `--server-client-config=${files.clientConfig}`];
      ensemble = await startEnsemble(await fetchKafka('controller', files), isGated ? gate : []);
    });
    after(() => ensemble.stop());

    it('keeps the survivors of a partitioned leader ready, and readmits the leader', () =>
      testPartitionedLeader(ensemble));
    if (isGated) {
      it('keeps a controller unready while it catches up, and holds the stop of another', () =>
        testCatchUp(ensemble, files));
    }
  });
}

async function findRoles(ensemble: Ensemble) {
  const { watch, members } = ensemble;
  await waitUntilHealthy(ensemble);
  await watch.until(
    'exactly one member leads',
    TIMEOUT_MS,
    (states) => states.filter(({ report }) => report?.role === 'leader').length === 1,
  );
  const index = watch.states.findIndex(({ report }) => report?.role === 'leader');
  const leader = getMember(ensemble, index);
  return { leader, followers: members.filter((member) => member !== leader) };
}

async function testPartitionedLeader(ensemble: Ensemble): Promise<void> {
  const { watch, fabric, serverStatus } = ensemble;
  const { leader, followers } = await findRoles(ensemble);
  const { index } = leader.pod;
  const partition = await fabric.isolate(leader.pod);
  try {
    // The servers' own state marks the end of the election, during which no member needs to be ready.
    await serverStatus.until(TIMEOUT_MS, (serving) =>
      serving.every((isServing, at) => isServing === (at !== index)),
    );
    await watch.until('only the survivors are ready, and one leads', TIMEOUT_MS, (states) => {
      const survivors = states.filter((_, at) => at !== index);
      return (
        states[index]?.readyz === 503 &&
        survivors.every(({ readyz }) => readyz === 200) &&
        survivors.some(({ report }) => report?.role === 'leader')
      );
    });
    await expectToStayReady(ensemble, followers, STAY_READY_MS)();
  } finally {
    await partition.heal();
  }
  await serverStatus.until(TIMEOUT_MS, (serving) => serving.every(Boolean));
  await watch.until(
    'the old leader is ready',
    READY_AFTER_REJOIN_MS,
    (states) => states[index]?.readyz === 200,
  );
  await expectToStayReady(ensemble, ensemble.members, STAY_READY_MS)();
}

async function testCatchUp(ensemble: Ensemble, { keyStore }: TlsFiles): Promise<void> {
  const { watch, fabric } = ensemble;
  const { leader, followers } = await findRoles(ensemble);
  const [lagging = assert.fail('no follower'), other = assert.fail('no follower')] = followers;
  const { index } = lagging.pod;
  const changeQueue = (verb: string, ...queue: string[]) =>
    run('ip', [
      ...['netns', 'exec', fabric.namespace, 'tc', 'qdisc', verb],
      ...['dev', getInterfaceName(lagging.pod), 'root', ...queue],
    ]);
  await lagging.server.stop('SIGKILL');
  const writer = 'extended/lab/systems/kafka/write-metadata.ts';
  const written = await readFirstLine(ensemble, writer, [leader.pod.address, keyStore, '15']);
  assert.equal(written, 'done');
  // At this rate, the controller needs a minute to fetch 15 MB.
  await changeQueue('add', 'tbf', 'rate', '2mbit', 'burst', '16kb', 'latency', '100ms');
  try {
    await lagging.server.start();
    await watch.until(
      'the controller reports that it is syncing',
      2 * TIMEOUT_MS,
      (states) => states[index]?.report?.quorum.fault === 'syncing',
    );
    const readyMs = watch.when(index, 10_000, ({ readyz }) => readyz === 200);
    const stop = await readFirstLine(ensemble, 'extended/lab/harness/stop-client.ts', [
      '8s',
      other.pod.address,
    ]);
    assert.equal(stop.split(' ')[1], '503', 'the stop of the other follower is held');
    assert.equal(await readyMs, null, 'the controller stays unready');
  } finally {
    await changeQueue('del');
  }
  await watch.until('every member is ready', TIMEOUT_MS, (states) =>
    states.every(({ readyz }) => readyz === 200),
  );
}

async function readFirstLine(
  { fabric }: Ensemble,
  path: string,
  args: readonly string[],
): Promise<string> {
  let onLine = (_line: string): void => {};
  const firstLine = new Promise<string>((resolve) => {
    onLine = resolve;
  });
  const program = startInFabric(fabric, path, args, onLine);
  return firstLine.finally(() => program.stop());
}
