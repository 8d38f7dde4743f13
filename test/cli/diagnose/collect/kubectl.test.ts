import assert from 'node:assert/strict';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { diagnosisSchema } from '../../../../src/cli/diagnose/analyze/schema.ts';
import type { KubeletTimeouts } from '../../../../src/cli/diagnose/collect/kubelet-requests.ts';
import { queryPodStatusEndpoints } from '../../../../src/cli/diagnose/collect/query-pod.ts';
import { createKubectl } from '../../../../src/cli/kubectl/kubectl.ts';
import { parsePods } from '../../../../src/cli/kubectl/objects.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';
import {
  createProcessDependencies,
  createTempFolder,
  pod,
  runDiagnoseWith,
} from '../fake-cluster.ts';
import { HANG, writeKubectl } from '../kubectl-executable.ts';

const LIMITS = { timeoutMs: 20_000, maxBytes: 10_000 };

/** Writes a shell script that acts as kubectl. */
function writeScript(t: TestContext, text: string): string {
  const path = join(createTempFolder(t), 'kubectl');
  writeFileSync(path, `#!/bin/sh\n${text}\n`);
  chmodSync(path, 0o755);
  return path;
}

function createScriptedKubectl(t: TestContext, text: string, flags: readonly string[] = []) {
  const created = createKubectl({ program: writeScript(t, text), flags, concurrency: 2 });
  t.after(() => created.end());
  return created;
}

test('the cluster flags follow the kubectl verb', async (t) => {
  const result = await createScriptedKubectl(t, 'echo "$@"', ['--context=a b']).run(
    ['get', 'pods'],
    LIMITS,
  );
  assert.equal(result.kind, 'ok');
  assert.equal(result.out.toString(), 'get --context=a b pods\n');
});

test('a call is killed if it exceeds the timeout or the output limit', async (t) => {
  const slow = await createScriptedKubectl(t, 'exec sleep 600').run(['get'], {
    ...LIMITS,
    timeoutMs: 200,
  });
  assert.deepEqual(slow.kind === 'failed' && [slow.why, slow.reason], [
    'timeout',
    'kubectl timed out after 0.2 s',
  ]);
  const long = await createScriptedKubectl(t, 'exec yes').run(['get'], LIMITS);
  assert.deepEqual(long.kind === 'failed' && [long.why, long.reason], [
    'too-long',
    'the output of kubectl exceeds the limit of 10000 bytes',
  ]);
});

test('a call accepts whatever is left of a deadline as its timeout', async (t) => {
  const fast = createScriptedKubectl(t, 'echo done');
  assert.equal((await fast.run(['get'], { ...LIMITS, timeoutMs: 7499.95965 })).kind, 'ok');
  for (const timeoutMs of [0.4, 0, -3]) {
    const slow = createScriptedKubectl(t, 'exec sleep 600');
    const result = await slow.run(['get'], { ...LIMITS, timeoutMs });
    assert.equal(result.kind === 'failed' && result.why, 'timeout');
  }
});

test("Istio's proxy is queried through a real kubectl process", async (t) => {
  const fixtures = join(import.meta.dirname, '../../../fixtures/envoy');
  const program = writeScript(
    t,
    `printf '2026-12-26T10:42:06.655492Z\\twarn\\tOS CA Cert could not be found for agent\\n'
    case "$*" in
      *server_info) cat '${fixtures}/server_info.json' ;;
      *dynamic_listeners*) cat '${fixtures}/listeners.json' ;;
      *dynamic_active_clusters*) cat '${fixtures}/clusters-loopback.json' ;;
      *) exit 1 ;;
    esac`,
  );
  const containers = [{ name: 'zookeeper' }, { name: 'istio-proxy' }];
  const [meshed] = parsePods([pod('zookeeper-0', '10.0.0.1', { spec: { containers } })]);
  assert.ok(meshed);
  const { envoy } = await queryPodStatusEndpoints({
    ...createProcessDependencies(program),
    serverClient: undefined,
    pod: meshed,
    sockets: { kind: 'failed', why: 'unreadable', reason: 'the sockets were not read' },
    profile: zookeeper,
  });
  assert.equal(envoy?.kind === 'answered' && envoy.ports.get(3888)?.delivery.kind, 'loopback');
});

/**
 * Each case has kubectl's standard error, the expected kind of failure and the expected message.
 */
const FAILURES: readonly (readonly [string, string, string])[] = [
  [
    'Error from server (Forbidden): pods "a" is forbidden: User "x" cannot get resource "pods"',
    'forbidden',
    'pods "a" is forbidden: User "x" cannot get resource "pods"',
  ],
  [
    'error: You must be logged in to the server (Unauthorized)',
    'unauthenticated',
    'You must be logged in to the server (Unauthorized)',
  ],
  [
    'Unable to connect to the server: getting credentials: exec: executable kubelogin not found\n\nIt looks like you are trying to use a client-go credential plugin that is not installed.\n\nTo learn more about this feature, consult the documentation available at:\n      https://kubernetes.io/docs/reference/access-authn-authz/authentication/#client-go-credential-plugins',
    'unauthenticated',
    'Unable to connect to the server: getting credentials: exec: executable kubelogin not found',
  ],
  [
    'Error from server (NotFound): statefulsets.apps "b" not found',
    'not-found',
    'statefulsets.apps "b" not found',
  ],
  [
    'error: the server doesn\'t have a resource type "peerauthentications"',
    'no-such-kind',
    'the server doesn\'t have a resource type "peerauthentications"',
  ],
  [
    'error: Internal error occurred: exec failed: unable to start container process: exec: "cat": executable file not found in $PATH: unknown',
    'no-such-program',
    'Internal error occurred: exec failed: unable to start container process: exec: "cat": executable file not found in $PATH: unknown',
  ],
  [
    'executable file `cat` not found in $PATH: No such file or directory',
    'no-such-program',
    'executable file `cat` not found in $PATH: No such file or directory',
  ],
  [
    'Unable to connect to the server: dial tcp: i/o timeout',
    'failed',
    'Unable to connect to the server: dial tcp: i/o timeout',
  ],
];

for (const [stderr, why, reason] of FAILURES) {
  test(`a failure is classified by its message: ${why}`, async (t) => {
    const quoted = stderr.replaceAll("'", "'\\''");
    const text = `printf '%s\\n' '${quoted}' >&2; exit 1`;
    const result = await createScriptedKubectl(t, text).run(['get'], LIMITS);
    assert.deepEqual(result.kind === 'failed' && [result.why, result.reason], [why, reason]);
  });
}

test('control characters in an error message are replaced', async (t) => {
  const result = await createScriptedKubectl(t, "printf 'error: \\033[2Jx\\n' >&2; exit 1").run(
    ['get'],
    LIMITS,
  );
  assert.equal(result.kind === 'failed' && result.reason, '?[2Jx');
});

test('a port-forward reports its local port, and closing it kills kubectl', async (t) => {
  const pidFile = join(createTempFolder(t), 'pid');
  const text = [
    `echo $$ > ${pidFile}`,
    'echo "Forwarding from 127.0.0.1:40001 -> 2181"',
    'echo "Forwarding from [::1]:40001 -> 2181"',
    'exec sleep 600',
  ].join('\n');
  const opened = await createScriptedKubectl(t, text).forward('zk-0', 2181, 20_000);
  assert.ok(typeof opened !== 'string');
  assert.equal(opened.port, 40_001);
  const pid = Number(readFileSync(pidFile, 'utf8'));
  assert.equal(isProcessRunning(pid), true);
  opened.close();
  while (isProcessRunning(pid)) await delay(5);
});

function isProcessRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

test('a port-forward that is refused or never opens gives its reason', async (t) => {
  const refused = createScriptedKubectl(
    t,
    'echo "error: unable to forward port because pod is not running" >&2; exit 1',
  );
  assert.equal(
    await refused.forward('zk-0', 2181, 20_000),
    'unable to forward port because pod is not running',
  );
  const silent = createScriptedKubectl(t, 'exec sleep 600');
  assert.equal(
    await silent.forward('zk-0', 2181, 200),
    'kubectl port-forward did not start within 0.2 s',
  );
});

test('calls above the concurrency limit are queued and all complete', async (t) => {
  const own = createScriptedKubectl(t, 'echo "$1"');
  const results = await Promise.all(
    Array.from({ length: 7 }, (_, at) => own.run([String(at)], LIMITS)),
  );
  assert.deepEqual(
    results.map(({ out }) => out.toString().trim()),
    ['0', '1', '2', '3', '4', '5', '6'],
  );
});

test('a timeout shows the login prompt that kubectl printed', async (t) => {
  const waiting = createScriptedKubectl(t, 'echo "enter the code ABCD" >&2; exec sleep 600');
  const result = await waiting.run(['get'], { ...LIMITS, timeoutMs: 5_000 });
  assert.match(result.kind === 'failed' ? result.reason : '', /enter the code ABCD/);
});

test('the input of a call reaches kubectl', async (t) => {
  const { out } = await createScriptedKubectl(t, 'cat').run(['create'], { ...LIMITS, input: '{}' });
  assert.equal(out.toString(), '{}');
});

test('no queued or later call starts a process after the end', async (t) => {
  const ended = createScriptedKubectl(t, 'exec sleep 600');
  const calls = Array.from({ length: 3 }, () => ended.run(['get'], LIMITS));
  ended.end();
  for (const result of await Promise.all([...calls, ended.run(['get'], LIMITS)]))
    assert.equal(result.kind === 'failed' && result.why, 'aborted');
});

const NEVER_MS = 600_000;

async function diagnoseWithTimeouts(
  folder: string,
  timeouts: Partial<KubeletTimeouts>,
  flags: readonly string[] = [],
) {
  let skippedMs = 0;
  const { out } = await runDiagnoseWith(['statefulset/zookeeper', '--json', ...flags], () => ({
    ...createProcessDependencies(join(folder, 'kubectl')),
    clock: () => performance.now() + skippedMs,
    delay(ms) {
      skippedMs += ms;
      return Promise.resolve();
    },
    kubeletTimeouts: {
      checkAfterMs: NEVER_MS,
      comparedMs: NEVER_MS,
      afterFirstAnswerMs: 0,
      aloneMs: NEVER_MS,
      ...timeouts,
    },
  }));
  return diagnosisSchema.parse(JSON.parse(out));
}

const LOST_POD = `get\\ events*) echo '{"kind":"List","items":[]}' ;; *zookeeper-2*) ${HANG} ;;`;

test('diagnose gives up on a pod whose kubelet answers nothing while the others answer', async (t) => {
  const kubectl = writeKubectl(t, { cases: LOST_POD });
  const { health, members, causes } = await diagnoseWithTimeouts(kubectl.folder, {
    checkAfterMs: 0,
    afterFirstAnswerMs: 1_000,
    comparedMs: 1_000,
  });
  assert.equal(health, 'unknown');
  assert.deepEqual(
    members.map(({ seenBy }) => seenBy),
    ['tables', 'tables', 'nothing'],
  );
  assert.match(members[2]?.unread ?? '', /kubelet of node node-2 answered no request/);
  assert.ok(!causes.some(({ code }) => code === 'member-down'));
  assert.deepEqual(kubectl.listVerbs('zookeeper-2').sort(), ['exec', 'port-forward']);
  await kubectl.assertNoChildRuns();
});

test('diagnose does not wait for a pod on a node that has stopped reporting', async (t) => {
  const nodes = ['True', 'False', 'Unknown'].map((status, at) => ({
    kind: 'Node',
    metadata: { name: `node-${at}` },
    status: { conditions: [{ type: 'Ready', status }] },
  }));
  const kubectl = writeKubectl(t, { cases: LOST_POD, objects: { nodes } });
  const { health, members } = await diagnoseWithTimeouts(kubectl.folder, {});
  assert.equal(health, 'unknown');
  assert.deepEqual(
    members.map(({ unread }) => unread?.includes('NotReady')),
    [undefined, undefined, true],
  );
  assert.ok(kubectl.listVerbs('zookeeper-2').length <= 1);
  await kubectl.assertNoChildRuns();
});

test('diagnose waits for a slow exec if the kubelet accepts a port-forward', async (t) => {
  // The exec ends only after the other pods have answered and the timeout has passed.
  const cases = `'exec zookeeper-2'*) [ -e "$DIR/slept" ] || sleep 1.5; : > "$DIR/slept"; printSockets "$2" ;;
    port-forward*zookeeper-2*) [ -e "$DIR/slept" ] && exit 1; echo 'Forwarding from 127.0.0.1:1 -> 1'; ${HANG} ;;`;
  const kubectl = writeKubectl(t, { cases });
  const timeouts = { checkAfterMs: 0, comparedMs: 1_200 };
  assert.equal((await diagnoseWithTimeouts(kubectl.folder, timeouts)).health, 'healthy');
  await kubectl.assertNoChildRuns();
});

test('diagnose gives up on all pods if no kubelet answers', async (t) => {
  const kubectl = writeKubectl(t, { cases: `exec*) ${HANG} ;;` });
  const { health } = await diagnoseWithTimeouts(kubectl.folder, { comparedMs: 0, aloneMs: 200 });
  assert.equal(health, 'unknown');
  assert.ok(kubectl.listVerbs('zookeeper-0').every((verb) => verb === 'exec'));
});

test('--debug-image adds no container to a pod whose kubelet does not answer', async (t) => {
  const kubectl = writeKubectl(t, { cases: `port-forward*) ${HANG} ;;` });
  const flags = ['--debug-image', 'busybox'];
  const { members } = await diagnoseWithTimeouts(kubectl.folder, { aloneMs: 500 }, flags);
  assert.match(members[0]?.unread ?? '', /kubelet of node node-0 answered no request/);
  assert.deepEqual(kubectl.listVerbs('zookeeper-0'), ['port-forward']);
  await kubectl.assertNoChildRuns();
});
