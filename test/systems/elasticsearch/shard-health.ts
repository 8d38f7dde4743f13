import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import * as z from 'zod';

const RECORDINGS = z
  .record(z.string(), z.string())
  .parse(
    JSON.parse(
      readFileSync(
        new URL('../../fixtures/server-status/shard-health.json', import.meta.url),
        'utf8',
      ),
    ),
  );

export const WITH_MASTER = '200 {"cluster_uuid":"JrvkC4vMSJG","master_node":"9VJyaH"}';
export const THREE_VOTERS =
  '200 {"metadata":{"cluster_coordination":{"last_committed_config":["a","b","c"]}}}';
export const WITHOUT_MASTER = '200 {"cluster_uuid":"JrvkC4vMSJG","master_node":null}';

/** Returns a recorded response to `/_cluster/health` as `CODE BODY`. */
export function readShardHealth(system: string, state: string): string {
  return (
    RECORDINGS[`${system}/${state}`] ?? assert.fail(`there is no recording ${system}/${state}`)
  );
}
