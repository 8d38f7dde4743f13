// The drills prove a repair only if their responder does nothing but the printed steps.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findActions } from '../../cluster/drills/actions/index.ts';
import { createResponder } from '../../cluster/drills/responder.ts';
import { parseScreen } from '../../cluster/drills/screen.ts';
import type { Shell } from '../../cluster/harness/shell.ts';

const DIAGNOSE = 'quorum-probe diagnose statefulset/db';

function formatScreen(repair: string): string {
  return `NOT HEALTHY  No quorum

some-cause (critical)
  The log of db-0 shows
  an error.
  | db-0: the line
  do      ${repair}
  cause   The reason.
`;
}

/** Shows the repairs in turn and then a healthy ensemble, and returns every command line that the responder has run. */
async function respond(...repairs: string[]): Promise<string[]> {
  const lines: string[] = [];
  const shell: Shell = {
    folder: '',
    run: (line) => Promise.resolve(String(lines.push(line))),
    attempt(line) {
      lines.push(line);
      const repair = repairs.shift();
      return Promise.resolve(
        repair === undefined
          ? { code: 0, output: 'HEALTHY' }
          : { code: 1, output: formatScreen(repair) },
      );
    },
    start: () => assert.fail('no step starts a program'),
  };
  await createResponder(shell, `Run "${DIAGNOSE}".`, { onScreen() {} }).followUntilDone();
  return lines;
}

test('wrapped text and commands are told apart, with or without a number', () => {
  const parse = (repair: string) => parseScreen(formatScreen(repair)).causes;
  const step = { text: 'Scale it up.', commands: ['kubectl scale'] };
  assert.deepEqual(parse('Scale\n          it up.\n            kubectl scale'), [
    { code: 'some-cause', summary: 'The log of db-0 shows an error.', steps: [step] },
  ]);
  const numbered = `9. Scale
             it up.
               kubectl scale
          10. Scale
              it up.
                kubectl scale`;
  assert.deepEqual(parse(numbered)[0]?.steps, [step, step]);
});

test('the update strategy is restored only after the ensemble is healthy', async () => {
  const first = `1. Set updateStrategy to OnDelete.
               kubectl pause
          2. When diagnose reports a healthy ensemble, restore the update strategy.
               kubectl resume`;
  assert.deepEqual(await respond(first, 'Delete db-1.\n            kubectl delete'), [
    DIAGNOSE,
    'kubectl pause',
    DIAGNOSE,
    'kubectl delete',
    DIAGNOSE,
    'kubectl resume',
  ]);
});

test('a printed diagnose command replaces the command of the page', async () => {
  const login = `${DIAGNOSE} --pod-login`;
  assert.deepEqual(await respond(`Log in.\n            ${login}`, 'Check the logs.'), [
    DIAGNOSE,
    login,
    login,
  ]);
});

test('a step that no action carries out fails the drill, even if it starts as a check', async () => {
  for (const step of ['Rotate the keys.', 'Check the file, and delete it.'])
    await assert.rejects(respond(step), /cannot carry out this step/);
});

test('a pod that may vote is deleted only while every other member is in the quorum', async () => {
  const text =
    'Then delete db-0 and db-2, one pod at a time. Because such a pod may still vote, do so only while all other members are in the quorum.';
  const [requested = assert.fail('no action matches')] = findActions(text);
  async function listDeletions(inQuorum: readonly number[]): Promise<string[]> {
    const items = inQuorum.map((_, at) => ({
      metadata: {
        name: `db-${at}`,
        creationTimestamp: '',
        ownerReferences: [{ kind: 'StatefulSet', name: 'db' }],
      },
      spec: { containers: [{ name: 'server' }] },
      status: { podIP: `127.0.0.${at}` },
    }));
    const lines: string[] = [];
    const shell: Shell = {
      folder: '',
      run(line) {
        lines.push(line);
        return Promise.resolve(line.includes('replicas') ? '3' : JSON.stringify({ items }));
      },
      attempt(line) {
        const value = inQuorum[Number(/(\d):4888/.exec(line)?.[1])];
        return Promise.resolve({ code: 0, output: `quorum_probe_in_quorum ${value}\n` });
      },
      start: () => assert.fail('no step starts a program'),
    };
    await requested.action.run({ shell, headline: '', summary: '', ...requested });
    return lines.filter((line) => line.includes('delete'));
  }
  assert.deepEqual(await listDeletions([1, 1, 1]), ['kubectl delete pod db-0']);
  assert.deepEqual(await listDeletions([1, 1, 0]), ['kubectl delete pod db-2']);
  assert.deepEqual(await listDeletions([1, 0, 1]), []);
  assert.deepEqual(await listDeletions([1, 0]), []);
});
