/** Finds the login that a pod's server already has. The result names keys and contains no password. */
import { posix } from 'node:path';
import { isContainerRunningSystem } from '../../profiles/detect.ts';
import type { ServerConfigSetting } from '../../profiles/from-settings.ts';
import { PROFILES } from '../../profiles/index.ts';
import { LOGIN_SETTINGS, type LoginSettings } from '../../profiles/login-settings.ts';
import { type AccessRequirement, listAccessRequirements } from '../../profiles/status-access.ts';
import {
  formatKeyReference,
  type KeyReference,
  traceFile,
  traceVariable,
} from './key-references.ts';
import type { ContainerObject, PodObject } from './objects.ts';
import { isQuorumProbeContainer, summarizeContainer } from './pods.ts';

interface LoginFile extends KeyReference {
  readonly file: 'username' | 'password' | 'ca.crt' | 'server.crt';
}

export interface PodLogin {
  /** The user's name, unless one of the files contains it. */
  readonly username: string | undefined;
  readonly files: readonly LoginFile[];
}

/** What a status request to a pod's server needs, and whether the pod provides it. */
export type ServerAccess =
  | { readonly kind: 'open' }
  | { readonly kind: 'unsupported'; readonly reason: string }
  | { readonly kind: 'derived'; readonly needs: string; readonly login: PodLogin }
  | { readonly kind: 'incomplete'; readonly needs: string; readonly reason: string };

interface Server {
  readonly spec: PodObject['spec'];
  readonly container: ContainerObject;
  readonly settings: readonly ServerConfigSetting[];
  readonly known: LoginSettings;
  readonly requirements: ReadonlyMap<AccessRequirement, string>;
}

/** A part of the login, or the reason why it is missing. */
type LoginPart = LoginFile | string;

const LOGIN_FILE_TITLES = {
  username: 'the user name',
  password: 'the password',
  'ca.crt': 'the CA certificate',
  'server.crt': "the server's certificate",
};
export const POD_LOGIN_FOLDER = '/etc/quorum-probe/login';

export function deriveServerAccess(
  profile: string,
  spec: PodObject['spec'],
  readSettings: (container: ContainerObject) => readonly ServerConfigSetting[],
): ServerAccess {
  const servers = listServerContainers(profile, spec).map((container): Server => {
    const settings = readSettings(container);
    const requirements = listAccessRequirements(profile, settings, container.image);
    return { spec, container, settings, requirements, known: LOGIN_SETTINGS[profile] ?? {} };
  });
  const requirements = new Map(servers.toReversed().flatMap((one) => [...one.requirements]));
  if (requirements.size === 0) return { kind: 'open' };
  if (requirements.has('SASL')) {
    const reason = `the server requires a SASL login (${requirements.get('SASL')}), which the status request does not support`;
    return { kind: 'unsupported', reason };
  }
  const needs = [...requirements].map(([need, evidence]) => `${need} (${evidence})`).join(' and ');
  const withTls = servers.find((one) => one.requirements.has('TLS settings'));
  const withPassword = servers.filter((one) => one.requirements.has('credentials'));
  const user = withPassword[0] && findUser(withPassword[0]);
  const parts = [
    ...(user?.parts ?? []),
    ...findSharedPassword(withPassword),
    ...(withTls === undefined ? [] : findCertificates(withTls)),
  ];
  const missing = parts.filter((part) => typeof part === 'string');
  // A partial login is not used, because it could send the password without TLS.
  if (missing.length > 0) return { kind: 'incomplete', needs, reason: missing.join(', and ') };
  const files = parts.filter((part) => typeof part !== 'string');
  return { kind: 'derived', needs, login: { username: user?.name, files } };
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

function findUser(server: Server): { name: string | undefined; parts: LoginPart[] } {
  const settings = listSettings(server, server.known.username);
  const [first] = settings;
  if (first === undefined) return { name: server.known.defaultUsername, parts: [] };
  if (/^[\w.@-]+$/.test(first.value)) return { name: first.value, parts: [] };
  return { name: undefined, parts: [findPart(server, 'username', settings, traceValue)] };
}

/** The status requests to all servers of a pod use one login. */
function findSharedPassword(servers: readonly Server[]): LoginPart[] {
  const parts = servers.map((server) => {
    const settings = (server.known.passwords ?? []).flatMap((key) => listSettings(server, key));
    return findPart(server, 'password', settings, traceValue);
  });
  const found = parts.filter((part) => typeof part !== 'string');
  const keys = new Set(found.map(formatKeyReference));
  if (keys.size > 1) return [`the pod's servers use different passwords (${[...keys].join(', ')})`];
  return (found.length > 0 ? found : parts).slice(0, 1);
}

function findCertificates(server: Server): LoginPart[] {
  const { ca, certificate, privateKey, clientAuth } = server.known;
  const [mode] = listSettings(server, clientAuth?.key);
  const needsClientCertificate =
    mode === undefined ? clientAuth?.isDefault : !/^(?:no|none|false|optional)$/i.test(mode.value);
  if (needsClientCertificate) return ['the server requires a client certificate'];
  const privateKeys = listSettings(server, privateKey)
    .flatMap((setting) => tracePath(server, setting) ?? [])
    .map(formatKeyReference);
  return [
    findPart(server, 'ca.crt', listSettings(server, ca), tracePath),
    // Requests go to a loopback address, so only the certificate shows which name to verify.
    findPart(server, 'server.crt', listSettings(server, certificate), tracePath),
  ].map((part) =>
    typeof part !== 'string' && privateKeys.includes(formatKeyReference(part))
      ? `${LOGIN_FILE_TITLES[part.file]} is in the same file as the private key`
      : part,
  );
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
  return settings[0] === undefined
    ? `no known setting of container ${server.container.name} names ${title}`
    : `${title} in ${settings[0].name} cannot be traced to a key of a Secret`;
}

/** Traces a setting that names a file, refers to a variable, or reads a file as in `$(cat PATH)`. */
function traceValue(server: Server, setting: ServerConfigSetting): KeyReference | null {
  if (setting.key.endsWith('.file')) return tracePath(server, setting);
  const path = /^\$\((?:cat |<) *(\/\S+)\)$/.exec(setting.value)?.[1];
  if (path !== undefined) return tracePath(server, { value: path });
  const match = /^\$(?:(\w+)|\((\w+)\)|\{(\w+)\})$/.exec(setting.value);
  const variable = match?.[1] ?? match?.[2] ?? match?.[3];
  return variable === undefined ? null : traceVariable(server.container, variable);
}

function tracePath(
  { spec, container, known }: Server,
  { value }: Pick<ServerConfigSetting, 'value'>,
): KeyReference | null {
  if (!posix.isAbsolute(value) && known.configFolder === undefined) return null;
  return traceFile(spec, container, posix.resolve(known.configFolder ?? '/', value));
}

/** Formats the inline client configuration that refers to the login's files in `POD_LOGIN_FOLDER`. */
export function formatClientConfig({ username, files }: PodLogin): string {
  const getPath = (name: LoginFile['file']) =>
    files.some(({ file }) => file === name) ? `${POD_LOGIN_FOLDER}/${name}` : undefined;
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
