/** The states of the systems that the lab downloads. */

import assert from 'node:assert/strict';
import { ADMIN_TIMEOUT_MS } from '../../harness/client.ts';
import { getMember, type Member } from '../../harness/members.ts';
import type { Place } from '../../harness/system.ts';
import { fetchCassandra } from '../../systems/cassandra/cassandra.ts';
import { createSchema, execute } from '../../systems/cassandra/client.ts';
import { CONSISTENCY } from '../../systems/cassandra/protocol.ts';
import { request } from '../../systems/elasticsearch/client.ts';
import { start as startElasticsearch } from '../others/elasticsearch.ts';
import type { Cluster } from '../others/faults.ts';
import type { Lab } from '../types.ts';
import { removePods } from './faults.ts';
import { defineStates } from './states.ts';

/** Every member writes to the index whose only copy is on the last member. */
function createSearchClient(member: Place) {
  const path = `/${member.fabric.pods.at(-1)?.name}/_doc/1?timeout=2s`;
  const write = async () => (await request(member, path, { method: 'PUT', body: {} })).ok;
  return { write, checks: {} };
}

async function put(cluster: Cluster, path: string, body: object): Promise<void> {
  const options = { method: 'PUT', body, timeoutMs: ADMIN_TIMEOUT_MS };
  const { ok, text } = await request(getMember(cluster, 0), path, options);
  assert.ok(ok, text);
}

function blockUnusedIndex(cluster: Cluster, block: string, isSet: boolean): Promise<void> {
  const index = getMember(cluster, 0).pod.name;
  return put(cluster, `/${index}/_settings`, { [`index.blocks.${block}`]: isSet });
}

function requireFreeSpace(cluster: Cluster, size: string): Promise<void> {
  const watermark = { low: size, high: size, flood_stage: size };
  const persistent = {
    'cluster.info.update.interval': '10s',
    'cluster.routing.allocation.disk': { threshold_enabled: true, watermark },
  };
  return put(cluster, '/_cluster/settings', { persistent });
}

/** The keys are spread over all replica sets. */
function createRingClient(member: Place) {
  const insert = (key: number) =>
    execute(member, `INSERT INTO k.t (a) VALUES (${key})`, CONSISTENCY.quorum);
  const write = async () =>
    !(await Promise.all([1, 2, 3, 4, 5, 6, 7, 8].map(insert))).includes(false);
  return { write, checks: {} };
}

async function startRing(lab: Lab): Promise<readonly Member[]> {
  const settings = { size: 4, sampleIntervalMs: 2_000, form: createSchema };
  return await lab.start({
    ...(await fetchCassandra()),
    ...settings,
    createClient: createRingClient,
  });
}

export const FETCHED_STATES = {
  elasticsearch: defineStates<Cluster>(
    (lab) => startElasticsearch(lab, true, { createClient: createSearchClient }),
    {
      name: 'an unused index has blocks.write',
      writes: 'commit',
      inject: (cluster) => blockUnusedIndex(cluster, 'write', true),
    },
    {
      name: 'an unused index has read_only_allow_delete',
      writes: 'commit',
      pages: ['disk-watermark'],
      inject: (cluster) => blockUnusedIndex(cluster, 'read_only_allow_delete', true),
      repair: (cluster) => blockUnusedIndex(cluster, 'read_only_allow_delete', false),
    },
    {
      name: 'the flood stage',
      writes: 'fail',
      pages: ['disk-watermark'],
      inject: (cluster) => requireFreeSpace(cluster, '1pb'),
      repair: (cluster) => requireFreeSpace(cluster, '1kb'),
    },
    {
      name: 'the only copy of an index is lost',
      writes: 'fail',
      pages: ['data-unavailable'],
      inject: ({ members }) => removePods(members.slice(-1)),
    },
  ),
  cassandra: defineStates<readonly Member[]>(startRing, {
    name: 'two of four nodes are down',
    writes: 'fail',
    finding: 'members-down',
    inject: (members) => removePods(members.slice(2)),
  }),
  'cassandra-alone': defineStates<readonly Member[]>(startRing, {
    name: 'three of four nodes are down',
    writes: 'fail',
    pages: ['quorum-lost'],
    inject: (members) => removePods(members.slice(1)),
  }),
};
