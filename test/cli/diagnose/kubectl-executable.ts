/** Writes a kubectl executable that serves a healthy ensemble, except where a test overrides it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { ADDRESSES, CAPTURES } from '../scan/captures.ts';
import { createStatefulSet, createTempFolder, type FakeCluster, pod } from './fake-cluster.ts';

export const SERVER = { name: 'zookeeper', image: 'zookeeper:3.9' };
const SIDECAR = { name: 'quorum-probe', image: 'quorum-probe:1', ports: [{ containerPort: 4888 }] };
/** Shell commands that hang, and record the process for `assertNoChildRuns`. */
export const HANG = 'echo $$ >> "$DIR/pids"; exec sleep 600';

interface Scenario {
  /** Branches of a shell `case` on kubectl's arguments, which precede those of a healthy cluster. */
  readonly cases?: string;
  readonly listContainers?: (ordinal: number) => readonly object[];
  readonly objects?: FakeCluster['objects'];
}

/** Writes a kubectl executable for three healthy members on three nodes. */
export function writeKubectl(t: TestContext, { cases = '', listContainers, objects }: Scenario) {
  const folder = createTempFolder(t);
  const pods = ADDRESSES.slice(0, 3).map((address, at) =>
    pod(`zookeeper-${at}`, address, {
      spec: { nodeName: `node-${at}`, containers: listContainers?.(at) ?? [SERVER, SIDECAR] },
    }),
  );
  const all = { statefulset: [createStatefulSet(3)], pods, ...objects };
  for (const [kind, items] of Object.entries(all))
    writeFileSync(join(folder, `${kind}.json`), JSON.stringify({ kind: 'List', items }));
  const script = `#!/bin/sh
DIR='${folder}'
echo "$*" >> "$DIR/calls"
printSockets() { cd '${join(CAPTURES, 'none-basic/healthy')}'/"\${1##*-}"/net && cat tcp tcp6 snmp netstat; }
case "$*" in
  ${cases}
  exec*) printSockets "$2" ;;
  logs*) ;;
  port-forward* | 'get --raw'*) echo 'Error from server (Forbidden): it is forbidden' >&2; exit 1 ;;
  *) cat "$DIR/$2.json" 2>/dev/null || echo '{"kind":"List","items":[]}' ;;
esac
`;
  writeFileSync(join(folder, 'kubectl'), script, { mode: 0o755 });
  writeFileSync(join(folder, 'pids'), '');
  const readLines = (name: string) =>
    readFileSync(join(folder, name), 'utf8').split('\n').filter(Boolean);
  return {
    folder,
    environment: { PATH: `${folder}:${process.env['PATH']}` },
    listVerbs: (name: string) =>
      readLines('calls')
        .filter((call) => call.includes(name) && !call.startsWith('get events'))
        .map((call) => call.split(' ')[0]),
    assertNoChildRuns: () =>
      eventually({
        what: 'all kubectl processes have ended',
        withinMs: 10_000,
        check: () => (readLines('pids').some(isRunning) ? null : true),
      }),
  };
}

/** A killed process stays a zombie if the test runs in a container without an init process. */
function isRunning(pid: string): boolean {
  try {
    process.kill(Number(pid), 0);
    return process.platform !== 'linux' || !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return false;
  }
}
