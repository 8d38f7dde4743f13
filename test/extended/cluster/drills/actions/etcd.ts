import assert from 'node:assert/strict';
import { join } from 'node:path';
import { eventually } from '../../../../support/eventually.ts';
import type { Shell } from '../../harness/shell.ts';
import {
  findOwner,
  findVariable,
  listMembers,
  locateOnNode,
  lookUpAnyMember,
  lookUpPod,
  readPassword,
} from '../lookups.ts';
import { type Action, moveToBackup } from './action.ts';
import { copyMembers, runComparison } from './copies.ts';

async function findDataDirectory(shell: Shell, name: string): Promise<string> {
  const pod = await lookUpPod(shell, name);
  const path = findVariable(pod, 'ETCD_DATA_DIR') ?? assert.fail(`${name} has no data directory`);
  return locateOnNode(shell, pod, path);
}

/** Returns a function that runs etcdctl on the members other than `pod`. */
export async function connectToOthers(shell: Shell, pod: string) {
  const others = (await listMembers(shell)).filter(({ metadata }) => metadata.name !== pod);
  const endpoints = others.flatMap(({ status }) => (status.podIP ? `${status.podIP}:2379` : []));
  const password = await readPassword(shell, await lookUpPod(shell, pod));
  // etcd refuses a change of its members until they have been connected for five seconds.
  return (args: string) =>
    eventually({
      what: `etcd accepts ${args}`,
      withinMs: 60_000,
      check: () => shell.run(`etcdctl --endpoints ${endpoints} --user root:${password} ${args}`),
    });
}

async function registerAgain(shell: Shell, pod: string): Promise<void> {
  const etcdctl = await connectToOthers(shell, pod);
  const members = (await etcdctl('member list')).split('\n');
  const member = members.find((line) => line.includes(`//${pod}.`));
  const [id, , , peerUrl] = member?.split(', ') ?? assert.fail(`${pod} is no member`);
  await etcdctl(`member remove ${id}`);
  await etcdctl(`member add ${pod} --peer-urls ${peerUrl}`);
}

export const ETCD_ACTIONS: readonly Action[] = [
  {
    name: 'compare-revisions',
    type: 'compare',
    says: [
      `Copy the folders member/snap and member/wal of {pods} to a local folder damaged/POD for each pod, and those of every undamaged member to intact/POD. The image of etcd has no tar for kubectl cp, so read each member through a copy of its pod (quorum-probe explain comparing-copies). Run these commands in one shell beside those folders, with etcdutl in the PATH (etcdctl before 3.5). Continue only if their last line is "continue". Otherwise stop here, and read the reason that they print. Empty no member, keep the copies, and follow etcd's disaster recovery with the copy that has the newest data ({any}).`,
    ],
    runsCommands: true,
    async run(input) {
      await copyMembers(input, async (pod) => [
        join(await findDataDirectory(input.shell, pod), 'member'),
      ]);
      return runComparison(input);
    },
  },
  {
    name: 'check-other-members',
    type: 'check-members',
    says: [
      "Continue only if every member other than {pods} works, as etcdctl endpoint health --cluster shows, because etcd may otherwise refuse to add {names} again. Bring the others back first. If that is impossible, change nothing yet, and follow etcd's guide to reconfiguration ({any}).",
    ],
    async run({ shell, pods: [pod = ''] }) {
      const others = (await listMembers(shell)).filter(({ metadata }) => metadata.name !== pod);
      const endpoints = others.map(({ status }) => `${status.podIP}:2379`);
      if (others.some(({ status }) => status.podIP === undefined)) return 'diagnose-again';
      // The members' names resolve only in a pod, so the command gets their addresses in place of --cluster.
      const password = await readPassword(shell, await lookUpPod(shell, pod));
      const { code } = await shell.attempt(
        `etcdctl --endpoints ${endpoints} --user root:${password} endpoint health`,
      );
      return code === 0 ? 'continue' : 'diagnose-again';
    },
  },
  {
    name: 'remove-unstarted-voter',
    type: 'configure',
    says: [
      'Unless you still want to add {pods}, remove it from the voters. Give etcdctl your usual options for TLS and the login. The command fails if that member has ever started, and deploy/OPERATIONS.md#removing-a-voter then applies.',
    ],
    runsCommands: true,
    async run({ shell, commands }) {
      const login = `--user root:${await readPassword(shell, await lookUpAnyMember(shell))}`;
      for (const line of commands)
        await shell.run(line.replaceAll(' etcdctl ', ` etcdctl ${login} `));
    },
  },
  {
    name: 'add-to-initial-cluster',
    type: 'change-template',
    says: [
      'No voter can be removed without a quorum, so let {pods} join. Add it to the initial cluster with the peer URL that it was registered with, and set the initial cluster state to existing.',
    ],
    async run({ shell, pods: [name = ''] }) {
      const pod = await lookUpAnyMember(shell);
      // A login needs a quorum, but the member list of this release needs neither.
      const members = await shell.run(`etcdctl --endpoints ${pod.status.podIP}:2379 member list`);
      const url =
        new RegExp(`https?://${name}\\.[^,\\s]+`).exec(members)?.[0] ?? assert.fail(members);
      await shell.run(
        `kubectl set env statefulset/${findOwner(pod)} -c ${pod.spec.containers[0].name} ETCD_INITIAL_CLUSTER=${findVariable(pod, 'ETCD_INITIAL_CLUSTER')},${name}=${url} ETCD_INITIAL_CLUSTER_STATE=existing`,
      );
    },
  },
  {
    name: 'check-peer-urls',
    type: 'configure',
    says: [
      'If a peer URL contains an IP address, replace it with a DNS name while the cluster has a quorum: etcdctl member update ID --peer-urls=https://NAME:2380.',
    ],
    async run({ shell, pods: [pod = ''] }) {
      const etcdctl = await connectToOthers(shell, pod);
      assert.doesNotMatch(
        await etcdctl('member list'),
        /\/\/[\d.]+:2380/,
        'no drill has such a URL',
      );
    },
  },
  {
    name: 'move-data-directory',
    type: 'discard-data',
    empties: true,
    says: ['Move the data directory of {pods} to a backup folder.'],
    async run({ shell, pods }) {
      for (const pod of pods) moveToBackup(await findDataDirectory(shell, pod));
    },
  },
  {
    name: 'register-member',
    type: 'force',
    says: ['Register {pods} again with etcdctl member remove and member add.'],
    async run({ shell, pods }) {
      for (const pod of pods) await registerAgain(shell, pod);
    },
  },
];
