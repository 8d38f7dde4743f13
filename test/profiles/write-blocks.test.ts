import assert from 'node:assert/strict';
import { test } from 'node:test';
import { queryStatus, serveResponses } from '../collectors/server/fake-servers.ts';
import { WITH_MASTER } from './shard-health.ts';

for (const [response, cause] of [
  ['200 {}', null],
  ['403 {"error":{"type":"security_exception"}}', null],
  ['200 {"blocks":{"indices":{"logs.1":{"12":{"retryable":false}}}}}', /flood-stage/],
  ['200 {"blocks":{"global":{"6":{"retryable":false}}}}', /cluster read-only/],
] as const) {
  test(`Elasticsearch ${cause ? 'blocks' : 'does not block'} writes with ${response}`, async (t) => {
    const port = await serveResponses(t, {
      '/_cluster/state/master_node': WITH_MASTER,
      '/_cluster/state/blocks': response,
    });
    const { state, warning, blocksWrites = false } = await queryStatus('elasticsearch', port);
    assert.deepEqual([state, blocksWrites], ['serving', cause !== null]);
    assert.match(warning ?? '', cause ?? /^$/);
  });
}
