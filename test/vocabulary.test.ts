import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { PROFILES } from '../src/systems/index.ts';

const SOURCES = join(import.meta.dirname, '../src');

/** Names of systems and terms that only one of them has. */
const TERMS =
  /zookeeper|zoo\.cfg|\bznode|syncLimit|tickTime|\bserver\.N\b|leaderServes|redis|\bcluster-node-timeout|kafka|kraft|\betcd|cassandra|elasticsearch|rabbitmq|\bconsul\b|galera|\bwsrep|\bnats\b|opensearch|\bvault\b|\bepmd|erlang|net_ticktime|\bnifi\b|hazelcast|clickhouse|\bsrvr\b/gi;

/** A file that may hold some of them, and why. */
interface Allowed {
  readonly terms: RegExp;
  readonly because: string;
}

const CONTRACT: Allowed = {
  terms: /^(?:srvr|leaderserves|zoo\.cfg|server\.n)$/,
  because: 'names an option, a value of --ask, a field of the report, or a file that users give',
};
const ASKED: Allowed = {
  terms: /^(?:srvr|leaderserves)$/,
  because: 'handles the answer to srvr under its name, or a setting by the name of its option',
};
const POSTED: Allowed = {
  terms: /^(?:zookeeper|etcd|epmd|redis|kafka)$/,
  because: 'reads what other programs print: names of services, and headings of pastes',
};

const PROTOCOLS: Allowed = {
  terms: /^(?:zookeeper|clickhouse|redis|elasticsearch|kafka|cassandra|srvr)$/,
  because: 'lists or implements the status protocols',
};

const MESH: Allowed = {
  terms: /^consul$/,
  because: 'names a service mesh, which has the name of a system',
};

/** Files and folders (with a `/` at the end) below `src`, besides `systems/`. */
const ALLOWED = new Map<string, Allowed>([
  ['common/model/status-query-schema.ts', PROTOCOLS],
  ['agent/evidence/server/', PROTOCOLS],
  ['cli/rollout/handover/find-procedure.ts', PROTOCOLS],
  ['agent/connections/mesh.ts', MESH],
  ['common/model/link.ts', MESH],
  ['cli/shared/containers.ts', MESH],
  ['common/input/', CONTRACT],
  ['agent/config/', CONTRACT],
  ['common/model/', CONTRACT],
  ['common/problems/', CONTRACT],
  ['agent/loop/', ASKED],
  ['agent/http/metrics/collectors.ts', ASKED],
  ['page/sections/quorum.ts', ASKED],
  ['agent/quorum/', ASKED],
  ['agent/report/', ASKED],
  ['serve/', ASKED],
  ['cli/', ASKED],
  ['cli/scan/listings/endpoint.ts', POSTED],
  ['cli/scan/listings/host-names.ts', POSTED],
]);

function allowedIn(path: string, term: string): boolean {
  return [...ALLOWED].some(
    ([place, { terms }]) =>
      (place.endsWith('/') ? path.startsWith(place) : path === place) &&
      terms.test(term.toLowerCase()),
  );
}

const files = readdirSync(SOURCES, { recursive: true, encoding: 'utf8' }).filter(
  (path) => /\.(?:ts|js)$/.test(path) && !path.startsWith('systems/'),
);

test('only `systems` and the lists of protocols name a system', () => {
  assert.ok(files.length > 100);
  const named = files.flatMap((path) =>
    readFileSync(join(SOURCES, path), 'utf8')
      .split('\n')
      .flatMap((line, at) =>
        // A part's folder may have the name of the system whose protocol it speaks.
        [...line.replace(/(?:from |import\()'\.[^']+'/, '').matchAll(TERMS)]
          .filter(([term]) => !allowedIn(path, term))
          .map(([term]) => `${path}:${at + 1}: ${term}`),
      ),
  );
  assert.deepEqual(named, []);
});

test('the alerts name no system', () => {
  const rules = readFileSync(join(SOURCES, '../deploy/prometheus/rules.yaml'), 'utf8');
  const own = rules.split('\n');
  assert.deepEqual(
    own.filter((line) => line.replaceAll('srvr', '').search(TERMS) >= 0),
    [],
  );
});

test('the search pattern covers every profile', () => {
  for (const name of PROFILES.keys()) assert.match(name, new RegExp(TERMS.source, 'i'));
});

test('every exception in the allow list is still needed', () => {
  for (const [place, { terms, because }] of ALLOWED) {
    const holds = files
      .filter((path) => (place.endsWith('/') ? path.startsWith(place) : path === place))
      .some((path) =>
        [...readFileSync(join(SOURCES, path), 'utf8').matchAll(TERMS)].some(([term]) =>
          terms.test(term.toLowerCase()),
        ),
      );
    assert.ok(holds, `${place}, which ${because}`);
  }
});

test('"mesh" refers only to service meshes, not to link topologies or quorum rules', () => {
  for (const { ports, quorum } of PROFILES.values()) {
    for (const kind of [quorum.kind, ...ports.map(({ links }) => links.kind)]) {
      assert.doesNotMatch(kind, /mesh/);
    }
  }
});
