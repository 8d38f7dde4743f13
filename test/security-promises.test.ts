/** Tests for the promises of SECURITY.md that concern the whole project rather than one module. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { PROFILES } from '../src/systems/index.ts';

/** Lists the files in a folder of the project whose name and content match. */
function findFiles(folder: string, name: RegExp, content: RegExp): string[] {
  const root = join(import.meta.dirname, '..', folder);
  return readdirSync(root, { recursive: true, encoding: 'utf8' })
    .filter((path) => name.test(path) && content.test(readFileSync(join(root, path), 'utf8')))
    .sort();
}

test('no manifest defines or binds a ClusterRole', () => {
  assert.deepEqual(findFiles('deploy', /\.(?:ya?ml|tpl)$/, /^\s*kind: ClusterRole/m), []);
});

test('only diagnose --save, the Helm console and the log open anything for writing', () => {
  const writes =
    /\b(?:(?:writeFile|appendFile|copyFile|mkdir|mkdtemp|rename|unlink|rm|chmod|symlink)(?:Sync)?\(|createWriteStream|O_WRONLY|O_RDWR|O_CREAT)/;
  assert.deepEqual(findFiles('src', /\.ts$/, writes), [
    'cli/diagnose/collect/folder.ts',
    'cli/inject/helm.ts',
    'serve/log.ts',
  ]);
});

test('the built-in profiles send POST requests only to read a status or to log in', () => {
  const paths = [...PROFILES.values()].flatMap(({ status }) =>
    status?.protocol === 'http'
      ? [
          ...status.requests.filter(({ body }) => body !== undefined).map(({ path }) => path),
          ...(status.login === undefined ? [] : [status.login.path]),
        ]
      : [],
  );
  assert.deepEqual(paths.sort(), [
    '/v3/auth/authenticate',
    '/v3/cluster/member/list',
    '/v3/maintenance/status',
  ]);
});
