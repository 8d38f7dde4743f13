import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { run } from '../../../support/programs.ts';
import { type Ensemble, startEnsemble, waitUntilHealthy } from '../harness/ensemble.ts';
import { collectFindings } from '../harness/measure.ts';
import { getMember } from '../harness/members.ts';
import { UIDS } from '../harness/processes.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { createEmptyOutcome, record } from '../harness/results.ts';
import type { Place, System } from '../harness/system.ts';
import { hasFinding } from '../harness/watch.ts';
import { getWorkspace } from '../harness/workspace.ts';
import { etcd, startEtcd } from '../systems/etcd/etcd.ts';

const skip = await checkRequirements(NEEDS.etcdTls);

const FOUND_MS = 120_000;
const PEER_RESTARTED_MS = 20_000;
const KEY = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
/** The certificates only need to outlast the test. */
const DAYS = ['-days', '2'];

const getAuthorityPath = (name: string): string => join(getWorkspace().directory, `${name}.pem`);

/** Creates a certificate authority, with its key next to its certificate. */
async function makeAuthority(name: string): Promise<void> {
  const file = getAuthorityPath(name);
  await run('openssl', [
    'req',
    '-x509',
    ...KEY,
    ...DAYS,
    '-subj',
    `/CN=${name}`,
    '-keyout',
    `${file}.key`,
    '-out',
    file,
  ]);
}

/**
 * Issues a member's certificate from the given authority. The member still trusts only the lab's
 * authority.
 */
async function certify({ directory, pod }: Place, by: string): Promise<void> {
  const at = (name: string): string => join(directory, 'tls', name);
  await mkdir(join(directory, 'tls'), { recursive: true });
  await run('openssl', [
    'req',
    ...KEY,
    '-new',
    '-subj',
    `/CN=${pod.name}`,
    '-addext',
    `subjectAltName=IP:${pod.address}`,
    '-keyout',
    at('key.pem'),
    '-out',
    at('request.pem'),
  ]);
  await run('openssl', [
    'x509',
    '-req',
    '-in',
    at('request.pem'),
    '-out',
    at('cert.pem'),
    ...DAYS,
    '-CA',
    getAuthorityPath(by),
    '-CAkey',
    `${getAuthorityPath(by)}.key`,
    '-CAcreateserial',
    '-copy_extensions',
    'copy',
  ]);
  await run('cp', [getAuthorityPath('lab'), at('ca.pem')]);
  await run('chown', ['-R', `${UIDS.application}:${UIDS.application}`, join(directory, 'tls')]);
}

const secured: System = {
  ...etcd,
  label: 'etcd-tls',
  prepare: (place) => certify(place, 'lab'),
  start: (place) =>
    startEtcd(place, {
      peerScheme: 'https',
      flags: [
        `--peer-cert-file=${join(place.directory, 'tls', 'cert.pem')}`,
        `--peer-key-file=${join(place.directory, 'tls', 'key.pem')}`,
        `--peer-trusted-ca-file=${join(place.directory, 'tls', 'ca.pem')}`,
        '--peer-client-cert-auth',
      ],
    }),
};

describe('three etcd members with mutual TLS', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    await Promise.all(['lab', 'untrusted'].map(makeAuthority));
    ensemble = await startEnsemble(secured);
  });
  after(() => ensemble.stop());

  it('reports no handshake failure while a member restarts', async () => {
    const { watch, fabric } = ensemble;
    const { server } = getMember(ensemble, 1);
    const raised = collectFindings(watch, fabric);
    const found = fabric.pods.map(({ index }) =>
      watch.when(index, PEER_RESTARTED_MS, (state) => hasFinding(state, ['handshake-fails'])),
    );
    await server.stop('SIGKILL');
    await server.start();
    const times = await Promise.all(found);
    console.log(`a restart: findings ${raised() || 'none'}`);
    assert.deepEqual(times, [null, null, null]);
    await waitUntilHealthy(ensemble);
  });

  it('reports a member with an untrusted certificate until it is replaced', async () => {
    const { watch, fabric } = ensemble;
    const subject = getMember(ensemble, 2);
    const raised = collectFindings(watch, fabric);
    const found = fabric.pods.map(({ index }) =>
      watch.when(index, FOUND_MS, (state) => hasFinding(state, ['handshake-fails'])),
    );
    await certify(subject, 'untrusted');
    await subject.server.stop();
    await subject.server.start();
    const times = await Promise.all(found);
    console.log(`another authority: findings ${raised() || 'none'}`);
    await certify(subject, 'lab');
    await subject.server.stop();
    await subject.server.start();
    await waitUntilHealthy(ensemble);
    const first = times.filter((ms) => ms !== null).sort((a, b) => a - b)[0];
    record({
      ...createEmptyOutcome('etcd, TLS', 'restarted with a certificate of another authority'),
      finding: { name: 'handshake-fails', seconds: first === undefined ? null : first / 1000 },
    });
    assert.ok(
      times.slice(0, 2).some((ms) => ms !== null),
      'neither of the other members reported handshake-fails',
    );
  });
});
