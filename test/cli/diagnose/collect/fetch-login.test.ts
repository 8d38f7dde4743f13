import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { listens } from '../../../agent/connections/rows.ts';
import { serveRedis } from '../../../agent/evidence/server/fake-servers.ts';
import { fileText } from '../../../agent/sockets/kernel-text.ts';
import { buildCluster, writeProcFolder } from '../../rollout/fake-rollout.ts';
import { createTempFolder, runDiagnose, withObjects } from '../fake-cluster.ts';

const PASSWORD = 'example-only';
const SECRET = { kind: 'Secret', metadata: { name: 'db' }, data: { word: btoa(PASSWORD) } };

function referToKey(key: string): object {
  return { env: [{ name: 'REDIS_PASSWORD', valueFrom: { secretKeyRef: { name: 'db', key } } }] };
}

function buildSpec(fields: object) {
  return { containers: [{ name: 'redis', image: 'redis-cluster:7', ...fields }] };
}

function diagnose(t: TestContext, secrets: readonly object[] | string, ...args: string[]) {
  return diagnoseRevisions(t, [referToKey('word'), referToKey('word')], secrets, args);
}

async function diagnoseRevisions(
  t: TestContext,
  [running, pending]: readonly [object, object],
  secrets: readonly object[] | string,
  args: readonly string[],
) {
  const commands: string[] = [];
  const port = await serveRedis(t, (command) => {
    commands.push(command);
    return command.startsWith('AUTH') ? '-WRONGPASS' : '-NOAUTH';
  });
  const member = {
    address: '10.96.6.10',
    reads: [writeProcFolder(t, [fileText([listens('*:6379'), listens('*:16379')]), fileText([])])],
    spec: buildSpec(running),
    forward: { 6379: { port } },
  };
  const cluster = withObjects(
    buildCluster({
      listMembers: () => [member],
      setSpec: { template: { spec: buildSpec(pending) } },
    }),
    { secrets },
  );
  return { ...(await runDiagnose(cluster, ['sts/zookeeper', ...args])), commands };
}

test('--pod-login sends the password to the server and nowhere else', async (t) => {
  const folder = join(createTempFolder(t), 'saved');
  const { commands, ...result } = await diagnose(t, [SECRET], '--pod-login', `--save=${folder}`);
  assert.equal(commands[0], `AUTH ${PASSWORD}`);
  const saved = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8'));
  for (const secret of [PASSWORD, btoa(PASSWORD), btoa(`default:${PASSWORD}`)])
    assert.ok(!JSON.stringify([result, saved]).includes(secret));
});

test('diagnose reads no Secret without --pod-login', async (t) => {
  assert.doesNotMatch((await diagnose(t, [SECRET])).calls.join('\n'), /secrets/);
});

test('diagnose names a key that it cannot read, and continues without the login', async (t) => {
  for (const [secrets, expected] of [
    ['Error from server (Forbidden): secrets "db" is forbidden', /key word of Secret db.*RBAC/],
    [[{ ...SECRET, data: {} }], /key word of Secret db: the key does not exist/],
  ] as const) {
    const { error, commands } = await diagnose(t, secrets, '--pod-login');
    assert.match(error, expected);
    assert.match(commands[0] ?? '', /^CLUSTER/);
  }
});

test('diagnose names a rejected login and its remedy, and does not advise --pod-login again', async (t) => {
  const result = await diagnose(t, [SECRET], '--pod-login', '--json');
  assert.match(result.error, /--pod-login found the password from key word of Secret db/);
  assert.match(
    JSON.stringify(result),
    /WRONGPASS.*rejected the pods' login.*key word.*ACL SETUSER/,
  );
  assert.doesNotMatch(JSON.stringify(result), /(?:add|set|inject) --pod-login/i);
});

test('diagnose uses the key from --login-key, with and without its final newline', async (t) => {
  const secret = { ...SECRET, data: { other: btoa('pw\n') } };
  const { commands } = await diagnose(t, [secret], '--login-key=password=db/other');
  assert.deepEqual(commands.slice(0, 2), ['AUTH pw', 'AUTH pw\n']);
});

for (const [name, revisions, passwords] of [
  ['that only the template has', [{}, referToKey('next')], ['b']],
  ['of each revision', [referToKey('word'), referToKey('next')], ['a', 'b']],
  ['from envFrom', [{ envFrom: [{ secretRef: { name: 'db' } }] }, {}], ['c']],
] as const) {
  test(`--pod-login tries the password ${name}`, async (t) => {
    const data = { word: btoa('a'), next: btoa('b'), REDIS_PASSWORD: btoa('c') };
    const { commands } = await diagnoseRevisions(
      t,
      revisions,
      [{ ...SECRET, data }],
      ['--pod-login'],
    );
    assert.deepEqual(
      commands.filter((command) => command.startsWith('AUTH')),
      passwords.map((password) => `AUTH ${password}`),
    );
  });
}
