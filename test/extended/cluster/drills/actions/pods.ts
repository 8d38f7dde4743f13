import assert from 'node:assert/strict';
import { statfsSync } from 'node:fs';
import { eventually } from '../../../../support/eventually.ts';
import type { Shell } from '../../harness/shell.ts';
import { findOwner, listMembers, locateOnNode, lookUpPod } from '../lookups.ts';
import type { Action } from './action.ts';

const EXCEEDED_QUOTA = /exceeded quota: ([\w-]+), requested: (\w+)=\d+, .*?limited: \2=(\d+)/;
const CLOSED_PORTS = /NetworkPolicy \S+\/(\S+) does not allow ports (\d+(?:, \d+)*)/;
const HEAP_SIZE = /(?<=-Xmx)\d+/;
/** No step says how much is enough, so a limit is raised generously. */
const RAISE_FACTOR = 10;

function listAddresses(text: string): string[] {
  return text.match(/\b\d+(?:\.\d+){3}\b(?! now)/g) ?? [];
}

/** Returns true if the pod has a connection, or a connection attempt, to one of the addresses. */
async function usesAddress(
  shell: Shell,
  pod: string,
  addresses: readonly string[],
): Promise<boolean> {
  const { output } = await shell.attempt(`kubectl exec ${pod} -- cat /proc/net/tcp /proc/net/tcp6`);
  return addresses.some((address) => {
    const hex = Buffer.from(address.split('.').map(Number).reverse()).toString('hex');
    return new RegExp(`${hex}:\\w{4} 0[12] `, 'i').test(output);
  });
}

async function isStoredOnVolume(
  shell: Shell,
  pod: string,
  addresses: readonly string[],
): Promise<boolean> {
  const folder = await locateOnNode(shell, await lookUpPod(shell, pod));
  const patterns = addresses.map((address) => `-e ${address}:`).join(' ');
  return (await shell.attempt(`grep -rqF ${patterns} ${folder}`)).code === 0;
}

/** Asks the sidecars, because a pod can be ready without a quorum. A missing pod is not in the quorum. */
async function areOthersInQuorum(shell: Shell, pod: string): Promise<boolean> {
  const replicas = await shell.run('kubectl get statefulset -o jsonpath={.items[0].spec.replicas}');
  const others = (await listMembers(shell)).filter(
    ({ metadata, status }) => metadata.name !== pod && status.podIP !== undefined,
  );
  const answers = await Promise.all(
    others.map(({ status }) =>
      shell.attempt(`curl -sm 3 --noproxy '*' http://${status.podIP}:4888/metrics`),
    ),
  );
  const voting = answers.filter(({ output }) => /^quorum_probe_in_quorum\S* 1$/m.test(output));
  return voting.length === Number(replicas) - 1;
}

export const POD_ACTIONS: readonly Action[] = [
  {
    name: 'restart-pods',
    type: 'restart',
    says: [
      'If the server does not recover, delete the pod {pods}.',
      'Restart only {pods}.',
      'Restart only {pods}, which then copies the data from the leader.',
      'Delete the pod {pods}, and restart no other member.',
    ],
    async run({ shell, pods }) {
      for (const pod of pods) await shell.run(`kubectl delete pod ${pod}`);
    },
  },
  // The responder has made that change itself.
  {
    name: 'accept-own-template',
    type: 'check-template',
    says: [
      '{pods} still has an earlier template. Check that the current one{fields} is correct.',
      '{pods} still have an earlier template. Check that the current one{fields} is correct.',
    ],
    run: () => Promise.resolve('continue'),
  },
  // The next step waits until the server has given the address up.
  {
    name: 'await-dns-cache',
    type: 'configure',
    says: [
      "Wait until Java's cache of the old address has expired (networkaddress.cache.ttl, 30 s by default).",
    ],
    run: () => Promise.resolve('continue'),
  },
  {
    name: 'delete-spare-voter',
    type: 'replace-pods',
    says: [
      'Then delete {pods}. Because such a pod may still vote, do so only while all other members are in the quorum.',
      'Then delete {pods}, one pod at a time. Because such a pod may still vote, do so only while all other members are in the quorum.',
    ],
    async run({ shell, pods }) {
      for (const pod of pods) {
        if (!(await areOthersInQuorum(shell, pod))) continue;
        await shell.run(`kubectl delete pod ${pod}`);
        break;
      }
      return 'diagnose-again';
    },
  },
  {
    name: 'compare-addresses',
    type: 'check',
    says: [
      'Compare the addresses with the output of kubectl get pod -o wide, and correct --members if it is wrong.',
    ],
    async run({ shell, summary }) {
      const current = (await listMembers(shell)).map(({ status }) => status.podIP);
      return listAddresses(summary).some((address) => current.includes(address))
        ? 'diagnose-again'
        : 'continue';
    },
  },
  {
    name: 'restart-server-with-old-address',
    type: 'restart',
    says: [
      "If this member's server keeps using an old address that is not stored on its volume, restart only that server, with its volume.",
      "If this member's server keeps using an old address that is not stored on its volume (it resolves names again when it redials), restart only that server, with its volume.",
    ],
    async run({ shell, pods: [pod = ''], summary }) {
      const addresses = listAddresses(summary);
      if (await isStoredOnVolume(shell, pod, addresses)) return;
      await eventually({
        what: `${pod} gives up the old addresses`,
        withinMs: 60_000,
        pollMs: 3_000,
        check: async () => !(await usesAddress(shell, pod, addresses)) || null,
      }).catch(() => shell.run(`kubectl delete pod ${pod}`));
    },
  },
  // A pod that exists returns by itself, and the controller creates a missing one.
  {
    name: 'bring-back-members',
    type: 'return-members',
    says: [
      'Bring back {pods} before any repair if you can, because a stopped member may have newer writes. Then run diagnose again.',
      'Bring back the failed members with their volumes, and then run diagnose again.',
      'Wait for {pods} to start, or repair what prevents that, and run diagnose again. Only if that is impossible, keep {names} stopped, and repair one member as quorum-probe explain {any} describes.',
    ],
    run: () => Promise.resolve('diagnose-again'),
  },
  {
    name: 'wait',
    type: ['check', 'advise', 'replace-pods'],
    says: [
      'If you have just repaired the fault, run diagnose again until the sidecar has seen that it does not return. Otherwise follow the remedy that quorum-probe explain {any} prints. To see the next failure and its cause, run diagnose with --watch.',
      'Run diagnose again after a minute, and if they still have no quorum, repair what keeps them apart.',
      "Wait for the sync, and do not restart any member until it has finished. If the sync keeps starting over, read the syncing member's log, check its disk and raise the sync timeout.",
      'Continue only if the new template does not repair the fault.',
      'Keep {pods} for now, because the next quorum may need every running voter. Run diagnose again after a minute.',
    ],
    run: () => Promise.resolve('diagnose-again'),
  },
  {
    name: 'raise-quota',
    type: 'configure',
    says: [
      'Change the pod template, or the quota or policy that the FailedCreate event names. If a call to a webhook failed, restore the pods of that webhook. The StatefulSet controller retries automatically.',
    ],
    async run({ shell }) {
      const events = await shell.run('kubectl get events --field-selector reason=FailedCreate');
      const [, quota, resource = '', limit] =
        EXCEEDED_QUOTA.exec(events) ?? assert.fail(`no event names a quota: ${events}`);
      const spec = { hard: { [resource]: RAISE_FACTOR * Number(limit) } };
      await shell.run(`kubectl patch quota ${quota} -p '${JSON.stringify({ spec })}'`);
    },
  },
  {
    name: 'expand-volumes',
    type: 'configure',
    says: [
      'If it is the data volume, expand the PersistentVolumeClaim (spec.resources.requests.storage), and check the retention settings for old snapshots and logs.',
    ],
    // The node has no storage driver that could expand a claim, so the action does that driver's work.
    async run({ shell, pods }) {
      for (const pod of pods) {
        const folder = await locateOnNode(shell, await lookUpPod(shell, pod));
        const { blocks, bsize } = statfsSync(folder);
        await shell.run(`mount -o remount,size=${RAISE_FACTOR * blocks * bsize} ${folder}`);
      }
    },
  },
  {
    name: 'allow-ports',
    type: 'configure',
    says: [
      'Restart no member yet. Allow ports {any} {any} between the members in NetworkPolicy {any} or restore the policy that did so. If the pods need no isolation, delete all the named policies together.',
    ],
    async run({ shell, summary }) {
      const [, policy, ports = ''] = CLOSED_PORTS.exec(summary) ?? assert.fail(summary);
      const value = { ports: ports.split(', ').map((port) => ({ port: Number(port) })) };
      const patch = JSON.stringify([{ op: 'add', path: '/spec/ingress/-', value }]);
      await shell.run(`kubectl patch networkpolicy ${policy} --type=json -p '${patch}'`);
    },
  },
  {
    name: 'raise-heap',
    type: 'change-template',
    says: [
      "If the error names another limit, such as Metaspace or direct buffer memory, raise that limit. Otherwise raise the heap size (-Xmx), and keep the container's memory limit at least a third above it.",
    ],
    async run({ shell, pods: [name] }) {
      const pod = name === undefined ? (await listMembers(shell))[0] : await lookUpPod(shell, name);
      assert.ok(pod !== undefined, 'there is no pod');
      const [container] = pod.spec.containers;
      const variable = container.env.find(({ value = '' }) => HEAP_SIZE.test(value));
      const raised =
        variable?.value?.replace(HEAP_SIZE, (size) => String(RAISE_FACTOR * Number(size))) ??
        assert.fail('no variable sets -Xmx');
      await shell.run(
        `kubectl set env statefulset/${findOwner(pod)} -c ${container.name} ${variable?.name}='${raised}'`,
      );
    },
  },
];
