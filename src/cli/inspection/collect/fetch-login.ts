/** Reads the login of `--pod-login` with the user's own RBAC permissions, and keeps it only in memory. */
import { loadClientConfig } from '../../../collectors/peer-client.ts';
import { formatKeyReference, type KeyReference } from '../../kubernetes/key-references.ts';
import { getObjects, type Kubectl } from '../../kubernetes/kubectl.ts';
import { parseConfigMaps, parseSecrets } from '../../kubernetes/objects.ts';
import {
  deriveServerAccess,
  formatClientConfig,
  POD_LOGIN_FOLDER,
  type ServerAccess,
} from '../../kubernetes/pod-login.ts';
import { readServerSettings } from '../../kubernetes/server-settings.ts';
import type { DetectionOverrides, DiagnoseTarget } from '../request.ts';
import { detectProfileFromPods } from './detect-profile.ts';
import {
  type EnsembleKubernetesObjects,
  fetchEnsembleKubernetesObjects,
  listPodSpecs,
} from './locate.ts';

interface LoginProblemHandlers {
  /** Called if the pods do not name a complete login. */
  onMissing(message: string): void;
  /** Called if the pods name a key that cannot be read. */
  onUnreadable(message: string): void;
}

/** Sets `serverClient` to the pods' login if `--pod-login` asks for it and no other login is given. */
export async function addPodLogin(
  kubectl: Kubectl,
  target: DiagnoseTarget,
  overrides: DetectionOverrides,
  { onMissing, onUnreadable }: LoginProblemHandlers,
): Promise<DetectionOverrides> {
  if (!overrides.podLogin || overrides.serverClient !== undefined) return overrides;
  const located = await fetchEnsembleKubernetesObjects(kubectl, target);
  const detected = detectProfileFromPods(located);
  const profile = overrides.profile?.name ?? (detected.kind === 'known' ? detected.name : null);
  if (profile === null) {
    onMissing(
      '--pod-login cannot derive the login, because the system is unknown; set --profile NAME',
    );
    return overrides;
  }
  const access = deriveAccessOfPods(profile, located);
  if (access.kind === 'unsupported')
    onMissing(`--pod-login has no effect, because ${access.reason}`);
  if (access.kind === 'incomplete')
    onMissing(
      `--pod-login cannot derive the login, because ${access.reason}; set --server-client-config`,
    );
  if (access.kind !== 'derived') return overrides;

  const texts = new Map<string, string>();
  for (const part of access.login.files) {
    const result = await fetchKey(kubectl, part);
    if (typeof result !== 'string') {
      onUnreadable(
        `--pod-login cannot read ${formatKeyReference(part)}: ${result.problem}, or set --server-client-config`,
      );
      return overrides;
    }
    texts.set(`${POD_LOGIN_FOLDER}/${part.file}`, result);
  }
  const read = (path: string) => Promise.resolve(texts.get(path) ?? '');
  return {
    ...overrides,
    serverClient: await loadClientConfig(formatClientConfig(access.login), read),
  };
}

/** The pods are read instead of the template, because a pending update has not reached the servers. */
function deriveAccessOfPods(profile: string, located: EnsembleKubernetesObjects): ServerAccess {
  const { configMaps } = located;
  const all = listPodSpecs(located).map(({ spec }) =>
    deriveServerAccess(profile, spec, (container) =>
      readServerSettings([container], configMaps, configMaps).flat(),
    ),
  );
  return all.find(({ kind }) => kind !== 'open') ?? { kind: 'open' };
}

async function fetchKey(
  kubectl: Kubectl,
  { kind, name, key }: KeyReference,
): Promise<string | { readonly problem: string }> {
  const { objects, failure } = await (kind === 'secret'
    ? getObjects(kubectl, ['secrets', name], parseSecrets)
    : getObjects(kubectl, ['configmaps', name], parseConfigMaps));
  if (failure !== null) {
    const advice =
      failure.why === 'forbidden'
        ? 'request the RBAC permission to get it'
        : 'check that it exists';
    return { problem: `${failure.reason}; ${advice}` };
  }
  const value = objects[0]?.data?.[key];
  if (typeof value !== 'string') return { problem: 'the key does not exist; add the key' };
  return kind === 'secret' ? Buffer.from(value, 'base64').toString() : value;
}
