import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { generateCompletionScript } from '../../src/commands/help.ts';
import { COMMANDS } from '../../src/config/options.ts';

/**
 * Returns the completions that bash offers for the last word. Bash treats `=` as a separate word.
 */
function offered(...words: readonly string[]): string[] {
  const script = `${generateCompletionScript('bash')}
COMP_WORDS=(quorum-probe "$@"); COMP_CWORD=$#
_quorum_probe
printf '%s\\n' "\${COMPREPLY[@]}"`;
  return execFileSync('bash', ['-c', script, 'bash', ...words], { encoding: 'utf8' })
    .split('\n')
    .filter((word) => word !== '');
}

test('the first word completes to every command', () => {
  const all = offered('');
  for (const command of [...COMMANDS, 'help', 'version']) assert.ok(all.includes(command), command);
  assert.deepEqual(offered('sca'), ['scan']);
});

test("completes a command's options and their values", () => {
  assert.deepEqual(offered('scan', '--ou'), ['--output']);
  assert.deepEqual(offered('scan', '--output', ''), ['table', 'json', 'short']);
  assert.deepEqual(offered('scan', '--output', '=', 's'), ['short']);
  assert.deepEqual(offered('scan', '-o', 'j'), ['json']);
  assert.deepEqual(offered('serve', '--output', ''), offered('serve', ''));
  assert.deepEqual(offered('inject', '--ga'), ['--gate']);
  assert.deepEqual(offered('--profile', 'zoo'), ['zookeeper']);
  assert.deepEqual(offered('--profile', 'au'), []);
  for (const command of ['scan', 'diagnose', 'inject']) {
    assert.deepEqual(offered(command, '--profile', 'au'), ['auto']);
  }
  assert.deepEqual(offered('profiles', '--show', 'rabbit'), ['rabbitmq']);
});

test('schemas, shells and the commands of help complete too', () => {
  assert.deepEqual(offered('schema', 'pro'), ['profile']);
  assert.deepEqual(offered('completion', 'z'), ['zsh']);
  assert.deepEqual(offered('help', 'inj'), ['inject']);
});

test('the zsh script is the bash script with bashcompinit', () => {
  assert.equal(
    generateCompletionScript('zsh'),
    `autoload -U +X bashcompinit && bashcompinit\n${generateCompletionScript('bash')}`,
  );
});
