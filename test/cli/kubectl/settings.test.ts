import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseCommand } from '../../../src/cli/kubectl/settings/command.ts';
import { parseLines } from '../../../src/cli/kubectl/settings/lines.ts';
import type { ServerConfigSetting } from '../../../src/cli/shared/from-settings.ts';

function format(settings: readonly ServerConfigSetting[]): string[] {
  return settings.map(({ key, value }) => `${key} -> ${value}`);
}

const COMMANDS: readonly (readonly [string, string, readonly string[]])[] = [
  ['assignments come before flags', 'run --port 1 --host=a', ['host -> a', 'port -> 1']],
  ['a flag is not the value of another flag', 'run --verbose  --port 1', ['port -> 1']],
  ['a continued line is joined', 'run --port \\\n  1', ['port -> 1']],
  ['an assignment in an echo is found', 'echo "clientPort=1" >> zoo.cfg', ['clientport -> 1']],
  ['an unclosed quote hides no later setting', 'a="x b=1', ['b -> 1']],
  [
    'a quoted value can have several settings',
    '--all "a=1;b=2"',
    ['a -> 1;b=2', 'all -> a=1;b=2', 'a -> 1', 'b -> 2'],
  ],
  ['quotes can be nested', `A="B='-Dc=1'"`, [`a -> B='-Dc=1'`, 'b -> -Dc=1', 'c -> 1']],
];

for (const [title, script, expected] of COMMANDS)
  test(`in a command, ${title}`, () => assert.deepEqual(format(parseCommand([script])), expected));

// The name of a block stands alone on its line, so the parser also lists it as a value of its parent.
const FILES: readonly (readonly [string, string, readonly string[]])[] = [
  ['comments', '# a=1\r\n ; b=2\r\n// c=3\r\nd=4#5 # e=6\r\n', ['d -> 4#5']],
  ['sections', '[one]\na = "1"\n[two]\na: 2;', ['one.a -> 1', 'two.a -> 2']],
  [
    'blocks and lists',
    'cluster {\n routes = [\n a\n b\n ]\n}\nport 1',
    [' -> cluster', 'cluster.routes -> [ a b ]', 'port -> 1'],
  ],
  ['XML', '<a id="1"><!-- <b>0</b> --><b>:1</b></a>', [' -> a', 'a -> b', 'a.b -> :1']],
];

for (const [title, text, expected] of FILES)
  test(`a configuration file may have ${title}`, () =>
    assert.deepEqual(format(parseLines(text)), expected));

test('long runs of spaces and of unclosed delimiters take linear time', () => {
  // A quadratic search needs minutes for each of these texts.
  for (const unit of [' ', '<!--', '<a ']) {
    const text = `x${unit.repeat(1_000_000 / unit.length)}x`;
    const before = process.cpuUsage();
    parseLines(text);
    parseCommand([text]);
    assert.ok(process.cpuUsage(before).user < 5_000_000, JSON.stringify(unit));
  }
});
