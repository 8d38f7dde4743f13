import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import { queryProbe, waitForReports, waitUntilHealthy } from '../harness/ensemble.ts';
import { IMAGES } from '../harness/images.ts';
import { startApi } from '../harness/kubernetes.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { renderExample } from '../harness/overlay.ts';
import { openShell } from '../harness/shell.ts';

const TIMEOUT_MS = 300_000;
const SURVIVOR = 'zookeeper-0';
/** The option of the manual's section "Moving to OrderedReady". */
const PREPARE_MOVE = '--set pod-management-policy=OrderedReady';

clusterCase(
  'whole',
  'the survivor of a Parallel set leaves its Service, and the set recovers before and after a move to OrderedReady',
  async () => {
    const namespace = await makeNamespace('pod-management');
    const shell = await openShell(namespace);
    const ensemble = {
      namespace,
      api: await startApi(),
      pods: [SURVIVOR, 'zookeeper-1', 'zookeeper-2'],
    };
    const survivor = { ...ensemble, pods: [SURVIVOR] };
    const install = async (policy: string, option = '') => {
      const statefulSet = [
        { op: 'add', path: '/spec/podManagementPolicy', value: policy },
      ] as const;
      writeFileSync(
        join(shell.folder, 'set.yaml'),
        await renderExample({ components: [], statefulSet }),
      );
      await shell.run(
        `quorum-probe inject set.yaml --gate --rolling-update --image ${IMAGES.probe} ${option} | kubectl apply -f -`,
      );
    };
    const scale = (replicas: number) =>
      shell.run(`kubectl scale statefulset zookeeper --replicas=${replicas}`);
    const recover = async () => {
      const startMs = Date.now();
      await scale(3);
      await waitUntilHealthy(ensemble, TIMEOUT_MS);
      return formatSeconds((Date.now() - startMs) / 1000);
    };

    await install('Parallel');
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    await scale(1);
    // The outage is reported after a minute, by which time DNS has shown that the other pods are gone.
    await eventually({
      what: 'the survivor reports the outage',
      withinMs: TIMEOUT_MS,
      check: async () =>
        /^quorum_probe_quorum_lost 1/m.exec(
          (await queryProbe(ensemble, SURVIVOR, '/metrics')).body,
        ),
    });
    for (const path of ['/readyz', '/healthz'])
      assert.equal((await queryProbe(ensemble, SURVIVOR, path)).status, 503, path);
    assert.equal(
      await shell.run(
        "kubectl get endpointslices -l kubernetes.io/service-name=zookeeper -o 'jsonpath={..conditions.ready}'",
      ),
      'false',
    );
    const parallel = await recover();

    await install('Parallel', PREPARE_MOVE);
    await shell.run('quorum-probe rollout statefulset/zookeeper --yes');
    const listPodUids = () => shell.run("kubectl get pods -o 'jsonpath={.items[*].metadata.uid}'");
    const uids = await listPodUids();
    await shell.run('kubectl delete statefulset zookeeper --cascade=orphan');
    await install('OrderedReady', PREPARE_MOVE);
    await shell.run('kubectl rollout status statefulset/zookeeper --timeout=120s');
    assert.equal(await listPodUids(), uids, 'the move replaces no pod');

    await scale(1);
    await waitForReports(
      survivor,
      'the survivor lets Kubernetes create the other pods',
      TIMEOUT_MS,
      ({ readiness }) => assert.equal(readiness.by, 'missing-pod'),
    );
    return `healthy again after ${parallel} with Parallel, and after ${await recover()} with OrderedReady`;
  },
);
