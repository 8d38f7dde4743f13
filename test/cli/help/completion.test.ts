import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { COMMANDS } from '../../../src/agent/config/option.ts';
import { generateCompletionScript } from '../../../src/cli/help/help.ts';

/**
 * Returns the completions that bash offers for the last word. Bash treats `=` as a separate word.
 */
function listCompletions(...words: readonly string[]): string[] {
  const script = `${generateCompletionScript('bash', ['hung'])}
kubectl() { if [[ $* == *--context=lab* ]]; then echo namespace/lab; else printf '%s\\n' namespace/prod 'namespace/$(echo expanded)'; fi; }
COMP_WORDS=(quorum-probe "$@"); COMP_CWORD=$#
_quorum_probe
printf '%s\\n' "\${COMPREPLY[@]}"`;
  // Bash reads ~/.bashrc if its standard input is a socket, which is how Node.js connects it.
  return execFileSync('bash', ['--norc', '-c', script, 'bash', ...words], { encoding: 'utf8' })
    .split('\n')
    .filter((word) => word !== '');
}

test('the first word completes to every command', () => {
  const all = listCompletions('');
  for (const command of [...COMMANDS, 'help', 'version']) assert.ok(all.includes(command), command);
  assert.deepEqual(listCompletions('sca'), ['scan']);
});

test("completes a command's options and their values", () => {
  assert.deepEqual(listCompletions('scan', '--ou'), ['--output']);
  assert.deepEqual(listCompletions('scan', '--output', ''), ['table', 'json', 'short']);
  assert.deepEqual(listCompletions('scan', '--output', '=', 's'), ['short']);
  assert.deepEqual(listCompletions('scan', '-o', 'j'), ['json']);
  assert.deepEqual(listCompletions('serve', '--output', ''), listCompletions('serve', ''));
  assert.deepEqual(listCompletions('inject', '--ga'), ['--gate']);
  assert.deepEqual(listCompletions('--profile', 'zoo'), ['zookeeper']);
  assert.deepEqual(listCompletions('--profile', 'au'), ['auto']);
  for (const command of ['scan', 'diagnose', 'inject']) {
    assert.deepEqual(listCompletions(command, '--profile', 'au'), ['auto']);
  }
  assert.deepEqual(listCompletions('profiles', '--show', 'rabbit'), ['rabbitmq']);
  assert.deepEqual(listCompletions('explain', 'hu'), ['hung']);
});

test('schemas, shells and the commands of help complete too', () => {
  assert.deepEqual(listCompletions('schema', 'pro'), ['profile']);
  assert.deepEqual(listCompletions('completion', 'z'), ['zsh']);
  assert.deepEqual(listCompletions('help', 'inj'), ['inject']);
});

test('the zsh script is the bash script with bashcompinit', () => {
  assert.equal(
    generateCompletionScript('zsh', ['hung']),
    `autoload -U +X bashcompinit && bashcompinit\n${generateCompletionScript('bash', ['hung'])}`,
  );
});

test('an option that takes a value never completes to flags', () => {
  // The shell completes file names if the function offers nothing.
  assert.deepEqual(listCompletions('scan', '--input', ''), []);
  assert.deepEqual(listCompletions('diagnose', '--log', ''), []);
  assert.deepEqual(listCompletions('--replicas', ''), []);
  assert.deepEqual(listCompletions('--ask', ''), ['server', 'srvr', 'envoy', 'peers', 'none']);
  assert.deepEqual(listCompletions('--ask', 'server,p'), ['server,peers']);
  assert.deepEqual(listCompletions('scan', '--mesh', 'li'), ['linkerd']);
  assert.deepEqual(listCompletions('--bootstrap', ''), ['true', 'false']);
});

test('-n completes the valid namespaces of the selected cluster', () => {
  assert.deepEqual(listCompletions('diagnose', '-n', ''), ['prod']);
  assert.deepEqual(listCompletions('rollout', '--context', '=', 'lab', '-n', ''), ['lab']);
});
