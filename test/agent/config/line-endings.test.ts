import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readConfigFile } from '../../../src/agent/config/config-file.ts';
import { readProfileFile } from '../../../src/agent/config/profile-file.ts';
import { readClientConfig, readWebConfig } from '../../../src/agent/config/web-config.ts';
import { formatProfileYaml } from '../../../src/cli/profiles/profiles.ts';
import { parseMembersFile } from '../../../src/systems/zookeeper/members/parse-members-file.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';

const HASH = '$2y$10$mDwo.lAisC94iLAyP81MCesa29IzH37oigHC/42V2pdJlUprsJPze';

/** Each file starts with a comment, which hides the whole file from a parser that ignores CR. */
const FILES: readonly (readonly [string, (file: string, text: string) => unknown, string])[] = [
  ['configuration file', readConfigFile, '# settings\nmembers:\n  - zk-0\n  - zk-1\nsettle: 5s\n'],
  ['profile', readProfileFile, `# profile\n${formatProfileYaml(zookeeper)}`],
  ['web configuration', readWebConfig, `# users\nbasic_auth_users:\n  prometheus: ${HASH}\n`],
  [
    'client configuration',
    readClientConfig,
    '# login\nbasic_auth:\n  username: probe\n  password: secret\ntls_config:\n  ca: |\n    one\n    two\n',
  ],
  [
    'members file',
    (_, text) => parseMembersFile(text, 'a'),
    '# members\nserver.1=a:2888:3888\nserver.2=b:2888:\\\n  3888\n',
  ],
];

for (const [name, ending] of [
  ['CR', '\r'],
  ['CRLF', '\r\n'],
] as const) {
  for (const [kind, read, text] of FILES) {
    test(`a ${kind} with ${name} line endings is read like one with LF`, () => {
      assert.deepEqual(read('file', text.replaceAll('\n', ending)), read('file', text));
    });
  }

  test(`an error in a file with ${name} line endings names the right line`, () => {
    const text = ['# settings', 'settle: 5s', 'settle: 6s', ''].join(ending);
    assert.throws(() => readConfigFile('file', text), /at line 3, column 1$/);
  });
}

test('an escaped carriage return stays in its value', () => {
  assert.equal(readConfigFile('file', 'pod-name: "a\\rb"\r').get('pod-name')?.text, 'a\rb');
});
