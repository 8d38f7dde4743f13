import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readInjectArguments } from '../../../src/cli/inject/arguments.ts';
import { injectIntoManifests } from '../../../src/cli/inject/inject.ts';
import { readPackageVersion } from '../../../src/common/util/version.ts';

const TESTS = join(import.meta.dirname, '../..');
const EXAMPLES = join(TESTS, '../deploy/examples');

/** Manifests in the style of charts and operators, by file name. */
export const FIXTURES: ReadonlyMap<string, string> = new Map([
  ...readdirSync(join(TESTS, 'fixtures/inject')).map((name): [string, string] => [
    name,
    readFileSync(join(TESTS, 'fixtures/inject', name), 'utf8'),
  ]),
  ...readdirSync(EXAMPLES, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.yaml'))
    .map((name): [string, string] => [name, readFileSync(join(EXAMPLES, name), 'utf8')]),
]);

export function readFixture(name: string): string {
  const text = FIXTURES.get(name);
  if (text === undefined) throw new Error(`no fixture ${name}`);
  return text;
}

/** Reads the input of a case in `fixtures/manifests`. */
export function readManifestCase(name: string): string {
  return readFileSync(join(TESTS, 'fixtures/manifests', name, 'input.yaml'), 'utf8');
}

/** Adds `--rolling-update` unless the arguments say how to replace the pods. */
export function allowRollingUpdate(args: readonly string[]): readonly string[] {
  const hasChoice = args.some((arg) => /^--(?:on-delete|rolling-update|policy)\b/.test(arg));
  return hasChoice ? args : ['--rolling-update', ...args];
}

export function runInject(text: string, ...args: string[]) {
  return runInjectAsGiven(text, ...allowRollingUpdate(args));
}

/** Removes the sidecar, and then restores any Service that the running gated pods still needed. */
export function removeCompletely(text: string): string {
  const removed = runInject(text, '--remove');
  const keepsService = removed.report.some((line) => line.includes('running gated pods'));
  return keepsService ? runInject(removed.text, '--remove').text : removed.text;
}

/** Runs `inject` in-process on a text. `report` has each message and its command on one line. */
export function runInjectAsGiven(text: string, ...args: string[]) {
  const result = injectIntoManifests(
    text,
    'standard input',
    readInjectArguments(args, readPackageVersion()),
  );
  const report = result.messages.map(({ text, command }) =>
    command === undefined ? text : `${text}: ${command}`,
  );
  return { ...result, report };
}

/** Combinations of options that together cover every field that `inject` can change. */
export const OPTION_SETS: readonly (readonly string[])[] = [
  [],
  ['--gate'],
  ['--native-sidecar', '--image=registry.example.com/quorum-probe:1'],
  ['--native-sidecar', '--gate', '--ask=peers,envoy'],
  ['--hold'],
  ['--native-sidecar', '--gate', '--hold'],
  ['--gate', '--hold', '--listen-health=4890'],
  ['--gate', '--hold', '--ask=peers', '--web-config-secret=web'],
  ['--on-delete', '--server-client-secret=login', '--run-as-user=1234'],
];
