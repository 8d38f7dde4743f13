// What any operator can look up with kubectl. Nothing here knows a setup or an incident.
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync } from 'node:fs';
import { join, relative } from 'node:path';
import * as z from 'zod';
import type { Shell } from '../harness/shell.ts';

const strings = z.array(z.string()).default([]);
const keyReference = z.object({ name: z.string(), key: z.string() });
const containerSchema = z.object({
  name: z.string(),
  command: strings,
  args: strings,
  env: z
    .array(
      z.object({
        name: z.string(),
        value: z.string().optional(),
        valueFrom: z.object({ secretKeyRef: keyReference.optional() }).optional(),
      }),
    )
    .default([]),
  volumeMounts: z.array(z.object({ name: z.string(), mountPath: z.string() })).default([]),
});
const podSchema = z.object({
  metadata: z.object({
    name: z.string(),
    creationTimestamp: z.string(),
    ownerReferences: z.array(z.object({ kind: z.string(), name: z.string() })).default([]),
  }),
  spec: z.object({
    // The server is the first container of every setup.
    containers: z.tuple([containerSchema], containerSchema),
    volumes: z
      .array(
        z.object({
          name: z.string(),
          configMap: z.object({ name: z.string() }).optional(),
          secret: z.object({ secretName: z.string() }).optional(),
          persistentVolumeClaim: z.object({ claimName: z.string() }).optional(),
        }),
      )
      .default([]),
  }),
  status: z.object({ podIP: z.string().optional() }),
});
export type PodObject = z.infer<typeof podSchema>;

const dataSchema = z.object({ data: z.record(z.string(), z.string()).default({}) });

export async function getObject<Value>(
  shell: Shell,
  selection: string,
  schema: z.ZodType<Value>,
): Promise<Value> {
  return schema.parse(JSON.parse(await shell.run(`kubectl get ${selection} -o json`)));
}

export async function listObjects<Value>(
  shell: Shell,
  kind: string,
  schema: z.ZodType<Value>,
): Promise<Value[]> {
  return (await getObject(shell, kind, z.object({ items: z.array(schema) }))).items;
}

export function lookUpPod(shell: Shell, pod: string): Promise<PodObject> {
  return getObject(shell, `pod ${pod}`, podSchema);
}

/** Lists the pods of the namespace that belong to a StatefulSet. */
export async function listMembers(shell: Shell): Promise<PodObject[]> {
  const pods = await listObjects(shell, 'pods', podSchema);
  return pods.filter((pod) => findOwner(pod) !== undefined);
}

export async function lookUpAnyMember(shell: Shell): Promise<PodObject> {
  return (await listMembers(shell))[0] ?? assert.fail('there is no pod');
}

export function findOwner({ metadata }: PodObject): string | undefined {
  return metadata.ownerReferences.find(({ kind }) => kind === 'StatefulSet')?.name;
}

export function findVariable({ spec }: PodObject, name: string): string | undefined {
  return spec.containers[0].env.find((variable) => variable.name === name)?.value;
}

export async function readSecret(shell: Shell, name: string): Promise<Map<string, string>> {
  const { data } = await getObject(shell, `secret ${name}`, dataSchema);
  return new Map(Object.entries(data).map(([key, value]) => [key, atob(value)]));
}

/** Reads the password that the server's container takes from a Secret. */
export async function readPassword(shell: Shell, { spec }: PodObject): Promise<string> {
  const variable = spec.containers[0].env.find(({ name }) => name.endsWith('_PASSWORD'));
  const { name, key } = variable?.valueFrom?.secretKeyRef ?? assert.fail('the pod has no password');
  return (await readSecret(shell, name)).get(key) ?? assert.fail(`${name} has no key ${key}`);
}

/** Reads a file of a ConfigMap that the pod mounts. */
export async function readConfigFile(shell: Shell, pod: PodObject, file: string): Promise<string> {
  for (const { configMap } of pod.spec.volumes) {
    if (configMap === undefined) continue;
    const content = (await getObject(shell, `configmap ${configMap.name}`, dataSchema)).data[file];
    if (content !== undefined) return content;
  }
  return assert.fail(`${pod.metadata.name} mounts no ${file}`);
}

export function findClaim({ metadata, spec }: PodObject): { claim: string; mountPath: string } {
  for (const { name, persistentVolumeClaim } of spec.volumes) {
    const mount = spec.containers[0].volumeMounts.find((one) => one.name === name);
    if (persistentVolumeClaim !== undefined && mount !== undefined)
      return { claim: persistentVolumeClaim.claimName, mountPath: mount.mountPath };
  }
  return assert.fail(`${metadata.name} mounts no claim`);
}

/**
 * Returns the place of a container's path on the node, by default that of the whole volume. The node's volumes are
 * local folders, so a drill reaches a pod's files without a copy of the pod.
 */
export async function locateOnNode(shell: Shell, pod: PodObject, path?: string): Promise<string> {
  const { claim, mountPath } = findClaim(pod);
  const volume = await shell.run(`kubectl get pvc ${claim} -o jsonpath='{.spec.volumeName}'`);
  const folder = await shell.run(`kubectl get pv ${volume} -o jsonpath='{.spec..path}'`);
  return join(folder, relative(mountPath, path ?? mountPath));
}

/** Copies a file or a folder into the shell's folder, and returns the path of the copy. */
export function copyToWorkstation(shell: Shell, path: string): string {
  const copy = join(mkdtempSync(join(shell.folder, 'copy-')), 'data');
  cpSync(path, copy, { recursive: true });
  return copy;
}
