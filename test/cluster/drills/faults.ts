// The faults that several incidents share.
import assert from 'node:assert/strict';
import {
  closeSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import type { Deployment } from '../acceptance/deployment.ts';
import { PASSWORD } from '../acceptance/servers.ts';
import { locateOnNode, lookUpPod } from './lookups.ts';

export function runRedisCli(
  { shell, servers }: Deployment,
  args: string,
  pod = 'db-0',
): Promise<string> {
  const address = servers.addresses.get(pod) ?? assert.fail(`${pod} has no address`);
  return shell.run(`REDISCLI_AUTH=${PASSWORD} redis-cli -e -h ${address} ${args}`);
}

/** Returns the pod of each master's replica, by the master's pod. */
export async function mapReplicas(deployment: Deployment): Promise<Map<string, string>> {
  const replicas = new Map<string, string>();
  for (const pod of deployment.pods) {
    const host = /master_host:(\S+)/.exec(
      await runRedisCli(deployment, 'info replication', pod),
    )?.[1];
    const master = [...deployment.servers.addresses].find(([, address]) => address === host);
    if (master !== undefined) replicas.set(master[0], pod);
  }
  return replicas;
}

export async function findVolumeFolder({ shell }: Deployment, pod: string): Promise<string> {
  return locateOnNode(shell, await lookUpPod(shell, pod));
}

/** A record in the newest file of a folder whose name matches. */
export interface StoredRecord {
  readonly folder: string;
  readonly name: RegExp;
  readonly record: RegExp;
}

/** Overwrites the first byte of a record, and returns a function that restores it. */
export async function damageRecord(
  deployment: Deployment,
  pod: string,
  { folder, name, record }: StoredRecord,
): Promise<() => void> {
  const parent = join(await findVolumeFolder(deployment, pod), folder);
  const [path = assert.fail(`${parent} has no file that matches ${name}`)] = readdirSync(parent)
    .filter((file) => name.test(file))
    .map((file) => join(parent, file))
    .sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
  const content = readFileSync(path).toString('latin1', 0, 1_000_000);
  const offset = content.search(record);
  assert.ok(offset >= 0, `${path} has no record that matches ${record}`);
  function overwrite(character: string): void {
    const file = openSync(path, 'r+');
    writeSync(file, character, offset, 'latin1');
    closeSync(file);
  }
  overwrite('X');
  return () => overwrite(content.charAt(offset));
}

/** Deletes the claims and the pods. Only the volumes of the `retained` pods outlive their claims. */
export async function deleteClaims(
  deployment: Deployment,
  pods: readonly string[],
  retained: readonly string[] = [],
): Promise<void> {
  const { run } = deployment.shell;
  const lost = await Promise.all(
    pods
      .filter((pod) => !retained.includes(pod))
      .map(async (pod) => ({
        volume: await run(`kubectl get pvc data-${pod} -o jsonpath={.spec.volumeName}`),
        folder: await findVolumeFolder(deployment, pod),
      })),
  );
  await run(`
    kubectl delete pvc ${pods.map((pod) => `data-${pod}`).join(' ')} --wait=false
    kubectl delete pod ${pods.join(' ')}`);
  for (const { volume, folder } of lost) {
    await run(`kubectl delete pv ${volume}`);
    rmSync(folder, { recursive: true });
  }
}
