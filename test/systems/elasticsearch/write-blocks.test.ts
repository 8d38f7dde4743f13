import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deriveStatusFromHttpResponses } from '../../../src/agent/evidence/server/http-rules.ts';
import { queryStatus, serveResponses } from '../../agent/evidence/server/fake-servers.ts';
import { WITH_MASTER } from './shard-health.ts';

const BLOCK = '{"retryable":false}';
const listIndices = (count: number): string =>
  Array.from({ length: count }, (_, at) => `"${'logs-'.repeat(12)}${at}":{"12":${BLOCK}}`).join();

for (const [state, blocks, health, refusal] of [
  ['no block', '{}', 'green', undefined],
  ['a missing replica', '{}', 'yellow', undefined],
  ['a lost primary', '{}', 'red', 'data-unavailable'],
  ['the flood stage', `{"blocks":{"indices":{${listIndices(1)}}}}`, 'red', 'disk-watermark'],
  [
    '9,000 blocked indices',
    `{"blocks":{"indices":{${listIndices(9_000)}}}}`,
    'green',
    'disk-watermark',
  ],
  ['a read-only cluster', `{"blocks":{"global":{"6":${BLOCK}}}}`, 'green', 'cluster-read-only'],
  ['the high watermark', `{"blocks":{"global":{"10":${BLOCK}}}}`, 'green', 'no-new-indices'],
  [
    'both watermarks',
    `{"blocks":{"global":{"10":${BLOCK}},"indices":{${listIndices(1)}}}}`,
    'green',
    'disk-watermark',
  ],
] as const) {
  test(`Elasticsearch with ${state} has the refusal ${refusal ?? 'none'}`, async (t) => {
    const port = await serveResponses(t, {
      '/_cluster/state/master_node': WITH_MASTER,
      '/_cluster/health': `200 {"status":"${health}"}`,
      '/_cluster/state/blocks': `200 ${blocks}`,
    });
    const status = await queryStatus('elasticsearch', port);
    assert.deepEqual(
      [status.state, status.refusal, status.unreadRefusal],
      ['serving', refusal, undefined],
    );
    assert.equal(status.warning === null, refusal === undefined);
  });
}

for (const response of [
  '403 {"error":{"type":"security_exception"}}',
  '500 {}',
  '503 {"error":{}}',
]) {
  test(`the response ${response} does not show that nothing is blocked`, async (t) => {
    const port = await serveResponses(t, {
      '/_cluster/state/master_node': WITH_MASTER,
      '/_cluster/health': '200 {"status":"green"}',
      '/_cluster/state/blocks': response,
    });
    const { state, refusal, unreadRefusal } = await queryStatus('elasticsearch', port);
    assert.deepEqual([state, refusal], ['serving', undefined]);
    assert.match(unreadRefusal ?? '', /_cluster\/state\/blocks/);
  });
}

test('an empty response shows that nothing is blocked only if its code is 204', () => {
  const query: Parameters<typeof deriveStatusFromHttpResponses>[0] = {
    protocol: 'http',
    port: 'client',
    requests: [{ name: 'alarm', path: '/alarm' }],
    rules: [
      {
        when: { 'alarm.code': '200', 'alarm.json.full': 'true' },
        warning: 'the disk is full',
        refusal: 'writes-refused',
      },
      { when: {}, state: 'serving' },
    ],
  };
  const findGap = (code: number) =>
    deriveStatusFromHttpResponses(query, { alarm: { code, text: '', json: undefined } }, code)
      .unreadRefusal;
  assert.equal(findGap(204), undefined);
  assert.match(findGap(200) ?? '', /alarm/);
});
