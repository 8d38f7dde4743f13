import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startEnsemble } from '../harness/ensemble.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { waitUntil } from '../harness/system.ts';
import { fetchElasticsearch } from '../systems/elasticsearch/elasticsearch.ts';
import { fetchOpenSearch } from '../systems/opensearch/opensearch.ts';
import { sendRequest } from './shared/search-requests.ts';

const skip = await checkRequirements(NEEDS.elasticsearch);

function requireFreeSpace(size: string): object {
  return {
    'cluster.info.update.interval': '10s',
    'cluster.routing.allocation.disk': {
      threshold_enabled: true,
      watermark: { low: size, high: size, flood_stage: size },
    },
  };
}

for (const [name, fetchSystem] of [
  ['Elasticsearch', fetchElasticsearch],
  ['OpenSearch', fetchOpenSearch],
] as const) {
  test(`the sidecars report blocked writes while ${name} rejects them`, { skip }, async (t) => {
    const ensemble = await startEnsemble(await fetchSystem(), ['--ask=server']);
    t.after(() => ensemble.stop());
    const member = getMember(ensemble, 0);
    const put = (path: string, body: object) => sendRequest(member, 'PUT', path, body);

    const archive = { settings: { 'index.blocks.write': true } };
    assert.match(await put('/logs.0', archive), /"acknowledged":true/);
    for (const [persistent, isBlocked] of [
      [requireFreeSpace('1kb'), false],
      [requireFreeSpace('1pb'), true],
      [requireFreeSpace('1kb'), false],
      [{ 'cluster.blocks.read_only': true }, true],
      [{ 'cluster.blocks.read_only': false }, false],
    ] as const) {
      assert.match(await put('/_cluster/settings', { persistent }), /"acknowledged":true/);
      const reply = isBlocked ? 'cluster_block_exception' : '"result":';
      await waitUntil(`a write returns ${reply}`, async () =>
        (await put('/logs.1/_doc/1', { value: 1 })).includes(reply),
      );
      await ensemble.watch.until(`writesBlocked is ${isBlocked}`, 30_000, (states) =>
        states.every(
          (state) =>
            state?.readyz === 200 && (state.report?.quorum.writesBlocked === true) === isBlocked,
        ),
      );
    }
  });
}
