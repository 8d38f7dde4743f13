// The outage with which the project began, from the README's install to the guide's uninstall, under a ledger of writes.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { diagnosisSchema } from '../../../../src/cli/diagnose/analyze/schema.ts';
import type { Report } from '../../../../src/common/model/report.ts';
import { deployFolder } from '../../../deploy/render.ts';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import {
  type Ensemble,
  fetchReport,
  getPod,
  listContainerStatuses,
  listFindingCodes,
  queryProbe,
  waitForReports,
} from '../harness/ensemble.ts';
import { listEvictedPods } from '../harness/evictions.ts';
import { startFaultInjector } from '../harness/fault-injector.ts';
import { IMAGES } from '../harness/images.ts';
import { startApi } from '../harness/kubernetes.ts';
import { type Ledger, startLedger } from '../harness/ledger.ts';
import { readCommandBlocks, readInstallCommands, readRemovalCommands } from '../harness/manual.ts';
import { MESH } from '../harness/mesh.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';
import { listPodNames } from '../harness/rollout-fixture.ts';
import { openShell, type Shell } from '../harness/shell.ts';

const PODS = listPodNames(3);
const DIAGNOSE = 'quorum-probe diagnose statefulset/zookeeper';
const CAUSE = 'mesh-loopback-delivery';
/** A sidecar reads its proxy's configuration every few seconds. */
const WARNING_TIMEOUT_MS = 40_000;
/** The proxies close old connections after 45 s, and an election without the EnvoyFilter can take a minute. */
const TIMEOUT_MS = 180_000;

interface Story extends Ensemble {
  readonly shell: Shell;
  readonly ledger: Ledger;
}

clusterCase(
  'quick',
  `the loopback outage, from install to uninstall, behind ${MESH.name}`,
  async () => {
    const story = await startEnsemble();
    const steps = [
      expectHealthy,
      shortenElections,
      install,
      freezeFollower,
      deliverToLoopback,
      uninstall,
    ];
    for (const step of steps) {
      const startMs = performance.now();
      await step(story);
      console.log(`${formatSeconds((performance.now() - startMs) / 1000)}: ${step.name}`);
    }
    return (await story.ledger.verify(PODS.length)).summary;
  },
);

/** Starts ZooKeeper without a sidecar. The ledger is in the same namespace, so Istio puts it into the mesh too. */
async function startEnsemble(): Promise<Story> {
  const api = await startApi();
  // The mesh's init container redirects the pod's connections, which `restricted` does not allow.
  const namespace = await makeNamespace('story', 'privileged');
  await MESH.enable(namespace);
  const shell = await openShell(namespace);
  // Few users start the names of their ports with `tcp-`. Without that prefix, Istio adds a filter chain for HTTP.
  const headless = ['server', 'election'].map((value, index) => ({
    op: 'replace',
    path: `/spec/ports/${index + 1}/name`,
    value,
  }));
  const manifest = await renderExample({ components: [], statefulSet: MESH.statefulSet, headless });
  writeFileSync(join(shell.folder, 'statefulset.yaml'), manifest);
  await apply(namespace, manifest);
  const ledger = await startLedger(api, namespace, PODS);
  await ledger.waitForMembers(PODS.length);
  await ledger.reset();
  return { api, namespace, pods: PODS, shell, ledger };
}

/** Runs `diagnose`. A crash fails the test at once, because it prints no JSON. */
async function diagnose({ shell }: Story) {
  const { code, output } = await shell.attempt(`${DIAGNOSE} --json`);
  assert.match(output, /^\{/, output);
  const diagnosis = diagnosisSchema.parse(JSON.parse(output));
  console.log(`  diagnose: ${[diagnosis.summary, ...diagnosis.gaps].join('\n    ')}`);
  return { ...diagnosis, code };
}

async function expectHealthy(story: Story): Promise<void> {
  await diagnose(story);
  await eventually({
    what: 'diagnose reads every source and finds the ensemble healthy',
    withinMs: TIMEOUT_MS,
    async check() {
      const { code, health, gaps } = await diagnose(story);
      assert.deepEqual({ code, health, gaps }, { code: 0, health: 'healthy', gaps: [] });
      return true;
    },
  });
}

/** Runs commands from the manual, confirms the plan of `rollout`, and checks that it replaced every pod. */
async function runPrintedCommands({ shell }: Story, lines: readonly string[]): Promise<void> {
  let printed = '';
  for (const line of lines) {
    // The README tells the reader to use their own image.
    const command = line.replace(/--image \S+/, `--image ${IMAGES.probe}`).replace(/ &&$/, '');
    const { code, output } = await shell.attempt(command, 'y\n');
    console.log(`  $ ${command}\n${output.replace(/^/gm, '    ')}`);
    assert.equal(code, 0, output);
    printed += output;
  }
  const evicted: string[] = listEvictedPods(printed);
  assert.deepEqual(
    evicted.sort((one, other) => one.localeCompare(other)),
    PODS,
  );
  assert.doesNotMatch(printed, /complete.*broken/);
}

/** Applies the EnvoyFilter with the guide's command, while the pods have no sidecar yet. */
async function shortenElections({ shell }: Story): Promise<void> {
  if (MESH.name !== 'Istio') return;
  const [command = ''] = readCommandBlocks('In an Istio mesh').flat();
  assert.match(await shell.run(command.replace('quorum-probe/deploy', deployFolder)), /created/);
}

async function install(story: Story): Promise<void> {
  await runPrintedCommands(story, readInstallCommands());
  await waitForReports(
    story,
    'every sidecar is ready and reaches its peers',
    TIMEOUT_MS,
    (report) => {
      assert.equal(report.ready, true);
      assert.deepEqual(
        report.asked.peers?.map(({ state }) => state),
        ['answered', 'answered'],
      );
      if (MESH.name === 'Istio') assert.equal(report.asked.envoy?.state, 'answered');
      assert.ok(!listFindingCodes(report).includes('slow-elections'));
    },
  );
  const { longestGapMs } = await story.ledger.readProgress();
  console.log(`  longest write gap of the installation: ${formatSeconds(longestGapMs / 1000)}`);
}

/** A follower has no connection to the other follower, so only the peers' sidecars can tell it about this fault. */
async function freezeFollower(story: Story): Promise<void> {
  const { followers } = await story.ledger.waitForMembers(PODS.length);
  const [frozen = '', other = ''] = followers;
  const faults = await startFaultInjector();
  const waitForAnswer = (status: number, reason: RegExp) =>
    eventually({
      what: `/stop-allowed of ${other} answers ${status}`,
      withinMs: TIMEOUT_MS,
      async check() {
        const response = await queryProbe(story, other, '/stop-allowed');
        assert.equal(response.status, status, response.body);
        assert.match(response.body, reason);
        return true;
      },
    });
  await waitForAnswer(200, /^allowed: 2 working voters remain/);
  await faults.signal(story.namespace, frozen, 'zookeeper', 'STOP');
  await waitForAnswer(503, new RegExp(`^held: .*${frozen}`));
  await faults.signal(story.namespace, frozen, 'zookeeper', 'CONT');
  await waitForAnswer(200, /^allowed: 2 working voters remain/);
}

async function deliverToLoopback(story: Story): Promise<void> {
  const { namespace, ledger } = story;
  const { make, remedy, follow } = MESH.loopbackDelivery;
  const { leader } = await ledger.waitForMembers(PODS.length);
  const expectCause = ({ findings }: Report, codes: readonly string[]): void => {
    const finding = findings.find(({ code }) => codes.includes(code));
    assert.match(finding?.remedy ?? findings.map(({ code }) => code).join(), remedy);
  };
  await make(namespace);
  // The quorum can also end by itself, when the proxies close the old connections.
  const warnings = ['quorum-at-risk', CAUSE];
  await waitForReports(story, 'every sidecar warns', WARNING_TIMEOUT_MS, (report) =>
    expectCause(report, warnings),
  );

  await (await startFaultInjector()).kill(namespace, leader, 'zookeeper');
  await ledger.waitForOutage();
  // The killed server has no listener until it has restarted, so its sidecar cannot name the cause before that.
  await eventually({
    what: `the server of ${leader} has restarted`,
    withinMs: TIMEOUT_MS,
    async check() {
      const statuses = listContainerStatuses(await getPod(namespace, leader));
      const server = statuses.find(({ name }) => name === 'zookeeper');
      return server?.restartCount === 1 && server.state.running !== undefined ? true : null;
    },
  });
  await waitForReports(story, `every sidecar names ${CAUSE}`, WARNING_TIMEOUT_MS, (report) =>
    expectCause(report, [CAUSE]),
  );
  // From here on, nothing is retried: the cause must stay named for as long as the outage lasts.
  const { code, causes } = await diagnose(story);
  assert.deepEqual([code, causes[0]?.code], [1, CAUSE]);
  assert.match(causes[0]?.remedy ?? '', remedy);
  for (const pod of PODS) {
    expectCause(await fetchReport(story, pod), [CAUSE]);
    const { body } = await queryProbe(story, pod, '/metrics');
    assert.match(body, new RegExp(`^quorum_probe_finding\\{.*code="${CAUSE}".*\\} 1$`, 'm'));
  }

  await follow(namespace);
  await ledger.waitForMembers(PODS.length);
  await ledger.waitForWrites();
  await waitForReports(story, 'every sidecar is ready again', TIMEOUT_MS, (report) => {
    assert.equal(report.ready, true);
    assert.deepEqual(
      listFindingCodes(report).filter((one) => warnings.includes(one)),
      [],
    );
  });
  await expectHealthy(story);
}

async function uninstall(story: Story): Promise<void> {
  await runPrintedCommands(story, readRemovalCommands());
  for (const name of PODS) {
    const containers = listContainerStatuses(await getPod(story.namespace, name));
    assert.deepEqual(containers.map((one) => one.name).sort(), [
      'istio-init',
      'istio-proxy',
      'zookeeper',
    ]);
  }
}
