/** Tests Cassandra's status request with a login and TLS. `nodetool status` gives the truth. */
import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { writeCredentials } from '../harness/credentials.ts';
import { startEnsemble, waitUntilHealthy } from '../harness/ensemble.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { waitUntil } from '../harness/system.ts';
import { hasFinding } from '../harness/watch.ts';
import { fetchCassandra, writeConfig } from '../systems/cassandra/cassandra.ts';
import { readStopDecision, waitForStopDecision } from './shared/stop-decisions.ts';

const skip = await checkRequirements(NEEDS.jvmTls);

test('a node that the ring regards as down holds the other stops', { skip }, async (t) => {
  const { cert, key, clientConfig } = await writeCredentials(t, 'cassandra', 'cassandra');
  const directory = dirname(clientConfig);
  await writeFile(join(directory, 'password'), 'cassandra');
  const keystore = join(directory, 'keystore.pem');
  await writeFile(keystore, `${await readFile(key, 'utf8')}\n${await readFile(cert, 'utf8')}`);
  const config = [
    'authenticator: PasswordAuthenticator',
    'client_encryption_options:',
    '  enabled: true',
    // The lab's own check of the node sends plaintext.
    '  optional: true',
    '  ssl_context_factory: { class_name: org.apache.cassandra.security.PEMBasedSslContextFactory }',
    `  keystore: ${keystore}`,
  ];
  const cassandra = await fetchCassandra(config);
  const options = ['--ask=server,peers', `--server-client-config=${clientConfig}`];
  const ensemble = await startEnsemble(cassandra, options);
  t.after(() => ensemble.stop());
  const { watch } = ensemble;
  const [healthy, faulty] = [getMember(ensemble, 0), getMember(ensemble, 2)];
  await watch.until('all servers answer', 60_000, (states) =>
    states.every(({ report }) => report?.quorum.evidence === 'server'),
  );
  await waitForStopDecision(healthy, /^allowed/);

  await cassandra.runNodetool(faulty, 'disablegossip');
  await waitUntil('the ring regards the node as down', async () =>
    (await cassandra.runNodetool(healthy, 'status')).includes(`DN  ${faulty.pod.address}`),
  );
  assert.match(await readStopDecision(healthy), /^held/);
  assert.ok(watch.states.some((state) => hasFinding(state, ['marked-down'])));
  await cassandra.runNodetool(faulty, 'enablegossip');
  await waitUntilHealthy(ensemble);
  await waitForStopDecision(healthy, /^allowed/);

  await faulty.server.stop('SIGKILL');
  await rm(join(faulty.directory, 'data'), { recursive: true });
  await writeConfig(faulty, 'other', config);
  await faulty.server.start();
  await watch.until('the node with another cluster name is reported', 180_000, ([, , state]) =>
    Boolean(state?.report?.findings.some(({ cause }) => cause.includes('cluster name'))),
  );
  assert.equal(await watch.when(2, 10_000, ({ readyz }) => readyz === 200), null);
  assert.match(await readStopDecision(healthy), /^held/);
});
