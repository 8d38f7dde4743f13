import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listCommandOptions } from '../../../src/agent/config/cli-options.ts';
import { COMMAND_HELP } from '../../../src/agent/config/commands.ts';
import { COMMANDS } from '../../../src/agent/config/option.ts';
import { SERVE_AND_SCAN_OPTIONS } from '../../../src/agent/config/options.ts';
import { formatHelp } from '../../../src/cli/help/help.ts';
import { PROFILES } from '../../../src/systems/index.ts';
import { invoke } from '../../agent/config/invocation.ts';

test('the help of the program shows the commands and examples, but not their options', () => {
  const help = formatHelp(null, 100);
  for (const command of COMMANDS) assert.match(help, new RegExp(`^  ${command} +\\S`, 'm'));
  assert.match(help, /^Examples:\n {2}# .*\n {2}quorum-probe diagnose /m);
  assert.deepEqual(help.match(/(?<=^ {2}(?:-\w, )?)--[a-z-]+/gm), ['--help', '--version']);
});

test('the help of a command lists the options that have an effect on it', () => {
  for (const command of ['serve', 'scan'] as const) {
    const help = formatHelp(command, 100);
    for (const { name, type, default: byDefault, only = command } of SERVE_AND_SCAN_OPTIONS) {
      const listed = new RegExp(`^  (?:-\\w, )?--${name}(?: |$)`, 'm').test(help);
      assert.equal(listed, only === command && !name.startsWith('scan-'), `${command} --${name}`);
      if (listed && byDefault !== undefined && type.form !== null)
        assert.ok(help.includes(`(${byDefault})`), name);
    }
  }
});

for (const command of COMMANDS) {
  test(`the help of ${command} names no option that the command rejects`, () => {
    // An option in a complete command line belongs to the command of that line.
    const parts = formatHelp(command, 10_000)
      .replace(/^ +kubectl [^|\n]*/gm, '')
      .split(/("quorum-probe [^"]*"|^ +quorum-probe .*)/m);
    for (const part of parts) {
      const named = /^[" ]+quorum-probe (\w+)/.exec(part)?.[1];
      const owner = COMMANDS.find((one) => one === named) ?? command;
      const accepted = listCommandOptions(owner).flatMap(({ name, short }) => [name, short]);
      for (const [flag, name] of part.matchAll(/(?<![\w-])--?([a-z][a-z-]*)/g)) {
        assert.ok([...accepted, 'help', 'h', 'version', 'v'].includes(name), `${owner} ${flag}`);
      }
    }
  });
}

test('a sentence about one command appears only in the help of that command', () => {
  const findCommands = (text: string) =>
    COMMANDS.filter((command) => formatHelp(command, 10_000).includes(text));
  assert.deepEqual(findCommands('reload'), ['serve']);
  assert.deepEqual(findCommands('The scan command'), ['scan']);
  assert.deepEqual(findCommands('With --log'), ['diagnose']);
});

test('the help of serve and scan lists the common options first, and no tuning option', () => {
  for (const command of ['serve', 'scan'] as const) {
    const groups = formatHelp(command, 100)
      .split('\n\n')
      .filter((part) => /^ {2}--/m.test(part));
    assert.match(groups.at(0) ?? '', /^Common options:.* --profile .* --replicas .* --ask /s);
    assert.doesNotMatch(formatHelp(command, 100), /--scan-/);
  }
});

test('wraps help to the terminal width, except for example commands, without trailing spaces', () => {
  for (const width of [50, 63, 79, 80, 100]) {
    for (const command of [null, ...COMMANDS]) {
      const examples = (command === null ? COMMANDS : [command])
        .flatMap((one) => COMMAND_HELP[one].examples)
        .flatMap(([, type]) => type.split('\n').map((line) => line.trim()));
      for (const line of formatHelp(command, width).split('\n')) {
        assert.ok(line.length <= width || examples.includes(line.trim()), `${width}: ${line}`);
        assert.equal(line, line.trimEnd());
      }
    }
  }
});

/** The /etc/hosts file that the kubelet writes for a StatefulSet's pod. */
const hosts =
  '# Kubernetes-managed hosts file.\n10.0.0.1\tzk-0.zk.default.svc.cluster.local\tzk-0\n';

for (const command of COMMANDS) {
  test(`every example in the help of ${command} is valid`, async () => {
    for (const [, type] of COMMAND_HELP[command].examples) {
      const words = /quorum-probe ?([^|<>\n)]*)/.exec(type)?.[1]?.trim() ?? '';
      const argv = words.split(/\s+/).map((word) => (word === 'NAME' ? 'zookeeper' : word));
      const file = argv.includes('--profile-file') ? JSON.stringify(PROFILES.get('etcd')) : '{}';
      const invocation = await invoke({ argv: argv.filter(Boolean), hosts, file });
      assert.equal(
        invocation.kind,
        command,
        invocation.kind === 'refused' ? invocation.problem : type,
      );
    }
  });
}
