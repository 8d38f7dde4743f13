/** Finds the login that a pod's server already has. The result names keys and contains no password. */

import { formatLoginKeys, type LoginKey } from '../../common/model/login-key.ts';
import { PROFILES, SYSTEMS } from '../../systems/index.ts';
import type { AccessRequirement } from '../../systems/shared/logins.ts';
import { isContainerRunningSystem } from '../shared/containers.ts';
import type { ServerConfigSetting } from '../shared/from-settings.ts';
import { formatKeyReference, type KeyReference } from './key-references.ts';
import {
  explainHiddenSettings,
  type LoginSources,
  readServer,
  type Server,
  traceDefaultFile,
  tracePath,
  tracePlaceholder,
  traceValue,
} from './login-sources.ts';
import type { ContainerObject, PodObject } from './objects.ts';
import { isQuorumProbeContainer, summarizeContainer } from './pods.ts';

interface LoginFile extends KeyReference {
  readonly file: LoginKey['file'];
  readonly isNamed?: true;
}

export interface PodLogin {
  /** The user's name, unless one of the files contains it. */
  readonly username: string | undefined;
  readonly files: readonly LoginFile[];
}

/** What a status request to a pod's server needs, and whether the pod provides it. */
export type ServerAccess =
  | { readonly kind: 'open' }
  | { readonly kind: 'unknown'; readonly reason: string }
  | { readonly kind: 'unsupported'; readonly reason: string }
  | { readonly kind: 'derived'; readonly needs: string; readonly login: PodLogin }
  | {
      readonly kind: 'incomplete';
      readonly needs: string;
      readonly missing: readonly MissingPart[];
    };

interface MissingPart {
  readonly reason: string;
  /** The part that the user can name. It is absent if no key of a Secret would help. */
  readonly file?: LoginFile['file'];
}

type LoginPart = LoginFile | MissingPart;

const LOGIN_FILE_TITLES = {
  username: 'the user name',
  password: 'the password',
  'ca.crt': 'the CA certificate',
  'server.crt': "the server's certificate",
};
export const POD_LOGIN_FOLDER = '/etc/quorum-probe/login';
/** Marks the files of `--login-key`, whose Secret the server need not use, so that it does not look outdated. */
export const NAMED_FILE_PREFIX = 'named-';

export function formatLoginFileName({ file, isNamed }: LoginFile): string {
  return isNamed ? `${NAMED_FILE_PREFIX}${file}` : file;
}

/** The `named` parts replace the derived ones, and show that the server needs them. */
export function deriveServerAccess(
  profile: string,
  sources: LoginSources,
  named: readonly LoginKey[] = [],
): ServerAccess {
  const servers = listServerContainers(profile, sources.spec).map((container) =>
    readServer(profile, container, sources),
  );
  const requirements = new Map(servers.toReversed().flatMap((one) => [...one.requirements]));
  for (const { file } of named)
    requirements.set(file.endsWith('.crt') ? 'TLS settings' : 'credentials', '--login-key is set');
  if (requirements.size === 0) return classifyServersWithoutLogin(servers);
  if (requirements.has('SASL')) {
    const reason = `the server requires a SASL login (${requirements.get('SASL')}), which the status request does not support`;
    return { kind: 'unsupported', reason };
  }
  const needs = [...requirements].map(([need, evidence]) => `${need} (${evidence})`).join(' and ');
  const listServersWith = (need: AccessRequirement): Server[] => {
    const found = servers.filter((one) => one.requirements.has(need));
    return found.length === 0 && requirements.has(need) ? servers.slice(0, 1) : found;
  };
  const [withTls] = listServersWith('TLS settings');
  const withPassword = listServersWith('credentials');
  const user = withPassword[0] && findUser(profile, withPassword[0]);
  const isNamed = (part: LoginPart['file']) => named.some(({ file }) => file === part);
  const parts = [
    ...(user?.parts ?? []),
    ...findSharedPassword(withPassword),
    ...(withTls === undefined ? [] : findCertificates(withTls)),
  ]
    .filter(({ file }) => !isNamed(file))
    .concat(named.map((key): LoginFile => ({ kind: 'secret', isNamed: true, ...key })))
    .map((part) => (withTls === undefined ? part : rejectPrivateKey(withTls, part)));
  const missing = parts.filter((part) => 'reason' in part);
  // A partial login is not used, because it could send the password without TLS.
  if (missing.length > 0) return { kind: 'incomplete', needs, missing };
  const username = isNamed('username') ? undefined : user?.name;
  return {
    kind: 'derived',
    needs,
    login: { username, files: parts.filter((part) => 'key' in part) },
  };
}

function classifyServersWithoutLogin(servers: readonly Server[]): ServerAccess {
  for (const server of servers) {
    const hidden = explainHiddenSettings(server);
    if (hidden !== null)
      return {
        kind: 'unknown',
        reason: `no visible setting of container ${server.container.name} requires one, but ${hidden}`,
      };
  }
  return { kind: 'open' };
}

/** Lists the server's container, and then any other that serves a port of the profile, such as a data server. */
function listServerContainers(profile: string, spec: PodObject['spec']): ContainerObject[] {
  const containers = spec.containers.filter((one) => !isQuorumProbeContainer(one));
  const server =
    containers.find((one) => isContainerRunningSystem(profile, summarizeContainer(one))) ??
    containers[0];
  if (server === undefined) return [];
  const ports = PROFILES.get(profile)?.ports.flatMap((role) => role.ports) ?? [];
  const others = containers.filter(
    (one) =>
      one !== server && one.ports?.some(({ containerPort }) => ports.includes(containerPort)),
  );
  return [server, ...others];
}

function listSettings({ settings }: Server, key: RegExp | undefined): ServerConfigSetting[] {
  return settings.filter((setting) => key?.test(setting.key) && setting.value !== '');
}

function findUser(
  profile: string,
  server: Server,
): { name: string | undefined; parts: LoginPart[] } {
  const settings = listSettings(server, server.known.username);
  const [first] = settings;
  const name = first?.value ?? SYSTEMS.get(profile)?.defaultUser ?? undefined;
  if (name !== undefined && /^[\w.@-]+$/.test(name)) return { name, parts: [] };
  if (server.known.passwords === undefined)
    return {
      name: undefined,
      parts: [{ reason: 'the status request of this system takes no user and password' }],
    };
  return { name: undefined, parts: [findPart(server, 'username', settings, traceValue)] };
}

/** The status requests to all servers of a pod use one login. */
function findSharedPassword(servers: readonly Server[]): LoginPart[] {
  const parts = servers.flatMap((server): LoginPart[] => {
    const settings = (server.known.passwords ?? []).flatMap((key) => listSettings(server, key));
    // One ConfigMap can hold the files of several servers, each with its own placeholder.
    const replaced = settings.flatMap((setting) => tracePlaceholder(server, setting) ?? []);
    return [
      findPart(server, 'password', settings, traceValue),
      ...replaced.map((key): LoginFile => ({ ...key, file: 'password' })),
    ];
  });
  const found = parts.filter((part) => 'key' in part);
  const keys = new Set(found.map(formatKeyReference));
  if (keys.size <= 1) return (found.length > 0 ? found : parts).slice(0, 1);
  const reason = `the pod's servers use different passwords (${[...keys].join(', ')}), so you need to create one ACL user on all of them`;
  return [{ reason, file: 'password' }];
}

function findCertificates(server: Server): LoginPart[] {
  const { ca, certificate, clientAuth } = server.known;
  const [mode] = listSettings(server, clientAuth?.key);
  const needsClientCertificate =
    mode === undefined ? clientAuth?.isDefault : !/^(?:no|none|false|optional)$/i.test(mode.value);
  if (needsClientCertificate) return [{ reason: 'the server requires a client certificate' }];
  const find = (
    file: LoginFile['file'],
    key: RegExp | undefined,
    defaultName: string,
  ): LoginPart => {
    const settings = listSettings(server, key);
    const byDefault = settings.length === 0 && traceDefaultFile(server, defaultName);
    return byDefault ? { ...byDefault, file } : findPart(server, file, settings, tracePath);
  };
  // Requests go to a loopback address, so only the certificate shows which name to verify.
  return [find('ca.crt', ca, 'ca.crt'), find('server.crt', certificate, 'tls.crt')];
}

function rejectPrivateKey(server: Server, part: LoginPart): LoginPart {
  if ('reason' in part) return part;
  const privateKeys = [
    ...listSettings(server, server.known.privateKey).map((setting) => tracePath(server, setting)),
    traceDefaultFile(server, 'tls.key'),
  ];
  return privateKeys.some((key) => key && formatKeyReference(key) === formatKeyReference(part))
    ? {
        file: part.file,
        reason: `${LOGIN_FILE_TITLES[part.file]} is in the same file as the private key`,
      }
    : part;
}

function findPart(
  server: Server,
  file: LoginFile['file'],
  settings: readonly ServerConfigSetting[],
  trace: (server: Server, setting: ServerConfigSetting) => KeyReference | null,
): LoginPart {
  const [reference] = settings.flatMap((setting) => trace(server, setting) ?? []);
  if (reference !== undefined) return { ...reference, file };
  const title = LOGIN_FILE_TITLES[file];
  const reason =
    settings[0] === undefined
      ? `no known setting of container ${server.container.name} names ${title}`
      : `${title} in ${settings[0].name} cannot be traced to a key of a Secret`;
  return { file, reason };
}

/** Formats the inline client configuration that refers to the login's files in `POD_LOGIN_FOLDER`. */
export function formatClientConfig({ username, files }: PodLogin): string {
  const getPath = (name: LoginFile['file']) => {
    const part = files.find(({ file }) => file === name);
    return part && `${POD_LOGIN_FOLDER}/${formatLoginFileName(part)}`;
  };
  const [password, ca] = [getPath('password'), getPath('ca.crt')];
  return JSON.stringify({
    basic_auth: password && {
      username,
      username_file: getPath('username'),
      password_file: password,
    },
    tls_config: ca && { ca_file: ca, server_cert_file: getPath('server.crt') },
  });
}

/** Says where each part of the login comes from. */
export function describeLogin({ files }: PodLogin): string {
  return files
    .map((part) => `${LOGIN_FILE_TITLES[part.file]} from ${formatKeyReference(part)}`)
    .join(', and ');
}

/** Says what `--pod-login` found. `fallback` is the command's option for a complete login. */
export function describeAccess(access: ServerAccess, fallback: string): string {
  switch (access.kind) {
    case 'derived':
      return `--pod-login found ${describeLogin(access.login)}`;
    case 'open':
      return '--pod-login found an open server, because no setting of the pod requires a login';
    case 'unknown':
      return `--pod-login found no login: ${access.reason}. ${suggestNamingPassword(fallback)}`;
    case 'unsupported':
      return `--pod-login has no effect, because ${access.reason}`;
    case 'incomplete': {
      const { missing } = access;
      const keys = missing.flatMap(({ file }) =>
        file ? [{ file, name: 'SECRET', key: 'KEY' }] : [],
      );
      const remedy =
        keys.length === missing.length
          ? `Add ${fallback}, or name only what is missing with ${formatLoginKeys(keys)}`
          : `Add ${fallback}`;
      const user =
        keys.some(({ file }) => file === 'password') && keys.length === missing.length
          ? '. The part username selects another user'
          : '';
      return `--pod-login cannot derive the login, because ${missing.map(({ reason }) => reason).join(', and ')}. ${remedy}${user}`;
    }
  }
}

export function suggestNamingPassword(fallback: string): string {
  return `If the server requires a password or TLS, add ${fallback}, or name the password with --login-key password=SECRET/KEY`;
}
