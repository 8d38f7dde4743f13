import assert from 'node:assert/strict';
import { eventually } from '../../../../support/eventually.ts';
import { AGENT_PORT } from '../../harness/agent.ts';
import { type Place, runInPod } from '../../harness/system.ts';

const TIMEOUT_MS = 60_000;

/** Returns what a hook would decide, as `RESULT: REASON`, and a line `safe` if the stop is safe. The text of a dry run would hide a release. */
export async function readStopDecision(place: Place): Promise<string> {
  const url = `http://${place.pod.address}:${AGENT_PORT}/stop-allowed?format=json`;
  const body = await runInPod(place, ['curl', '--silent', url], 5);
  if (!body) return '';
  const { result, reason, safe } = JSON.parse(body);
  return `${result}: ${reason}\n${safe ? 'safe\n' : ''}`;
}

export async function waitForStopDecision(place: Place, expected: RegExp): Promise<void> {
  await eventually({
    what: `the stop decision of ${place.pod.name} matches ${expected}`,
    withinMs: TIMEOUT_MS,
    check: async () => {
      assert.match(await readStopDecision(place), expected);
      return true;
    },
  });
}
