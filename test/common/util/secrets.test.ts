import assert from 'node:assert/strict';
import { test } from 'node:test';
import { maskSecrets, quoteUntrustedLine } from '../../../src/common/util/secrets.ts';
import { sanitizeLine } from '../../../src/common/util/terminal.ts';

/** Each `%` stands for the secret. */
const WITH_SECRET = [
  'redis://default:%@r-0:6379',
  'Readiness probe failed: + redis-cli -h r-0 -a % ping',
  'Exec lifecycle hook ([redis-cli -a %]) failed',
  '["redis-cli","-a","%","ping"]',
  "valkey-cli --no-auth-warning -a '%' ping",
  'redis-cli AUTH default %',
  'redis-cli --pass % ping',
  'tool --password % --verbose',
  'tool --password=% --verbose',
  'args: ["--requirepass", "%"]',
  'keytool -storepass % -list',
  'mysqladmin -uroot -p% ping',
  'cqlsh -u admin -p % -e x',
  'nodetool -u admin -pw % status',
  'etcdctl --user root:% endpoint health',
  'etcdctl --user=root:% endpoint health',
  'curl -s -u elastic:% http://localhost:9200',
  "curl -u 'elastic:%' http://localhost:9200",
  'requirepass %',
  `>>> 'masterauth "%"'`,
  'sentinel auth-pass main %',
  'user app on >% ~* +@all',
  'rabbitmqctl add_user app %',
  '+ export REDIS_PASSWORD=% PORT=1',
  'REDISCLI_AUTH=% RABBITMQ_DEFAULT_PASS=% AWS_SECRET_ACCESS_KEY=%',
  '-Dzookeeper.ssl.keyStore.password=% -Xmx1g',
  'ssl.key.password = %',
  'required username="a" password="%" user_admin="%";',
  '{"password":"%","user":"a"}',
  '{"apiKey" : "%"}',
  '{"name":"DB_PASSWORD","value":"%"}',
  String.raw`{"msg":"{\"password\":\"%\"} is invalid"}`,
  '  password: %',
  'client_secret: "%"',
  'config {user: a, password: %, port: 1}',
  '> Authorization: Bearer %',
  '"Authorization": "Basic %"',
  'using password %',
  'The generated password is %',
];

test('maskSecrets masks the secret and keeps the rest of the line', () => {
  for (const template of WITH_SECRET) {
    const expected = template.replaceAll('%', '***');
    for (const secret of ['swordfish', 'S3-c,r$t!9']) {
      assert.equal(maskSecrets(template.split('%').join(secret)), expected);
    }
    assert.equal(maskSecrets(expected), expected);
  }
  assert.equal(maskSecrets('password="two words" next'), 'password="***" next');
  assert.equal(maskSecrets('got eyJhbGciOiJSUzI1NiJ9.eyJhIjoxfQ.c2ln back'), 'got *** back');
});

test('maskSecrets keeps messages about secrets readable', () => {
  for (const text of [
    'password authentication failed for user "app"',
    'java.security.UnrecoverableKeyException: Password verification failed',
    'Keystore was tampered with, or password was incorrect',
    "Access denied for user 'root'@'localhost' (using password: YES)",
    'WRONGPASS invalid username-password pair or user is disabled.',
    "Warning: Using a password with '-a' or '-u' option on the command line interface may not be safe.",
    'MountVolume.SetUp failed for volume "zk-secret" : secret "zk-tls-1" not found',
    "couldn't find key password in Secret shop/redis-1",
    'failed to fetch anonymous token: unexpected status: 401 Unauthorized',
    'cannot read password: permission denied',
    'Set ALLOW_EMPTY_PASSWORD=yes or REDIS_PASSWORD_FILE=/run/password',
    'ssl.key.password = null',
    'PASSWORD=""',
    'ls -a /data && mkdir -p /data && run --user 1000:1000',
    'redis-cli -p 6379 ping',
  ]) {
    assert.equal(maskSecrets(text), text);
  }
});

test('maskSecrets takes linear time', () => {
  const units = ['a', ' ', '-', '"', '\\"', 'eyJ', '-eyJaaaaaaaaa', 'password', 'password=,'];
  for (const unit of [...units, 'token:', 'user a ', '-u', 'pwd":[', 'redis-cli -a ', '\n ']) {
    const before = process.cpuUsage();
    maskSecrets(`password: ${unit.repeat(200_000 / unit.length)}`);
    maskSecrets(unit.repeat(200_000 / unit.length));
    assert.ok(process.cpuUsage(before).user < 2_000_000, unit);
  }
});

test('only quoteUntrustedLine masks arguments, and it does so before it truncates', () => {
  assert.equal(quoteUntrustedLine('a\tcurl -u me:swordfish', 16), 'a curl -u me:***');
  assert.equal(sanitizeLine('Pass --password VALUE.'), 'Pass --password VALUE.');
});
