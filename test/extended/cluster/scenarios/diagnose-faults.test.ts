// The live cases of `diagnose` on an ensemble without a sidecar. Each one tests a source of evidence or runs a repair.
// `npm run test:scenarios` checks the ranking and the remedies of the other faults, with the folders that ../faults/record.ts has saved.
import assert from 'node:assert/strict';
import { SYMPTOMS_HEADING } from '../../../../src/common/problems/finding-groups.ts';
import { assertFirstScreen, FIRST_SCREENS } from '../../../cli/diagnose/first-screens.ts';
import { FAULTS } from '../faults/catalogue.ts';
import { ALL_PODS, LAST_POD, startEnsemble } from '../faults/ensemble.ts';
import { saveFault, VIEWER, withFault, withNamespace } from '../faults/fault.ts';
import { clusterCase } from '../harness/case.ts';
import { diagnose, HEALTHY, START_MS, waitForFirstLine } from '../harness/diagnosing.ts';
import { readCodeBlocks } from '../harness/manual.ts';
import { deletePods } from '../harness/pod-deletion.ts';
import { openShell } from '../harness/shell.ts';

clusterCase(
  'whole',
  'twenty diagnoses of a healthy ensemble name no cause, also after restarts',
  () =>
    withNamespace(async (namespace) => {
      await startEnsemble(namespace);
      for (const pod of [null, ...ALL_PODS]) {
        if (pod !== null) await deletePods(namespace, pod);
        await waitForFirstLine(namespace, { line: HEALTHY, code: 0, withinMs: START_MS });
        for (const args of [[], VIEWER, [], VIEWER, []]) {
          const { out, code } = await diagnose(namespace, args);
          assert.doesNotMatch(out, /\((?:critical|warning)/);
          assert.ok(!out.includes(SYMPTOMS_HEADING), out);
          assert.equal(code, args === VIEWER ? 2 : 0, out);
        }
      }
      return '12 with all permissions, 8 with the view role';
    }),
);

/** Stages a fault, checks its first screen as the replay does, and then runs `repair`. */
function faultCase(
  title: string,
  name: keyof typeof FAULTS,
  repair: (namespace: string) => Promise<string> = async () => `explained ${name}`,
): void {
  clusterCase('whole', title, () =>
    withFault(FAULTS[name], async (namespace) => {
      await assertFirstScreen(await saveFault(namespace, FAULTS[name]), FIRST_SCREENS[name]);
      return await repair(namespace);
    }),
  );
}

faultCase("diagnose reads a crashed server's log and the revisions", 'invalid-configuration');
faultCase("diagnose reads the StatefulSet's events about a missing pod", 'quota-exhausted');
faultCase("diagnose reads the events of a pod's volume claim", 'storage-class-missing');
faultCase("diagnose reads a container's CPU throttling", 'cpu-throttled');
faultCase("diagnose reads the state of the cluster's DNS", 'dns-unavailable');
faultCase('diagnose finds a member that its StatefulSet has released', 'label-removed');
faultCase("diagnose reads etcd's alarms", 'etcd-over-quota');

faultCase(
  "the runbook's commands repair the volume of a crashing pod",
  'data-dirs-mixed-up',
  async (namespace) => {
    const shell = await openShell(namespace);
    const [definitions] = readCodeBlocks('Start here', 'sh');
    const [copy] = readCodeBlocks('Repairing a volume', 'sh');
    const move = 'mkdir -p /data/logs/version-2 && mv /data/version-2/log.* /data/logs/version-2';
    await shell.run(
      [
        definitions,
        `NAMESPACE=${namespace} POD=${LAST_POD}`,
        copy,
        `kube exec "$POD-repair" -c "$CONTAINER" -- bash -c '${move}'`,
        'kube delete pod "$POD-repair" --now',
      ].join('\n'),
    );
    return waitForFirstLine(namespace, { line: HEALTHY, code: 0, withinMs: START_MS });
  },
);

faultCase('the remedy for a hanging resize works', 'resize-hangs', async (namespace) => {
  await deletePods(namespace, 'zookeeper-0');
  // The election may end with all members in the quorum, or in the state of the next case.
  const line = /(\d) of \1 voters in quorum|zookeeper-0 .*cannot join/;
  return waitForFirstLine(namespace, { line, code: 1 });
});

faultCase(
  'the remedy works if only the leader has the old voter list',
  'resize-leader-has-old-list',
  async (namespace) => {
    await deletePods(namespace, 'zookeeper-1');
    return waitForFirstLine(namespace, { line: /^HEALTHY {2}4 of 4 voters in quorum/, code: 0 });
  },
);
