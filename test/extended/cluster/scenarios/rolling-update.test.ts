import assert from 'node:assert/strict';
import { before } from 'node:test';
import { parseAllDocuments, stringify } from 'yaml';
import { runInject } from '../../../cli/inject/fixtures.ts';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import { type Ensemble, getPod, isReady, waitUntilHealthy } from '../harness/ensemble.ts';
import { IMAGES } from '../harness/images.ts';
import { measureImpact, restartStatefulSet } from '../harness/impact.ts';
import { type Api, startApi } from '../harness/kubernetes.ts';
import { dropNamespace, makeNamespace } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';
import { startTimeline, type Timeline } from '../harness/timeline.ts';

const TIMEOUT_MS = 600_000;
const GATED = ['components/observe', 'components/gate'];

interface SetSpec {
  readonly template: {
    readonly spec: {
      readonly containers: readonly {
        readonly name: string;
        env: readonly { name: string; value?: string }[];
      }[];
    };
  };
}

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string };
}

let api: Api;

before(async () => {
  api = await startApi();
});

async function makeEnsemble(
  purpose: string,
  pods: readonly string[],
): Promise<{ ensemble: Ensemble; timeline: Timeline }> {
  const ensemble: Ensemble = { namespace: await makeNamespace(purpose), api, pods };
  return { ensemble, timeline: startTimeline(ensemble) };
}

const podsOf = (set: string, count: number): readonly string[] =>
  Array.from({ length: count }, (_, ordinal) => `${set}-${ordinal}`);

/** The lines of `zoo.cfg` for members beyond the example's three. */
const serverLines = (names: readonly string[]): string =>
  names.map((name, index) => `server.${index + 4}=${name}:2888:3888\n`).join('');

clusterCase(
  'whole',
  'inject --gate on a running StatefulSet replaces one pod at a time',
  async () => {
    const { ensemble, timeline } = await makeEnsemble('ungated', podsOf('zookeeper', 3));
    const { namespace, pods } = ensemble;
    const text = await renderExample({ components: [] });
    await apply(namespace, text);
    await eventually({
      what: 'all pods run',
      withinMs: TIMEOUT_MS,
      check: async () => {
        const all = await Promise.all(pods.map((pod) => getPod(namespace, pod)));
        return all.every(isReady) ? true : null;
      },
    });
    const { gap, away } = await measureImpact(ensemble, timeline, () =>
      apply(namespace, runInject(text, '--gate', `--image=${IMAGES.probe}`).text),
    );
    assert.equal(away, 1, 'only one server may be down at a time');
    await dropNamespace(namespace);
    return `one member down at a time, ${gap}`;
  },
);

clusterCase(
  'whole',
  'five gated members start, and a rollout replaces one pod at a time',
  async () => {
    const { ensemble, timeline } = await makeEnsemble('five', podsOf('zookeeper', 5));
    const { namespace, pods } = ensemble;
    const more = pods.slice(3).map((pod) => `${pod}.zookeeper-headless`);
    const from = timeline.now();
    await apply(
      namespace,
      await renderExample({
        components: GATED,
        statefulSet: [{ op: 'replace', path: '/spec/replicas', value: pods.length }],
        probe: { QUORUM_PROBE_REPLICAS: String(pods.length) },
        zooCfg: (lines) => `${lines}${serverLines(more)}`,
      }),
    );
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    const started = formatSeconds(timeline.now() - from);
    const { gap, away } = await measureImpact(ensemble, timeline, () =>
      restartStatefulSet(namespace, 'zookeeper'),
    );
    assert.equal(away, 1, 'only one server may be down at a time');
    await dropNamespace(namespace);
    return `healthy after ${started}; one member down at a time, ${gap}`;
  },
);

clusterCase(
  'whole',
  'an ensemble of two StatefulSets starts, and each rollout replaces one pod at a time',
  async () => {
    const sets = { zookeeper: podsOf('zookeeper', 3), other: podsOf('other', 2) };
    const { ensemble, timeline } = await makeEnsemble('two-sets', Object.values(sets).flat());
    const { namespace } = ensemble;
    const others = sets.other.map((pod) => `${pod}.other-headless`);
    const members = [...sets.zookeeper.map((pod) => `${pod}.zookeeper-headless`), ...others];
    const text = await renderExample({
      components: GATED,
      zooCfg: (lines) => `${lines}${serverLines(others)}`,
    });
    const objects = parseAllDocuments(text).map((document) => document.toJS());
    for (const { kind, spec } of objects) if (kind === 'StatefulSet') listMembers(spec, members);
    const from = timeline.now();
    const all = [...objects, ...secondSet(objects, sets.other.length)];
    await apply(namespace, all.map((object) => stringify(object)).join('---\n'));
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    const started = formatSeconds(timeline.now() - from);
    const { gap, away } = await measureImpact(ensemble, timeline, async () => {
      for (const set of Object.keys(sets)) await restartStatefulSet(namespace, set);
    });
    assert.equal(away, 1, 'only one server may be down at a time');
    await dropNamespace(namespace);
    return `healthy after ${started}; one member down at a time, ${gap}`;
  },
);

/**
 * Lists the members explicitly, because they cannot be derived from one Service and a replica
 * count.
 */
function listMembers(spec: SetSpec, members: readonly string[]): void {
  const probe = spec.template.spec.containers.find(({ name }) => name === 'quorum-probe');
  assert.ok(probe);
  probe.env = [
    ...probe.env.filter(({ name }) => !/_(SERVICE|REPLICAS)$/.test(name)),
    { name: 'QUORUM_PROBE_MEMBERS', value: members.join() },
  ];
}

/** Copies the StatefulSet and its headless Service as `other`, with server IDs that start at 4. */
function secondSet(objects: readonly Manifest[], replicas: number): Manifest[] {
  return objects
    .filter(({ kind, metadata }) => kind === 'StatefulSet' || /-headless$/.test(metadata.name))
    .map((object) => {
      const renamed = JSON.stringify(object)
        .replaceAll('"app.kubernetes.io/name":"zookeeper"', '"app.kubernetes.io/name":"other"')
        .replaceAll('"zookeeper-headless"', '"other-headless"')
        .replace('##*-} + 1', '##*-} + 4');
      const { kind, metadata, spec, ...rest } = JSON.parse(renamed);
      return kind === 'StatefulSet'
        ? { ...rest, kind, metadata: { ...metadata, name: 'other' }, spec: { ...spec, replicas } }
        : { ...rest, kind, metadata, spec };
    });
}
