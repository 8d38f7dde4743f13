import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdirSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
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
import { type Action, type ActionInput, listPodNames, matchSentence } from './action.ts';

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

/** Returns the fields with which a volume waits for a claim of this name. */
function reserveFor({ metadata, spec }: Claim) {
  const claimRef = { ...metadata, uid: null, resourceVersion: null };
  return { storageClassName: spec.storageClassName, claimRef };
}

async function waitUntilBound(shell: Shell, volume: string): Promise<void> {
  await shell.run(`kubectl wait pv ${volume} --for=jsonpath={.status.phase}=Bound --timeout=2m`);
}

/** A volume outlives its claim if its reclaim policy is Retain. Returns false if the pod has no such volume. */
async function restoreVolume(shell: Shell, pod: string): Promise<boolean> {
  const claim = await lookUpClaim(shell, pod);
  const { name, namespace } = claim.metadata;
  const original = (await listObjects(shell, 'pv', volumeSchema)).find(
    ({ spec: { claimRef }, status }) =>
      status.phase === 'Released' && claimRef?.name === name && claimRef.namespace === namespace,
  )?.metadata.name;
  if (original === undefined) return false;
  await shell.run(
    `kubectl patch pv ${original} -p '${JSON.stringify({ spec: reserveFor(claim) })}'`,
  );
  const replacement = claim.spec.volumeName;
  if (replacement !== undefined)
    await shell.run(
      `kubectl delete pvc ${name} --wait=false; kubectl delete pod ${pod}; kubectl delete pv ${replacement}`,
    );
  await waitUntilBound(shell, original);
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
    spec: { ...spec, local: { path }, ...reserveFor(claim) },
  };
  await shell.run(`echo '${JSON.stringify(volume)}' | kubectl create -f -`);
  await waitUntilBound(shell, name);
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
    says: matchSentence(/(?:Back up t|T)he data of PODS(?:, and| is intact| seems intact)/),
    run: backUp,
  },
  {
    name: 'check-data-exists',
    says: matchSentence(
      /(?<=The data of )PODS seems intact.*continue only if that data is not empty/,
    ),
    async run({ shell, pods }) {
      for (const pod of pods) {
        const folder = await locateOnNode(shell, await lookUpPod(shell, pod));
        if (readdirSync(folder).length === 0) return 'stop';
      }
      return 'continue';
    },
  },
  {
    name: 'check-claims',
    says: /If kubectl get pvc lacks the claims of the removed pods/,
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
  // The client keeps writing although the step says to stop it, which can only lose more writes.
  {
    name: 'back-up-stopped-members',
    says: matchSentence(/^Back up the volume of PODS before you repair anything\./),
    run: backUp,
  },
  { name: 'back-up-lone-writer', says: /back up this server's data/, run: backUp },
  {
    name: 'back-up-all-volumes',
    says: /[Bb]ack up (?:every volume|the data of all members)/,
    async run({ shell }) {
      await backUp({
        shell,
        pods: (await listMembers(shell)).map(({ metadata }) => metadata.name),
      });
    },
  },
  {
    name: 'restore-original-volumes',
    says: matchSentence(/Look for the original volume of PODS/),
    async run({ shell, pods }) {
      const results = [];
      for (const pod of pods) results.push(await restoreVolume(shell, pod));
      return results.includes(true) ? 'diagnose-again' : 'continue';
    },
  },
  // No drill has a backup from before its fault.
  {
    name: 'look-for-backup',
    says: /^If only a backup has the lost keys/,
    run: () => Promise.resolve('continue'),
  },
  {
    name: 'bind-new-volume',
    empties: true,
    says: matchSentence(/[Bb]ind one new volume to the claim of PODS/),
    async run({ shell, pods }) {
      for (const pod of pods) await bindNewVolume(shell, await lookUpClaim(shell, pod));
    },
  },
  // As a provisioner would, the class gives a volume to every claim that waits for it.
  {
    name: 'create-storage-class',
    empties: true,
    says: /Create (?:that|the) StorageClass/,
    async run({ shell }) {
      for (const claim of await listObjects(shell, 'pvc', claimSchema))
        if (claim.spec.volumeName === undefined) await bindNewVolume(shell, claim);
    },
  },
];
