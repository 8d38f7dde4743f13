import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import { parseStatefulSetManifests } from '../../src/cli/kubectl/objects.ts';
import { parseQuantity } from '../../src/cli/kubectl/quantity.ts';

function readExample(name: string): string {
  return readFileSync(new URL(`../../deploy/examples/zookeeper/${name}`, import.meta.url), 'utf8');
}

test("the ZooKeeper example's heap leaves a quarter of the memory limit to the JVM", () => {
  const [set] = parseStatefulSetManifests([parse(readExample('statefulset.yaml'))]);
  const [server] = set?.spec.template.spec.containers ?? [];
  const heapBytes =
    Number(server?.env?.find(({ name }) => name === 'ZK_SERVER_HEAP')?.value) * 2 ** 20;
  assert.ok(heapBytes <= 0.75 * Number(parseQuantity(String(server?.resources?.limits?.memory))));
});

test('the ZooKeeper example admits many clients from one proxy, and purges old snapshots', () => {
  const config = readExample('zoo.cfg');
  assert.ok(Number(/^maxClientCnxns=(\d+)$/m.exec(config)?.[1]) >= 1_000);
  assert.match(config, /^autopurge\.purgeInterval=[1-9]/m);
});
