import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startEnsemble } from '../harness/ensemble.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { fetchElasticsearch } from '../systems/elasticsearch/elasticsearch.ts';
import { fetchOpenSearch } from '../systems/opensearch/opensearch.ts';
import { sendRequest } from './shared/search-requests.ts';
import { waitForStopDecision } from './shared/stop-decisions.ts';

const skip = await checkRequirements(NEEDS.elasticsearch);

for (const [name, fetchSystem] of [
  ['Elasticsearch', fetchElasticsearch],
  ['OpenSearch', fetchOpenSearch],
] as const) {
  test(`no stop is safe while one index of ${name} has no replica`, { skip }, async (t) => {
    const ensemble = await startEnsemble(await fetchSystem(), ['--ask=server,peers']);
    t.after(() => ensemble.stop());
    const member = getMember(ensemble, 0);
    async function put(path: string, settings: object): Promise<void> {
      assert.match(await sendRequest(member, 'PUT', path, { settings }), /"acknowledged":true/);
    }

    await put('/spare', { number_of_shards: 4, number_of_replicas: 2 });
    // A filter of the response can miss a name with a dot, and a wildcard can miss a hidden index.
    await put('/.logs.0', { number_of_replicas: 0, hidden: true });
    const health = await sendRequest(member, 'GET', '/_cluster/health?wait_for_status=green');
    const { active_shards: copies, active_primary_shards: primaries } = JSON.parse(health);
    assert.ok(copies >= 2 * primaries, `the totals must hide the missing replica: ${health}`);
    await waitForStopDecision(member, /^allowed: .*configured to have no second copy/);

    await put('/*,.logs.0/_settings', { number_of_replicas: 1 });
    await waitForStopDecision(member, /^safe$/m);
  });
}
