/** Reads the login of `--pod-login` with the user's own RBAC permissions, and keeps it only in memory. */

import { loadClientConfig } from '../../../agent/evidence/peers/peer-client.ts';
import { type HttpClientConfig, listAuthorizations } from '../../../common/io/client-connection.ts';
import type { LoginKey } from '../../../common/model/login-key.ts';
import { formatKeyReference, type KeyReference } from '../../kubectl/key-references.ts';
import { getObjects, type Kubectl } from '../../kubectl/kubectl.ts';
import type { LoginSources } from '../../kubectl/login-sources.ts';
import { parseConfigMaps, parseSecrets } from '../../kubectl/objects.ts';
import {
  deriveServerAccess,
  describeAccess,
  describeLogin,
  formatClientConfig,
  formatLoginFileName,
  POD_LOGIN_FOLDER,
  type PodLogin,
  type ServerAccess,
} from '../../kubectl/pod-login.ts';
import { readServerSettings } from '../../kubectl/server-settings.ts';
import type { DetectionOverrides, DiagnoseTarget } from '../request.ts';
import { detectProfileFromPods } from './detect-profile.ts';
import { type EnsembleKubernetesObjects, fetchEnsembleKubernetesObjects } from './locate.ts';
import { CLIENT_CONFIG_FLAG } from './login-advice.ts';

interface LoginResultHandlers {
  /** Called if the pods name a login, or show that they need none. */
  onFound(message: string): void;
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
  { onFound, onMissing, onUnreadable }: LoginResultHandlers,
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
  const { running, pending } = await deriveAccessOfPods(
    kubectl,
    profile,
    located,
    overrides.loginKeys,
  );
  const current = running.find(({ kind }) => kind !== 'open' && kind !== 'unknown');
  // A rollout can introduce the password, and a server that needs none ignores it. That is not true of TLS.
  const introduced = pending.find((one) => one.kind === 'derived' && !usesTls(one.login));
  const podAccess = current ??
    introduced ??
    running.find(({ kind }) => kind === 'unknown') ?? { kind: 'open' };
  const result = describeAccess(podAccess, CLIENT_CONFIG_FLAG);
  if (podAccess.kind !== 'derived') {
    (podAccess.kind === 'open' ? onFound : onMissing)(result);
    return { ...overrides, podAccess };
  }
  const client = await fetchLogin(kubectl, podAccess.login, current ? onUnreadable : onMissing);
  if (client === undefined) return { ...overrides, podAccess };
  onFound(result);
  const others = await Promise.all(
    listOtherLogins(podAccess.login, [...running, ...pending]).map((login) =>
      fetchLogin(kubectl, login, onMissing),
    ),
  );
  const otherAuthorizations = [client, ...others].flatMap(listAuthorizations).slice(1);
  return { ...overrides, podAccess, serverClient: { ...client, otherAuthorizations } };
}

function usesTls({ files }: PodLogin): boolean {
  return files.some(({ file }) => file === 'ca.crt');
}

/** Lists the logins of the other revisions. A password that is meant for TLS is never sent without it. */
function listOtherLogins(first: PodLogin, all: readonly ServerAccess[]): PodLogin[] {
  const logins = all.flatMap((one) =>
    one.kind === 'derived' && usesTls(one.login) === usesTls(first) ? [one.login] : [],
  );
  const distinct = new Map(logins.map((login) => [describeLogin(login), login]));
  distinct.delete(describeLogin(first));
  return [...distinct.values()];
}

async function fetchLogin(
  kubectl: Kubectl,
  login: PodLogin,
  onUnreadable: (message: string) => void,
): Promise<HttpClientConfig | undefined> {
  const texts = new Map<string, string>();
  for (const part of login.files) {
    const result = await fetchKey(kubectl, part);
    if (typeof result !== 'string') {
      onUnreadable(
        `--pod-login cannot read ${formatKeyReference(part)}: ${result.problem}, or set ${CLIENT_CONFIG_FLAG}`,
      );
      return undefined;
    }
    texts.set(`${POD_LOGIN_FOLDER}/${formatLoginFileName(part)}`, result);
  }
  return await loadClientConfig(formatClientConfig(login), (path) =>
    Promise.resolve(texts.get(path) ?? ''),
  );
}

/** The template is kept apart from the pods, because a pending update has not reached the servers. */
async function deriveAccessOfPods(
  kubectl: Kubectl,
  profile: string,
  { pods, set, configMaps }: EnsembleKubernetesObjects,
  named: readonly LoginKey[] | undefined,
): Promise<Record<'running' | 'pending', ServerAccess[]>> {
  const secretKeys = new Map<string, readonly string[] | undefined>();
  const derive = (spec: LoginSources['spec'], labels: LoginSources['labels']): ServerAccess => {
    const sources: LoginSources = {
      spec,
      labels,
      configMaps,
      readSettings: (container) => readServerSettings([container], configMaps, configMaps).flat(),
      listSecretKeys(name) {
        if (!secretKeys.has(name)) secretKeys.set(name, undefined);
        return secretKeys.get(name);
      },
    };
    return deriveServerAccess(profile, sources, named);
  };
  const deriveAll = () => {
    const template = set?.spec.template;
    const pending = template?.spec ? [derive(template.spec, template.metadata?.['labels'])] : [];
    const running = pods.map(({ spec, metadata }) => derive(spec, metadata.labels));
    return { running: running.length > 0 ? running : pending, pending };
  };
  const first = deriveAll();
  if (first.running.every(({ kind }) => kind === 'derived')) return first;
  // Only the Secrets whose keys the first pass asked for can change the result.
  for (const name of secretKeys.keys()) {
    const [secret] = (await getObjects(kubectl, ['secrets', name], parseSecrets)).objects;
    secretKeys.set(name, secret && Object.keys(secret.data ?? {}));
  }
  return deriveAll();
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
