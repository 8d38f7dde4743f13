// Runs the built program on incidents that 0.11.0 saved on a real node, and on a kubectl executable.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { diagnosisSchema } from '../../../src/cli/diagnose/analyze/schema.ts';
import type { SavedEnsembleData } from '../../../src/cli/diagnose/collect/collection.ts';
import {
  anyFolderSchema,
  upgradeFolder,
} from '../../../src/cli/diagnose/collect/upgrade-folder.ts';
import { buildProgram } from '../../support/built-program.ts';
import { ADDRESSES } from '../scan/captures.ts';
import { createService, createTempFolder, LOG_FIXTURES, pod } from './fake-cluster.ts';
import { SERVER, writeKubectl } from './kubectl-executable.ts';

const program = buildProgram();

type SavedPod = SavedEnsembleData['pods'][number];
type Edit = (pod: SavedPod, all: readonly SavedPod[]) => SavedPod;

function unpack(t: TestContext, name: string): string {
  const folder = createTempFolder(t);
  execFileSync('tar', [
    '-xzf',
    join(import.meta.dirname, `../../fixtures/saved/${name}.tar.gz`),
    '-C',
    folder,
  ]);
  return folder;
}

function diagnose(t: TestContext, name: string, edit?: Edit) {
  const folder = unpack(t, name);
  if (edit !== undefined) {
    const path = join(folder, 'collection.json');
    const saved = upgradeFolder(
      anyFolderSchema.parse(JSON.parse(readFileSync(path, 'utf8'))),
      null,
    );
    writeFileSync(
      path,
      JSON.stringify({ ...saved, pods: saved.pods.map((one) => edit(one, saved.pods)) }),
    );
  }
  const { stdout, stderr, status } = program.run(['diagnose', '--from', folder]);
  assert.equal(status, 1, stderr);
  const [verdict = '', cause = ''] = stdout.split('\n\n');
  return { stdout, verdict, cause: cause.replace(/\s+/g, ' ') };
}

/** Each incident has what the first 14 lines or the first cause must say, and what those lines must not say. */
for (const [name, required, forbidden] of [
  [
    'sentinel-corrupt-master',
    /REPLICAOF|SENTINEL (REMOVE|MONITOR)|cannot fail over|no failover (can|will)/,
    /^HEALTHY/m,
  ],
  ['rotated-secret-first-pod', /password|WRONGPASS/, /^HEALTHY|rollout undo|db-2 and db-2/m],
  [
    'big-transaction',
    /OnDelete|kubectl (set env|patch|delete pod)|quorum-probe rollout/,
    /^HEALTHY|rollout undo|No member has intact data/m,
  ],
  ['dns-down', /DNS has no ready pod|CoreDNS/, /^HEALTHY|rollout undo/m],
  ['sidecars-out-of-memory', /OOMKilled/, /^HEALTHY|No quorum/m],
] as const) {
  test(`the first screen of ${name} has a way out`, (t) => {
    const { stdout, cause } = diagnose(t, name);
    const screen = stdout.split('\n').slice(0, 14).join('\n');
    assert.match(`${screen}\n${cause}`, required);
    assert.doesNotMatch(screen, forbidden);
  });
}

test('a data server that runs is not said to have stopped', (t) => {
  const line = /replication-broken: .*?(?= Also seen)/.exec(
    diagnose(t, 'sentinel-corrupt-master').stdout.replace(/\s+/g, ' '),
  )?.[0];
  assert.match(
    line ?? '',
    /db-0: [^.]*has stopped[^.]*\. db-1: [^.]*has not synced[^.]*\. The same applies to db-2\./,
  );
});

test('a larger jute.maxbuffer follows from the logged length, and no running member is restarted for it', (t) => {
  const { cause } = diagnose(t, 'big-transaction', (one) =>
    one.facts.name === 'zk-0' ? { ...one, log: null } : one,
  );
  assert.match(
    cause,
    /OnDelete.*maxbuffer=\$\(\(2 \* 2446938\)\).*delete pod zk-1.*delete pod zk-2.*quorum-probe rollout/,
  );
  assert.doesNotMatch(cause, /delete pod zk-0|version-2/);
});

const ROTATED = 'rotated-secret-first-pod';

function editContainers(
  one: SavedPod,
  fields: Partial<SavedPod['details']['containers'][number]>,
): SavedPod {
  const containers = one.details.containers.map((each) =>
    each.name === 'quorum-probe' ? each : { ...each, ...fields },
  );
  return { ...one, details: { ...one.details, containers } };
}

function withoutRejection({ rejectedSecret: _, statusGap: __, ...one }: SavedPod): SavedPod {
  return one;
}

test('a Secret that the running servers reject outranks the revision, which gets no rollback', (t) => {
  const { stdout, cause } = diagnose(t, ROTATED);
  assert.match(
    cause,
    /^secret-rejected \(critical\) .*Secret db.*NOAUTH.*ACL SETUSER.*delete pod db-2/,
  );
  assert.doesNotMatch(stdout, /rollout undo/);
});

test('an accepted Secret is no cause, so the directive, the Secret and the rollback are shown', (t) => {
  const { verdict, cause, stdout } = diagnose(t, ROTATED, (one) =>
    editContainers(withoutRejection(one), { secrets: ['db'] }),
  );
  assert.match(verdict, /; db-2: the configuration is invalid/);
  assert.match(cause, />>> 'sentinel monitor mymaster NOAUTH/);
  assert.match(cause, /reads Secret db\..*rollout undo/);
  assert.doesNotMatch(stdout, /secret-rejected/);
});

test('a missing permission is no rejected password', (t) => {
  const { stdout } = diagnose(t, ROTATED, (one) => ({
    ...withoutRejection(one),
    ...(one.statusGap && {
      statusGap: { ...one.statusGap, reason: one.statusGap.reason.replace('WRONGPASS', 'NOPERM') },
    }),
  }));
  assert.doesNotMatch(stdout, /secret-rejected/);
});

test('a rejected Secret does not explain a container that runs out of memory', (t) => {
  const { stdout, cause } = diagnose(t, ROTATED, (one) =>
    one.facts.name === 'db-2'
      ? editContainers(one, { lastExit: { reason: 'OOMKilled', code: 137 }, secrets: ['db'] })
      : one,
  );
  assert.match(cause, /^oom-killed/);
  assert.doesNotMatch(stdout, /secret-rejected|reads Secret/);
});

test('without a login, the first step tries the Secret on the running servers, and the rollback remains', (t) => {
  const { cause } = diagnose(t, ROTATED, (one) => ({
    ...editContainers(withoutRejection(one), { secrets: ['db'] }),
    statusGap: {
      kind: 'wants-credentials',
      reason: 'the server rejected SENTINEL MASTERS with NOAUTH',
    },
  }));
  assert.match(
    cause,
    /1\. Run diagnose with the pods' login.*--pod-login.*reads Secret db.*rollout undo/,
  );
});

test('a password that only the servers have changed does not explain a wrong setting of another system', (t) => {
  const name = 'edited-secret-unused-variable';
  const reject: Edit = (one) =>
    one.facts.name === 'zk-2' ? one : { ...one, rejectedSecret: 'zk' };
  assert.match(diagnose(t, name, reject).cause, /^invalid-configuration/);
  const { cause } = diagnose(t, name, (one, all) =>
    one.log === null
      ? reject(one, all)
      : { ...one, log: { ...one.log, tail: ['login: authentication failed'] } },
  );
  assert.match(
    cause,
    /^secret-rejected.*Restore the previous password in the Secret zk.*delete pod zk-2/,
  );
});

const UNKNOWN_ERROR = {
  state: 'out',
  match: null,
  unrecognized: ['ERROR java.lang.IllegalStateException: the moon is full'],
} as const;

test('an unrecognized error of the first pod does not displace the remedy for a later pod', (t) => {
  const { cause } = diagnose(t, 'two-corrupt-logs', (one, all) => {
    const [zero = assert.fail()] = all;
    if (one.facts.name === 'zk-0') return { ...one, log: UNKNOWN_ERROR };
    const log = zero.log?.match && {
      ...zero.log,
      match: {
        lines: ['No space left on device'],
        signature: {
          code: 'disk-full',
          pattern: 'x',
          title: 'a volume is full',
          cause: 'x',
          remedy: 'x',
        },
      },
    };
    return one.facts.name === 'zk-1' && log ? { ...one, log } : one;
  });
  assert.match(cause, /^disk-full.*expand the PersistentVolumeClaim.*delete pod zk-1/);
});

for (const failing of ['zk-0', 'zk-1']) {
  test(`a repair that waits for ${failing}, which fails with an unrecognized error, keeps its steps and shows that error`, (t) => {
    const { cause } = diagnose(t, 'two-corrupt-logs', (one) =>
      one.facts.name === failing ? { ...one, log: UNKNOWN_ERROR } : one,
    );
    assert.match(cause, /^corrupt-transaction-log .*Back up the data of zk-2/);
    assert.match(
      cause,
      new RegExp(`kubectl logs ${failing} .*the moon is full.*explain corrupt-transaction-log`),
    );
  });
}

/** Returns a cluster in which zookeeper-2 keeps crashing. */
function writeCrashingCluster(t: TestContext, cases: string) {
  const server = { ...SERVER, envFrom: [{ secretRef: { name: 'settings' } }] };
  const crashed = {
    name: SERVER.name,
    restartCount: 4,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { reason: 'Error', exitCode: 2 } },
  };
  const pods = ADDRESSES.slice(0, 3).map((address, at) =>
    pod(`zookeeper-${at}`, address, {
      spec: { nodeName: 'node-a', containers: [server] },
      ...(at === 2 && {
        status: {
          phase: 'Running',
          podIP: address,
          conditions: [{ type: 'Ready', status: 'False' }],
          containerStatuses: [crashed],
        },
      }),
    }),
  );
  const noContainer = `'exec zookeeper-2'*) echo 'error: container not found' >&2; exit 1 ;;`;
  return writeKubectl(t, {
    cases: `${cases} ${noContainer}`,
    objects: { pods, services: [createService()] },
  });
}

function diagnoseLive(environment: Record<string, string>, ...args: string[]) {
  const { stdout, stderr } = program.run(
    ['diagnose', 'statefulset/zookeeper', '--json', ...args],
    environment,
  );
  return diagnosisSchema.parse(JSON.parse(stdout || assert.fail(stderr)));
}

const PRINT_LOG = `cat '${join(LOG_FIXTURES, 'zookeeper/invalid-configuration.txt')}'`;

test('a log that times out is read again with fewer lines, and the Secrets of its container are named', (t) => {
  const { environment } = writeCrashingCluster(
    t,
    `'logs zookeeper-2'*--tail=5000*) exec sleep 600 ;; 'logs zookeeper-2'*) ${PRINT_LOG} ;;`,
  );
  const { summary, causes, gaps } = diagnoseLive(environment);
  assert.equal(causes[0]?.code, 'invalid-configuration');
  assert.match(causes[0].remedy, /^The failing container reads Secret settings\./);
  assert.doesNotMatch([summary, ...gaps].join('\n'), /unread|log cannot be read/);
});

test('the verdict says that logs are unread, and not that an empty log is', (t) => {
  const failing = writeCrashingCluster(
    t,
    `logs*) echo 'error: net/http: TLS handshake timeout' >&2; exit 1 ;;`,
  );
  assert.match(diagnoseLive(failing.environment).summary, /; the logs of zookeeper-2 are unread/);
  assert.doesNotMatch(diagnoseLive(writeCrashingCluster(t, '').environment).summary, /unread/);
});

for (const situation of ['new', 'existing']) {
  test(`only the owner can read what --save writes into a folder that is ${situation}`, (t) => {
    const parent = createTempFolder(t);
    const folder = join(parent, 'incident');
    chmodSync(parent, 0o755);
    if (situation === 'existing') mkdirSync(folder, { mode: 0o755 });
    diagnoseLive(writeKubectl(t, {}).environment, '--save', folder);
    const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
    assert.ok(names.includes('collection.json') && names.length > 10);
    assert.deepEqual(
      ['', ...names].filter((name) => (statSync(join(folder, name)).mode & 0o077) !== 0),
      [],
    );
    assert.equal(statSync(parent).mode & 0o777, 0o755);
  });
}

test('--save does not change the mode of a folder that it refuses', (t) => {
  const { folder, environment } = writeKubectl(t, {});
  chmodSync(folder, 0o755);
  const { status, stderr } = program.run(
    ['diagnose', 'statefulset/zookeeper', '--save', folder],
    environment,
  );
  assert.deepEqual([status, statSync(folder).mode & 0o777], [2, 0o755], stderr);
});
