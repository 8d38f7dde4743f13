import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../../../support/programs.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { getPodDnsName } from '../harness/resolver.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';
import {
  readEndpoint,
  startNamedPods,
  waitForResponse,
  waitUntilReady,
} from './shared/named-pods.ts';

const skip = await checkRequirements(NEEDS.ensemble);
const STOP = '/stop-allowed?format=json';

test('an outage of DNS holds every stop and is named, but lost queries hold nothing', {
  skip,
}, async (t) => {
  const system = defineZooKeeper({ label: 'dns-outage', server: { getHost: getPodDnsName } });
  const ensemble = await startNamedPods(t, system);
  const member = getMember(ensemble, 0);
  const dropQueries = (verb: '-I' | '-D', ...match: string[]) =>
    run('ip', [
      ...['netns', 'exec', ensemble.fabric.namespace, 'iptables', '-w', verb, 'INPUT'],
      ...['-p', 'udp', '--dport', '53', ...match, '-j', 'DROP'],
    ]);
  await waitForResponse(member, STOP, /"safe":true/);

  const oneInTen = [
    '-s',
    member.pod.address,
    '-m',
    'statistic',
    '--mode',
    'nth',
    '--every',
    '10',
    '--packet',
    '0',
  ];
  await dropQueries('-I', ...oneInTen);
  for (const untilMs = Date.now() + 30_000; Date.now() < untilMs;)
    assert.match(await readEndpoint(member, STOP), /"safe":true/);
  await dropQueries('-D', ...oneInTen);

  await dropQueries('-I');
  const startMs = Date.now();
  await waitForResponse(member, STOP, /^(?=.*"result":"held")(?=.*"reason":"[^"]*DNS)/);
  t.diagnostic(`the first stop was held after ${(Date.now() - startMs) / 1_000} s`);
  await waitForResponse(
    member,
    '/healthz?format=json',
    /"reason":"quorum-at-risk: The DNS lookups/,
  );
  t.diagnostic(`the finding appeared after ${(Date.now() - startMs) / 1_000} s`);
  for (const one of ensemble.members) {
    assert.equal(await readEndpoint(one, '/readyz'), 'ok');
    assert.match(await readEndpoint(one, STOP), /"safe":false/);
  }

  await member.server.stop();
  await member.server.start();
  await waitForResponse(
    member,
    '/readyz',
    /^members-unresolved: The DNS lookups.*Remedy: Check the cluster's DNS/,
  );

  await dropQueries('-D');
  await waitUntilReady(ensemble.members);
  await waitForResponse(member, STOP, /"safe":true/);
});
