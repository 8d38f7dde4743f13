import assert from 'node:assert/strict';
import { parse, stringify } from 'yaml';
import { listQuorumProbeContainers, parseStatefulSet } from '../../../src/cli/inject/manifest.ts';
import { runInject } from './fixtures.ts';

/** Formats a minimal ZooKeeper StatefulSet with additional fields. */
export function formatSet(server: object = {}, pod: object = {}, metadata: object = {}): string {
  const labels = { app: 'zk' };
  const containers = [{ name: 'server', image: 'zookeeper:3.9', ...server }];
  const template = { metadata: { labels }, spec: { containers, ...pod } };
  const spec = { replicas: 3, serviceName: 'zk', selector: { matchLabels: labels }, template };
  return stringify(
    { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'zk', ...metadata }, spec },
    { aliasDuplicateObjects: false },
  );
}

/** Runs `inject` on one StatefulSet, and returns the sidecar's container with the output. */
export function injectSidecar(input: string, ...args: string[]) {
  const { text, report } = runInject(input, ...args);
  const set = parseStatefulSet(parse(text));
  const sidecar = set && listQuorumProbeContainers(set)[0];
  assert.ok(sidecar);
  const env = Object.fromEntries((sidecar.env ?? []).map(({ name, value }) => [name, value ?? '']));
  return { text, report: report.join('\n'), sidecar, env };
}
