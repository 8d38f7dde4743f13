import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import {
  buildEnvoyAdminUrlPaths,
  ENVOY_ADMIN_PORT,
} from '../../../../src/agent/evidence/mesh/admin.ts';
import type { Report } from '../../../../src/common/model/report.ts';
import { getField, getList, getString } from '../../../../src/common/util/pure/json-fields.ts';
import { run } from '../../../support/programs.ts';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import type { Pod } from '../harness/fabric.ts';
import { type Delivery, ENVOY, type EnvoyOptions } from '../harness/mesh.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { createEmptyOutcome, record } from '../harness/results.ts';
import { waitUntilSettled } from '../harness/scenario.ts';
import { ISTIO_VERSION } from '../systems/envoy/envoy.ts';
import { defineZooKeeper, PORTS } from '../systems/zookeeper/zookeeper.ts';
import { defineMeshSuite } from './shared/mesh-suite.ts';

const skip = await checkRequirements(NEEDS.envoy);

/** The probe queries the admin API every 30 s. */
const ASKED_WITHIN_MS = 45_000;
/** Envoy drops hosts of an ORIGINAL_DST cluster that were not used for 5 s. */
const FORGOTTEN_WITHIN_MS = 60_000;
const FINDING = 'mesh-loopback-delivery';

defineMeshSuite({ network: 'mesh, Envoy', skip, mesh: ENVOY });

describe('a real Envoy whose admin API is queried', { skip }, () => {
  let ensemble: Ensemble;
  let delivery: Delivery = 'loopback';
  let mtls: EnvoyOptions['mtls'] = 'disable';

  before(async () => {
    const mesh = {
      ...ENVOY,
      get delivery() {
        return delivery;
      },
      get mtls() {
        return mtls;
      },
    };
    ensemble = await createEnsemble(defineZooKeeper({ label: 'admin' }), {
      mesh,
      agentArguments: () => ['--ask=envoy'],
    });
    await startTogether(ensemble);
  });
  after(() => ensemble.stop());

  it('confirms delivery to loopback and names the setting that causes it in this Istio version', async () => {
    const began = Date.now();
    await waitForReports('the finding is confirmed', ({ findings }) =>
      findings.some(({ code, certainty }) => code === FINDING && certainty === 'confirmed'),
    );
    record({
      ...createEmptyOutcome('mesh, Envoy', 'start, old loopback delivery, with --ask envoy'),
      notReady: 0,
      finding: { name: FINDING, seconds: (Date.now() - began) / 1000 },
    });
    for (const { report, readyz } of ensemble.watch.states) {
      const finding = report?.findings.find(({ code }) => code === FINDING);
      assert.match(finding?.cause ?? '', /inboundTrafficPolicy/);
      assert.equal(readyz, 503);
      assert.deepEqual(pickMeshSettings(report), [ISTIO_VERSION, 'loopback', 'disable']);
    }
  });

  it('sees the delivery and the mTLS mode change with the mesh', async () => {
    delivery = 'passthrough';
    mtls = 'strict';
    for (const { proxy, server } of ensemble.members) {
      await Promise.all([proxy?.stop(), server.stop()]);
      await Promise.all([proxy?.start(), server.start()]);
    }
    await waitUntilSettled(ensemble);
    await waitForReports('every probe reports the new mesh settings', (report) => {
      const [version, way, mode] = pickMeshSettings(report);
      return version === ISTIO_VERSION && way === 'original-destination' && mode === 'strict';
    });
    for (const { report } of ensemble.watch.states) assert.equal(report?.verdict, 'healthy');
  });

  it('returns no other services for the filtered queries', async () => {
    const [pod] = ensemble.fabric.pods;
    assert.ok(pod);
    const ports = Object.values(PORTS);
    const paths = buildEnvoyAdminUrlPaths(ports, [PORTS.quorum, PORTS.election], [pod.address]);
    const clusters = listNames(await queryAdmin(pod, paths.clusters)).filter(
      (name) => !name.includes('PassthroughCluster'),
    );
    assert.deepEqual(new Set(clusters), new Set(ports.map((port) => `inbound|${port}||`)));
    assert.deepEqual(listNames(await queryAdmin(pod, paths.listeners)), ['virtualInbound']);
    const all = listNames(await queryAdmin(pod, '/config_dump?resource=dynamic_active_clusters'));
    assert.ok(all.some((name) => name.startsWith('outbound|')));
    const hosts = listNames(await queryAdmin(pod, paths.peers));
    assert.ok(hosts.some((name) => name.startsWith(`outbound|${PORTS.election}|`)));
    for (const name of hosts) {
      assert.match(name, /^(?:outbound\|(?:2888|3888)\||PassthroughCluster$)/);
    }
  });

  it('still reports failed connection attempts after Envoy has removed the hosts', async () => {
    const [survivor, ...others] = ensemble.members;
    assert.ok(survivor);
    // The proxies stop too, so that the survivor's proxy sees refused connections.
    await Promise.all(others.flatMap(({ proxy, server }) => [proxy?.stop(), server.stop()]));
    const failed = (report: Report | null): boolean =>
      others.every(({ pod }) =>
        report?.asked.envoy?.connectFailures.some(
          ({ address, failures }) => address === pod.address && failures > 0,
        ),
      );
    const reportOf = (states: readonly { readonly report: Report | null }[]): Report | null =>
      states[survivor.pod.index]?.report ?? null;
    await ensemble.watch.until('the failed connects are seen', 60_000, (states) =>
      failed(reportOf(states)),
    );
    await survivor.server.stop();
    const url = buildEnvoyAdminUrlPaths([], [PORTS.quorum, PORTS.election], []).peers;
    const untilMs = performance.now() + FORGOTTEN_WITHIN_MS;
    while (/cx_connect_fail/.test(await queryAdmin(survivor.pod, url))) {
      assert.ok(performance.now() < untilMs, 'Envoy did not remove the unused hosts');
      await delay(500);
    }
    assert.ok(failed(reportOf(ensemble.watch.states)));
  });

  function waitForReports(what: string, condition: (report: Report) => boolean): Promise<void> {
    return ensemble.watch.until(what, ASKED_WITHIN_MS, (states) =>
      states.every(({ report }) => report !== null && condition(report)),
    );
  }
});

/** Queries the admin API from inside the pod. */
function queryAdmin(pod: Pod, path: string): Promise<string> {
  const url = `http://127.0.0.1:${ENVOY_ADMIN_PORT}${path}`;
  return run('ip', ['netns', 'exec', pod.namespace, 'curl', '--silent', '--globoff', url]);
}

/** Returns the names of the clusters or listeners in a response. */
function listNames(text: string): string[] {
  const answer: unknown = JSON.parse(text);
  return [...getList(answer, 'configs'), ...getList(answer, 'cluster_statuses')].flatMap(
    (entry) => getString(getField(entry, 'cluster') ?? entry, 'name') ?? [],
  );
}

/** Returns the reported Istio version, and the delivery and mTLS mode of the election port. */
function pickMeshSettings(report: Report | null): (string | null | undefined)[] {
  const envoy = report?.asked.envoy;
  const port = envoy?.ports.find((each) => each.port === 3888);
  return [envoy?.version, port?.delivery, port?.mtls];
}
