/** Traces a container's variables and files to the keys of Secrets and ConfigMaps. */
import { posix } from 'node:path';
import * as z from 'zod';
import type { ContainerObject, PodObject } from './objects.ts';

/** One key of a Secret or ConfigMap in the pod's namespace. */
export interface KeyReference {
  readonly kind: 'secret' | 'configMap';
  readonly name: string;
  readonly key: string;
}

/** Returns the keys of a Secret or ConfigMap, or undefined if that object is not available. */
export type KeyLister = (object: Omit<KeyReference, 'key'>) => readonly string[] | undefined;

/** The name is passed to kubectl, so it must not look like a flag. */
const name = z.string().regex(/^[a-z0-9][a-z0-9.-]*$/);
const KEY = /^[\w.-]+$/;
const items = z.array(z.object({ key: z.string(), path: z.string() })).nullish();
const projection = z.object({ name, items }).nullish();
const volumeSchema = z.object({
  secret: z.object({ secretName: name, items }).nullish(),
  configMap: projection,
  projected: z
    .object({ sources: z.array(z.object({ secret: projection, configMap: projection })) })
    .nullish(),
});
const valueFromSchema = z.object({ secretKeyRef: z.object({ name, key: z.string().regex(KEY) }) });
const envFromSchema = z.object({ prefix: z.string().default(''), secretRef: z.object({ name }) });

export function formatKeyReference({ kind, name, key }: KeyReference): string {
  return `key ${key} of ${kind === 'secret' ? 'Secret' : 'ConfigMap'} ${name}`;
}

/** Returns the Secret key behind a variable that the container uses, unless several are possible. */
export function traceVariable(
  container: ContainerObject,
  variable: string,
  listKeys: KeyLister,
): KeyReference | null {
  const declared = container.env?.findLast((one) => one.name === variable);
  if (declared !== undefined) {
    const reference = valueFromSchema.safeParse(declared.valueFrom).data?.secretKeyRef;
    return reference === undefined ? null : { kind: 'secret', ...reference };
  }
  return getOnlyReference(
    listImportedSecrets(container)
      .filter(({ prefix }) => variable.startsWith(prefix))
      .map(({ prefix, secretRef }) => ({
        kind: 'secret',
        name: secretRef.name,
        key: variable.slice(prefix.length),
      })),
    listKeys,
  );
}

/** Lists the Secrets whose keys all become variables of the container. */
export function listImportedSecrets({ envFrom }: ContainerObject): z.infer<typeof envFromSchema>[] {
  return (envFrom ?? []).flatMap((source) => envFromSchema.safeParse(source).data ?? []);
}

/** Lists the Secrets that a container mounts or takes variables from. */
export function listSecretNames(
  { volumes }: PodObject['spec'],
  container: ContainerObject,
): string[] {
  const mounted = (volumes ?? [])
    .filter((volume) => container.volumeMounts?.some((mount) => mount.name === volume.name))
    .flatMap(listVolumeSources)
    .filter(({ kind }) => kind === 'secret');
  const imported = listImportedSecrets(container).map(({ secretRef }) => secretRef);
  const variables = (container.env ?? []).flatMap(
    ({ valueFrom }) => valueFromSchema.safeParse(valueFrom).data?.secretKeyRef ?? [],
  );
  return [...imported, ...mounted, ...variables].map((secret) => secret.name);
}

/** Returns the key that is mounted at an absolute path, unless several are possible. */
export function traceFile(
  { volumes }: PodObject['spec'],
  container: ContainerObject,
  path: string,
  listKeys: KeyLister,
): KeyReference | null {
  // The deepest mount hides the others.
  const [mount] = (container.volumeMounts ?? [])
    .map((one) => ({ ...one, rest: posix.relative(posix.join('/', one.mountPath ?? ''), path) }))
    .filter(({ rest }) => !rest.startsWith('..'))
    .sort((one, other) => one.rest.length - other.rest.length);
  if (mount === undefined || mount.subPathExpr) return null;
  const file = posix.join(mount.subPath ?? '', mount.rest);
  const sources = listVolumeSources(volumes?.find((volume) => volume.name === mount.name));
  const listed = sources.flatMap(({ kind, name, items }) =>
    (items ?? []).filter((item) => item.path === file).map(({ key }) => ({ kind, name, key })),
  );
  const unlisted = sources
    .filter(({ items }) => !items?.length && file !== '.')
    .map(({ kind, name }) => ({ kind, name, key: file }));
  return getOnlyReference(listed.length > 0 ? listed : unlisted, listKeys);
}

function listVolumeSources(volume: unknown) {
  const { secret, configMap, projected } = volumeSchema.safeParse(volume).data ?? {};
  const sources = projected?.sources ?? [
    { configMap, secret: secret && { name: secret.secretName, items: secret.items } },
  ];
  return sources.flatMap((source) =>
    (['secret', 'configMap'] as const).flatMap((kind) => {
      const found = source[kind];
      return found ? [{ kind, ...found }] : [];
    }),
  );
}

function getOnlyReference(
  candidates: readonly KeyReference[],
  listKeys: KeyLister,
): KeyReference | null {
  const confirmed = candidates.filter((one) => listKeys(one)?.includes(one.key));
  // An object without keys may be a placeholder that a controller fills.
  const possible = candidates.filter((one) => !listKeys(one)?.length);
  const [first, second] = confirmed.length > 0 ? confirmed : possible;
  return first !== undefined && second === undefined && KEY.test(first.key) ? first : null;
}
