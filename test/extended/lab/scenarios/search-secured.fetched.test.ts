import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Profile } from '../../../../src/common/model/profile.ts';
import { elasticsearch } from '../../../../src/systems/elasticsearch/profile.ts';
import { opensearch } from '../../../../src/systems/opensearch/profile.ts';
import { type Credentials, writeCredentials } from '../harness/credentials.ts';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { runInPod, type System } from '../harness/system.ts';
import { sendRequest, USERNAME } from '../systems/elasticsearch/secured/node.ts';
import { fetchSecuredElasticsearch } from '../systems/elasticsearch/secured/secured.ts';
import {
  fetchSecuredOpenSearch,
  writeSecuredConfig,
} from '../systems/opensearch/secured/secured.ts';
import { waitUntilServing } from './shared/server-state.ts';

const skip = await checkRequirements(NEEDS.securedSearch);

/** Starts a cluster, and checks that it needs a login and that every probe reads its status. */
async function startSecuredCluster(
  t: TestContext,
  name: string,
  define: (credentials: Credentials) => Promise<System>,
): Promise<{ ensemble: Ensemble; credentials: Credentials }> {
  const credentials = await writeCredentials(t, name, USERNAME);
  const ensemble = await startEnsemble(await define(credentials), [
    '--ask=server',
    `--server-client-config=${credentials.clientConfig}`,
  ]);
  t.after(() => ensemble.stop());
  await waitUntilServing(ensemble);
  const addresses = ensemble.members.map(({ pod }) => pod.address);
  await ensemble.watch.until(
    'the probes agree on the leader and the cluster ID',
    30_000,
    (states) => {
      const servers = states.map(({ report }) => report?.asked.server);
      return servers.every(
        (server) =>
          addresses.includes(server?.leader ?? '') &&
          typeof server?.clusterId === 'string' &&
          server.leader === servers[0]?.leader &&
          server.clusterId === servers[0]?.clusterId,
      );
    },
  );
  for (const member of ensemble.members) {
    const anonymous = ['curl', '--silent', '--include', '--cacert', credentials.ca];
    const url = 'https://127.0.0.1:9200/_cluster/state/master_node';
    assert.match((await runInPod(member, [...anonymous, url], 10)) ?? '', /^HTTP\S+ 401/);
  }
  return { ensemble, credentials };
}

/** Returns the status requests of a profile. */
function listStatusRequests({ status }: Profile) {
  assert.ok(status?.protocol === 'http');
  return status.requests;
}

test('the probes read the status of Elasticsearch 9 with TLS and a login', { skip }, async (t) => {
  const { ensemble, credentials } = await startSecuredCluster(
    t,
    'elasticsearch',
    fetchSecuredElasticsearch,
  );
  const [member] = ensemble.members;
  assert.ok(member);
  // A path with a replacement must cause the warning that the probe waits for. The path that the
  // probe keeps must cause none.
  for (const { path, replacement } of listStatusRequests(elasticsearch)) {
    if (replacement !== undefined) {
      const original: string = (await sendRequest(member, credentials, path)) ?? '';
      const warning = /^warning: .*/im.exec(original)?.[0];
      assert.ok(warning?.includes(replacement.onWarning), original);
    }
    const replaced = (await sendRequest(member, credentials, replacement?.path ?? path)) ?? '';
    assert.match(replaced, /^HTTP\S+ 200/);
    assert.doesNotMatch(replaced, /^warning:/im);
  }

  // The probes have dropped `local` by now, and must still get a response without a master.
  await Promise.all(ensemble.members.slice(1).map(({ server }) => server.stop('SIGKILL')));
  await ensemble.watch.until(
    'the last node reports that it has no master',
    30_000,
    ([last]) =>
      last?.readyz === 503 &&
      last.report?.asked.server?.reason === 'the node has no elected master',
  );
});

test('the probes read the status of OpenSearch 3 with TLS and a login', { skip }, async (t) => {
  const { ensemble, credentials } = await startSecuredCluster(
    t,
    'opensearch',
    fetchSecuredOpenSearch,
  );
  const { members, watch } = ensemble;
  for (const member of members) {
    for (const { path } of listStatusRequests(opensearch)) {
      assert.match((await sendRequest(member, credentials, path)) ?? '', /^HTTP\S+ 200/);
    }
  }

  await t.test('nodes that never joined a cluster do not count as working', async () => {
    await Promise.all(members.map(({ server }) => server.stop('SIGKILL')));
    for (const member of members) {
      await rm(join(member.directory, 'data'), { recursive: true });
      await writeSecuredConfig(member, []);
      await member.server.start();
    }
    await watch.until('every probe reports that its node has not joined', 90_000, (states) =>
      states.every(
        ({ report }) => report?.asked.server?.reason === 'the node has not joined a cluster',
      ),
    );
    // The nodes connect to each other during discovery, which must not make any of them ready.
    const readyAfterMs = await Promise.all(
      members.map(({ pod }) =>
        watch.when(
          pod.index,
          10_000,
          ({ readyz, report }) => readyz === 200 || report?.verdict === 'healthy',
        ),
      ),
    );
    assert.deepEqual(readyAfterMs, [null, null, null]);
    for (const member of members) {
      const response = await sendRequest(member, credentials, '/_cluster/state/master_node');
      assert.match(response ?? '', /^HTTP\S+ 503.*Cluster manager not present/s);
    }
  });
});
