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
import { deflateSync } from 'node:zlib';
import type { Deployment } from '../acceptance/deployment.ts';
import { PASSWORD } from '../acceptance/servers.ts';
import { deletePods } from '../harness/pod-deletion.ts';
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

/** Returns the path of the file, its first megabyte, and the offset of the match in it. */
async function findRecord(
  deployment: Deployment,
  pod: string,
  { folder, name, record }: StoredRecord,
) {
  const parent = join(await findVolumeFolder(deployment, pod), folder);
  const [path = assert.fail(`${parent} has no file that matches ${name}`)] = readdirSync(parent)
    .filter((file) => name.test(file))
    .map((file) => join(parent, file))
    .sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
  const content = readFileSync(path).subarray(0, 1_000_000);
  const offset = content.toString('latin1').search(record);
  assert.ok(offset >= 0, `${path} has no record that matches ${record}`);
  return { path, content, offset };
}

function overwrite(path: string, offset: number, bytes: Buffer): void {
  const file = openSync(path, 'r+');
  writeSync(file, bytes, 0, bytes.length, offset);
  closeSync(file);
}

/** Overwrites the first byte of a record, and returns a function that restores it. */
export async function damageRecord(
  deployment: Deployment,
  pod: string,
  record: StoredRecord,
): Promise<() => void> {
  const { path, content, offset } = await findRecord(deployment, pod, record);
  overwrite(path, offset, Buffer.from('X'));
  return () => overwrite(path, offset, content.subarray(offset, offset + 1));
}

/**
 * In ZooKeeper's log (`FileTxnLog`), a transaction follows its Adler-32 checksum and its length, and one byte ends it.
 * The transaction's header has the time after the session, the cxid and the zxid.
 */
const TXN_LOG = { headerBytes: 16, checksumBytes: 8, lengthBytes: 4, lastTimeByte: 27 };

/** Changes the time of a ZooKeeper transaction, and keeps its checksum valid, so that the server loads it. */
export async function alterTransaction(
  deployment: Deployment,
  pod: string,
  record: StoredRecord,
): Promise<void> {
  const { path, content, offset } = await findRecord(deployment, pod, record);
  const { headerBytes, checksumBytes, lengthBytes, lastTimeByte } = TXN_LOG;
  const findEnd = (at: number) =>
    at + checksumBytes + lengthBytes + content.readUInt32BE(at + checksumBytes);
  let start = headerBytes;
  while (findEnd(start) < offset) start = findEnd(start) + 1;
  const entry = content.subarray(start, findEnd(start));
  const transaction = entry.subarray(checksumBytes + lengthBytes);
  transaction.writeUInt8(transaction.readUInt8(lastTimeByte) ^ 1, lastTimeByte);
  // A zlib stream ends with the Adler-32 checksum of its content.
  const checksum = deflateSync(transaction).subarray(-4);
  checksum.copy(entry, checksumBytes - checksum.length);
  overwrite(path, start, entry);
}

/** Returns true if the ZooKeeper server itself has logged that its data differs from the leader's. */
export async function hasLoggedDigestMismatch(
  { shell }: Deployment,
  pod: string,
): Promise<boolean> {
  const search = `kubectl logs ${pod} -c zookeeper | grep -c 'Digests are not matching'`;
  return (await shell.attempt(search)).code === 0;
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
  await run(`kubectl delete pvc ${pods.map((pod) => `data-${pod}`).join(' ')} --wait=false`);
  await deletePods(deployment.namespace, ...pods);
  for (const { volume, folder } of lost) {
    await run(`kubectl delete pv ${volume}`);
    rmSync(folder, { recursive: true });
  }
}
