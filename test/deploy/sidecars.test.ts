import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { parse } from 'yaml';
import * as z from 'zod';
import { generateSidecarFiles } from '../../deploy/generate/sidecars.ts';
import {
  buildReadinessProbe,
  buildSidecarContainer,
  SIDECAR_HTTP_PORT,
  SIDECAR_USER_ID,
} from '../../src/cli/inject/sidecar.ts';
import { readPackageVersion } from '../../src/common/util/version.ts';
import { deployFolder } from './render.ts';

for (const [path, text] of generateSidecarFiles()) {
  test(`${path} is up to date (run "npm run manifests")`, () => {
    assert.equal(readFileSync(join(deployFolder, path), 'utf8'), text);
  });
}

test("the ZooKeeper example's server has the gate's readinessProbe", () => {
  const text = readFileSync(join(deployFolder, 'examples/zookeeper/server-readiness.yaml'), 'utf8');
  const { spec } = patched.parse(parse(text));
  const [server] = spec.template.spec.containers;
  assert.deepEqual(server?.readinessProbe, buildReadinessProbe(SIDECAR_HTTP_PORT));
});

const patched = z.looseObject({
  spec: z.looseObject({
    template: z.looseObject({
      spec: z.looseObject({
        containers: z.array(z.looseObject({ readinessProbe: z.unknown() })),
      }),
    }),
  }),
});

const patches = z.array(z.looseObject({ value: z.unknown() }));

/** The fields that differ between two probes in one pod. */
const OWN = ['name', 'ports', 'env', 'startupProbe', 'livenessProbe', 'volumeMounts'];

const SECOND = ['nifi-embedded-zookeeper/zookeeper-probe', 'redis-with-sentinel/redis-probe'];

function readSecondProbe(path: string): object {
  const text = readFileSync(join(deployFolder, 'examples', `${path}.yaml`), 'utf8');
  return z.looseObject({}).parse(patches.parse(parse(text))[0]?.value);
}

for (const path of SECOND) {
  test(`the second probe of ${path} differs only in name, port and profile`, () => {
    const second = readSecondProbe(path);
    const first = buildSidecarContainer({
      image: `quorum-probe:${readPackageVersion()}`,
      profile: 'zookeeper',
      service: 'service',
      replicas: 1,
      firstOrdinal: 0,
      overrides: {},
      ask: [],
      usesDefaultSources: false,
      gate: false,
      hold: false,
      placement: 'container',
      healthPort: null,
      webConfigSecret: null,
      serverClientSecret: null,
      uid: SIDECAR_USER_ID,
    });
    const common = (container: object) =>
      Object.entries(container).filter(([key]) => !OWN.includes(key));
    assert.deepEqual(common(second), common(first));
    assert.deepEqual(Object.keys(second), Object.keys(first));
  });
}

test('the PodMonitor scrapes the second probe of a pod too, by the name of its port', () => {
  const monitor = z.looseObject({
    spec: z.looseObject({ podMetricsEndpoints: z.array(z.looseObject({ port: z.string() })) }),
  });
  const named = z.looseObject({ ports: z.array(z.looseObject({ name: z.string() })) });
  const ports = SECOND.flatMap((path) =>
    named.parse(readSecondProbe(path)).ports.map(({ name }) => name),
  );
  const text = readFileSync(join(deployFolder, 'prometheus/podmonitor.yaml'), 'utf8');
  const scraped = monitor.parse(parse(text)).spec.podMetricsEndpoints.map(({ port }) => port);
  assert.deepEqual(scraped, ['quorum-probe', ...ports]);
});
