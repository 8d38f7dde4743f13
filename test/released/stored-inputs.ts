/**
 * Opens the files that users keep across upgrades: settings, profiles, member lists, manifests and
 * saved diagnoses.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { CAPTURES } from '../support/captures.ts';
import type { Contract } from './contract.ts';
import { type Release, runRelease } from './program.ts';

const INPUTS = join(import.meta.dirname, 'inputs');
const FIXTURES = join(import.meta.dirname, '../fixtures');

/** Captures of real pods. The servers' own status confirms the expected result of each. */
const CAPTURED_PODS = [
  'zookeeper/none-basic/healthy/0',
  'zookeeper/none-basic/healthy/2',
  'zookeeper/none-basic/two-down-12/0',
  'zookeeper/none-cut-follower/cut-late/0',
  'zookeeper/none-hung/stopped-6/0',
  'zookeeper/loopback-podip/16s/0',
  'zookeeper/passthrough-basic/healthy/1',
  'zookeeper/passthrough-basic/two-down-12/0',
  'others/etcd/healthy/0',
  'others/etcd/two-killed/5s/0',
  'others/kafka-kraft/cut/7s/2',
  'others/redis-sentinel/healthy/0',
];

export async function openStoredInputs(
  release: Release,
): Promise<Readonly<Record<string, Contract>>> {
  const answers: Record<string, Contract> = {};
  for (const capture of CAPTURED_PODS) {
    const [kind = '', system = ''] = capture.split('/');
    answers[capture] = await runScan(release, [
      ...['--profile', kind === 'others' ? system : kind, '--ensemble-size', '3'],
      ...['--proc', join(CAPTURES, capture)],
    ]);
  }
  const pod = ['--proc', join(CAPTURES, 'zookeeper/none-basic/healthy/0')];
  const config: Record<string, unknown> = parse(readFileSync(join(INPUTS, 'config.yaml'), 'utf8'));
  const settings = Object.entries(config).map(([name, value]): [string, string] => [
    name,
    name === 'ports' ? 'client=2181+2281,quorum=2888,election=3888' : String(value),
  ]);
  const variables = settings.map(([name, value]) => [
    `QUORUM_PROBE_${name.toUpperCase().replaceAll('-', '_')}`,
    value,
  ]);
  const flags = settings.flatMap(([name, value]) =>
    name === 'json' ? [] : [`--${name}=${value}`],
  );
  return {
    ...answers,
    'config.yaml': await runScan(release, [...pod, '--config', join(INPUTS, 'config.yaml')]),
    'config.yaml as variables': await runScan(release, pod, Object.fromEntries(variables)),
    'config.yaml as flags': await runScan(release, [...pod, ...flags]),
    ...(await openProfileFiles(release)),
    ...(await openCliOutputs(release)),
    'saved-by-e5a6a741': await openSavedFolder(release, 'saved-by-e5a6a741'),
    'zoo.cfg': await runScan(release, [...pod, '--members-file', join(INPUTS, 'zoo.cfg')]),
  };
}

/** Profile files as the first and the second release printed them. */
async function openProfileFiles(release: Release): Promise<Record<string, Contract>> {
  const etcd = ['--proc', join(CAPTURES, 'others/etcd/healthy/0'), '--ensemble-size', '3'];
  const first = join(FIXTURES, 'profiles/old-form-etcd.yaml');
  const second = join(INPUTS, 'profile-etcd.yaml');
  return {
    'a profile file of the first release': await runScan(release, [
      ...etcd,
      '--profile-file',
      first,
    ]),
    'a profile file of the second': await runScan(release, [...etcd, '--profile-file', second]),
  };
}

/** Opens the output of `inject` and `diagnose --save`. The first release had neither command. */
async function openCliOutputs(release: Release): Promise<Record<string, Contract>> {
  const remove = ['inject', '--remove', join(INPUTS, 'injected.yaml')];
  const { status, stdout } = await runRelease(release, remove);
  if (status !== 0) return {};
  const before = readFileSync(join(FIXTURES, 'statefulset/full.yaml'), 'utf8');
  const saved = await runRelease(release, [
    'diagnose',
    '--from',
    join(INPUTS, 'saved'),
    '-o',
    'json',
  ]);
  const { health, causes } = JSON.parse(saved.stdout);
  return {
    'injected.yaml': { removed: stdout === before ? 'as before' : 'changed' },
    saved: { exit: String(saved.status), health, cause: causes[0].code },
  };
}

/** Opens a folder that `diagnose --save` wrote. Releases before the one that wrote it may fail. */
async function openSavedFolder(release: Release, name: string): Promise<Contract> {
  const argv = ['diagnose', '--from', join(INPUTS, name), '-o', 'json'];
  const { status, stdout, stderr } = await runRelease(release, argv);
  if (stdout === '') return `exit ${status}: ${stderr.trim()}`;
  const { health, causes } = JSON.parse(stdout);
  return { exit: String(status), health, cause: causes[0]?.code ?? 'none' };
}

async function runScan(
  release: Release,
  argv: readonly string[],
  env: Record<string, string> = {},
): Promise<Contract> {
  const { status, stdout, stderr } = await runRelease(release, ['scan', '--json', ...argv], {
    env,
  });
  if (stdout === '') return `exit ${status}: ${stderr.trim()}`;
  const { role, ready, quorum } = JSON.parse(stdout);
  return { role, ready: String(ready), size: String(quorum.size) };
}
