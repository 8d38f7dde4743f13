import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdirSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { readCodeBlocks } from '../../harness/manual.ts';
import type { Shell } from '../../harness/shell.ts';
import {
  copyToWorkstation,
  findClaim,
  getObject,
  listMembers,
  listObjects,
  locateOnNode,
  lookUpPod,
} from '../lookups.ts';
import type { Action, ActionInput } from './action.ts';
import { listPodNames } from './sentences.ts';

const claimSchema = z.object({
  metadata: z.object({ name: z.string(), namespace: z.string() }),
  spec: z.object({ storageClassName: z.string().default(''), volumeName: z.string().optional() }),
});
type Claim = z.infer<typeof claimSchema>;

const volumeSchema = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.looseObject({
    claimRef: z.object({ name: z.string(), namespace: z.string() }).optional(),
    local: z.object({ path: z.string() }),
  }),
  status: z.object({ phase: z.string() }),
});

async function lookUpClaim(shell: Shell, pod: string): Promise<Claim> {
  return getObject(shell, `pvc ${findClaim(await lookUpPod(shell, pod)).claim}`, claimSchema);
}

/** The volumes that the responder has taken from their claims. They are Released too, but they are not the originals. */
const replacedVolumes = new Set<string>();

/** Returns the runbook's commands that give a volume back to its claim, with the values of their variables. */
export function formatVolumeReturn(
  variables: Record<'NAMESPACE' | 'MEMBER' | 'CLAIM' | 'VOLUME', string>,
): string {
  const [functions = ''] = readCodeBlocks('Start here', 'sh');
  const [commands = assert.fail('the runbook has no commands')] = readCodeBlocks(
    'Restoring a retained volume',
    'sh',
  );
  const assignments = Object.entries(variables).map(([name, value]) => `${name}=${value}`);
  return [functions, ...assignments, commands].join('\n');
}

/** A volume outlives its claim if its reclaim policy is Retain. Returns false if the pod has no such volume. */
async function restoreVolume(shell: Shell, pod: string): Promise<boolean> {
  const claim = await lookUpClaim(shell, pod);
  const { name, namespace } = claim.metadata;
  const original = (await listObjects(shell, 'pv', volumeSchema)).find(
    ({ metadata, spec: { claimRef }, status }) =>
      status.phase === 'Released' &&
      !replacedVolumes.has(metadata.name) &&
      claimRef?.name === name &&
      claimRef.namespace === namespace,
  )?.metadata.name;
  if (original === undefined) return false;
  if (claim.spec.volumeName !== undefined) replacedVolumes.add(claim.spec.volumeName);
  await shell.run(
    formatVolumeReturn({ NAMESPACE: namespace, MEMBER: pod, CLAIM: name, VOLUME: original }),
  );
  return true;
}

/** The node has no provisioner, so the new volume is a new folder beside the existing ones. */
async function bindNewVolume(shell: Shell, claim: Claim): Promise<void> {
  const [{ spec } = assert.fail('there is no volume')] = await listObjects(
    shell,
    'pv',
    volumeSchema,
  );
  const name = `new-${randomUUID()}`;
  const path = join(dirname(spec.local.path), name);
  mkdirSync(path);
  const volume = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name },
    spec: {
      ...spec,
      local: { path },
      storageClassName: claim.spec.storageClassName,
      claimRef: claim.metadata,
    },
  };
  await shell.run(`echo '${JSON.stringify(volume)}' | kubectl create -f -`);
  await shell.run(`kubectl wait pv ${name} --for=jsonpath={.status.phase}=Bound --timeout=2m`);
}

async function backUp({ shell, pods }: Pick<ActionInput, 'shell' | 'pods'>): Promise<undefined> {
  for (const pod of pods) {
    if ((await lookUpClaim(shell, pod)).spec.volumeName !== undefined)
      copyToWorkstation(shell, await locateOnNode(shell, await lookUpPod(shell, pod)));
  }
}

export const VOLUME_ACTIONS: readonly Action[] = [
  {
    name: 'back-up-kept-members',
    type: 'back-up',
    says: [
      'The data of {pods} is intact, so back it up first, and keep {names} running.',
      'Unless several members log the same length, back up the volume of {pods}, because a damaged file can cause this error too.',
      'Back up the data of {pods}, and empty no member yet. The undamaged members are enough for a quorum, and one of them may be without data already.',
    ],
    run: backUp,
  },
  {
    name: 'back-up-kept-members',
    type: 'back-up',
    says: [
      'The data of {pods} seems intact. Back it up first, keep {names} running, and continue only if that data is not empty.',
    ],
    async run({ shell, pods }) {
      await backUp({ shell, pods });
      for (const pod of pods) {
        const folder = await locateOnNode(shell, await lookUpPod(shell, pod));
        if (readdirSync(folder).length === 0) return 'stop';
      }
      return 'continue';
    },
  },
  {
    name: 'check-claims',
    type: 'check',
    says: [
      'If kubectl get pvc lacks the claims of the removed pods, back up the remaining members, and add one replica at a time, because members without data could form a majority.',
    ],
    async run({ shell, headline }) {
      const claims = (await listObjects(shell, 'pvc', claimSchema)).map(
        ({ metadata }) => metadata.name,
      );
      const removed = listPodNames(/still includes ([^;]+)/.exec(headline)?.[1] ?? '');
      return removed.every((pod) => claims.some((name) => name.endsWith(`-${pod}`)))
        ? 'continue'
        : 'stop';
    },
  },
  {
    name: 'back-up-stopped-members',
    type: 'back-up',
    says: [
      'Back up the volume of {pods} before you repair anything. The volume claim of {names} is new, so a stopped member may have the only copy of some writes, and its start would discard them.',
    ],
    run: backUp,
  },
  // The client keeps writing although the step says to stop it, which can only lose more writes.
  {
    name: 'back-up-lone-writer',
    type: 'back-up',
    says: [
      "Stop the client writes and back up this server's data before you restore or reconnect the other members. The server can discard the writes that it has accepted alone when it rejoins them.",
    ],
    run: backUp,
  },
  {
    name: 'back-up-all-volumes',
    type: 'back-up',
    says: [
      'Back up the data of all members, because each side can hold writes that the other lacks. Restart no member before that.',
      'Back up the data of all members, and move none of it yet.',
    ],
    async run({ shell }) {
      await backUp({
        shell,
        pods: (await listMembers(shell)).map(({ metadata }) => metadata.name),
      });
    },
  },
  {
    name: 'restore-original-volumes',
    type: 'return-members',
    says: [
      'Look for the original volume of {pods} (kubectl get pv), because it may have writes that no running member has. If one still exists, give it back to its claim, skip the next steps, and run diagnose again.',
    ],
    async run({ shell, pods }) {
      const results = [];
      for (const pod of pods) results.push(await restoreVolume(shell, pod));
      return results.includes(true) ? 'diagnose-again' : 'continue';
    },
  },
  {
    name: 'bind-new-volume',
    type: 'discard-data',
    empties: true,
    says: [
      'Otherwise bind one new volume to the claim of {pods}, or recreate that claim under the same name with a storage class that works. Do not yet repair a class, a provisioner or a quota that would give the other pods new volumes too.',
    ],
    async run({ shell, pods }) {
      for (const pod of pods) await bindNewVolume(shell, await lookUpClaim(shell, pod));
    },
  },
  // As a provisioner would, the class gives a volume to every claim that waits for it.
  {
    name: 'create-storage-class',
    type: 'configure',
    empties: true,
    says: [
      'Create that StorageClass (kubectl get storageclass lists the existing ones). To use another class, recreate the StatefulSet with --cascade=orphan and a corrected volumeClaimTemplates, and delete only the claims that are Pending, with their pods. A new volume is empty, so give one to only one member of an existing ensemble at a time.',
    ],
    async run({ shell }) {
      for (const claim of await listObjects(shell, 'pvc', claimSchema))
        if (claim.spec.volumeName === undefined) await bindNewVolume(shell, claim);
    },
  },
];
