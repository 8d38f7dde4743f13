import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { eventually } from '../../../support/eventually.ts';
import type { Shell } from '../../harness/shell.ts';
import {
  copyToWorkstation,
  findVariable,
  listMembers,
  locateOnNode,
  lookUpPod,
  readPassword,
} from '../lookups.ts';
import { type Action, comparePositions, matchSentence, moveToBackup } from './action.ts';

const snapshotStatus = z.object({ revision: z.number() });

async function findDataDirectory(shell: Shell, name: string): Promise<string> {
  const pod = await lookUpPod(shell, name);
  const path = findVariable(pod, 'ETCD_DATA_DIR') ?? assert.fail(`${name} has no data directory`);
  return locateOnNode(shell, pod, path);
}

async function readRevision(shell: Shell, pod: string): Promise<bigint> {
  const database = join(await findDataDirectory(shell, pod), 'member/snap/db');
  if (!existsSync(database)) return 0n;
  const copy = copyToWorkstation(shell, database);
  const status = await shell.run(`etcdctl snapshot status ${copy} -w json`);
  return BigInt(snapshotStatus.parse(JSON.parse(status)).revision);
}

/** Returns a function that runs etcdctl on the members other than `pod`. */
async function connectToOthers(shell: Shell, pod: string) {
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
    says: matchSentence(/Copy member\/snap\/db of PODS.*snapshot status.*stop here/),
    run: (input) => comparePositions(input, (pod) => readRevision(input.shell, pod)),
  },
  {
    name: 'check-peer-urls',
    says: /^If a peer URL contains an IP address/,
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
    empties: true,
    says: matchSentence(/Move the data directory of PODS to a backup folder/),
    async run({ shell, pods }) {
      for (const pod of pods) moveToBackup(await findDataDirectory(shell, pod));
    },
  },
  {
    name: 'register-member',
    says: matchSentence(/Register PODS again with etcdctl member remove and member add/),
    async run({ shell, pods }) {
      for (const pod of pods) await registerAgain(shell, pod);
    },
  },
];
