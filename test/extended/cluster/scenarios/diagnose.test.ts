import assert from 'node:assert/strict';
import { join } from 'node:path';
import { before } from 'node:test';
import { runDiagnoseWith } from '../../../cli/diagnose/fake-cluster.ts';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase } from '../harness/case.ts';
import { FAULTS, waitUntilHealthy } from '../harness/diagnosed-faults.ts';
import {
  createKubeconfig,
  diagnose,
  EXEC,
  folder,
  HEALTHY,
  PODS,
  START_MS,
  STATEFUL_SETS,
  waitForFirstLine,
  waitForHealthyDiagnosis,
  ZOOKEEPER,
} from '../harness/diagnosing.ts';
import { type FaultInjector, startFaultInjector } from '../harness/fault-injector.ts';
import { IMAGES } from '../harness/images.ts';
import { dropNamespace, makeNamespace } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';
import { installPlugin, type PluginRun, runPlugin } from '../harness/plugin.ts';

const NOTHING_INSTALLED = { components: [] };

let namespace: string;
let injector: FaultInjector;

before(async () => {
  namespace = await makeNamespace('diagnose');
  injector = await startFaultInjector();
  await apply(namespace, await renderExample(NOTHING_INSTALLED));
});

clusterCase('whole', 'diagnose reports that an ensemble without a probe is healthy', () =>
  waitUntilHealthy({ namespace, injector }),
);

clusterCase('whole', 'a saved folder gives the same diagnosis without the cluster', async () => {
  const saved = join(folder, 'saved');
  const live = await diagnose(namespace, ['--save', saved]);
  const again = await runDiagnoseWith(['--from', saved]);
  assert.equal(again.out, live.out);
  assert.equal(again.code, live.code);
  return `exit code ${again.code}`;
});

clusterCase('whole', 'kubectl quorum runs diagnose, with and without --watch', async () => {
  const env = installPlugin(folder);
  const args = [ZOOKEEPER, '-n', namespace];
  // On a busy machine, a read can time out.
  const isHealthy = ({ code, lines }: PluginRun): boolean =>
    code === 0 && HEALTHY.test(lines[0] ?? '');
  const untilHealthy = (more: readonly string[], maxLines?: number) =>
    eventually({
      what: `kubectl quorum ${more.join(' ')} is healthy`,
      withinMs: START_MS,
      async check() {
        const ran = await runPlugin(env, [...args, ...more], maxLines);
        return isHealthy(ran) ? ran : null;
      },
    });
  const once = await untilHealthy([]);
  const watched = await untilHealthy(['--watch', '-o', 'short'], 2);
  assert.equal(watched.lines.length, 2);
  return `${once.lines.length} lines; watched twice`;
});

clusterCase('whole', 'the health is unknown without the pods/exec permission', async () => {
  const config = await createKubeconfig(namespace, 'reader', [PODS]);
  const args = ['--kubeconfig', config];
  const line = /^UNKNOWN .*kubectl exec is forbidden/;
  const shown = await waitForFirstLine(namespace, { line, code: 2, args });
  const { out } = await diagnose(namespace, args);
  assert.match(out, /pods\/exec/);
  assert.match(out, /- the StatefulSet cannot be read/);
  return shown;
});

clusterCase('whole', 'diagnose works with only the pods and pods/exec permissions', async () => {
  const config = await createKubeconfig(namespace, 'exec-only', [PODS, EXEC]);
  const args = ['--kubeconfig', config];
  const unsized = /^UNKNOWN .*the number of members is unknown/;
  const alone = await waitForFirstLine(namespace, { line: unsized, code: 2, args });
  const sized = [...args, '--ensemble-size=3'];
  const told = await waitForFirstLine(namespace, { line: HEALTHY, code: 0, args: sized });
  const { gaps } = await waitForHealthyDiagnosis(namespace, sized);
  for (const kind of ['services', 'endpointslices', 'poddisruptionbudgets', 'configmaps']) {
    assert.ok(
      gaps.some((gap) => gap.startsWith(`${kind} cannot be read: `)),
      gaps.join('\n'),
    );
  }
  const unasked = /^zookeeper-0: the server could not be queried: .*portforward/;
  assert.ok(
    gaps.some((gap) => unasked.test(gap)),
    gaps.join('\n'),
  );
  return `${alone}; with --ensemble-size=3 ${told}`;
});

clusterCase('whole', '--debug-image reads the sockets through an ephemeral container', async () => {
  const args = ['--debug-image', IMAGES.probe];
  const config = await createKubeconfig(namespace, 'no-debug', [PODS, EXEC, STATEFUL_SETS]);
  const refused = await waitForFirstLine(namespace, {
    line: /^UNKNOWN .*pods\/ephemeralcontainers/,
    code: 2,
    args: [...args, '--kubeconfig', config],
  });
  const added = await waitForFirstLine(namespace, { line: HEALTHY, code: 0, args });
  const read = async () =>
    (await waitForHealthyDiagnosis(namespace, args)).members.map(
      ({ container }) => container ?? '',
    );
  const containers = await read();
  for (const one of containers) assert.match(one, /^quorum-probe-reader-node-/);
  assert.deepEqual(await read(), containers);
  return `without the RBAC permission: ${refused}; with it: ${added}`;
});

for (const [title, testFault] of FAULTS) {
  clusterCase('whole', `diagnose names ${title}`, () => testFault({ namespace, injector }));
}

clusterCase(
  'whole',
  'diagnose names a listener on loopback and host names that match no pod',
  async () => {
    const lines: string[] = [];
    const loopback = (text: string) => text.replace(/^(server\.1=)[^:]+/m, '$1127.0.0.1');
    const typo = (text: string) => text.replaceAll('zookeeper-headless', 'zk-typo');
    const faults: readonly (readonly [string, (text: string) => string, RegExp])[] = [
      [
        'loopback',
        loopback,
        /the server on zookeeper-0.* listens for peers only on a loopback address/,
      ],
      ['names', typo, /the server configuration lists zookeeper-0\.zk-typo/],
    ];
    for (const [name, zooCfg, line] of faults) {
      const own = await makeNamespace(`diagnose-${name}`);
      await apply(own, await renderExample({ ...NOTHING_INSTALLED, zooCfg }));
      lines.push(await waitForFirstLine(own, { line, code: 1, withinMs: START_MS }));
      await dropNamespace(own);
    }
    return lines.join('; ');
  },
);
