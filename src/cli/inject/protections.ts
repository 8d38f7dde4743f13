/**
 * A second `inject` builds the sidecar from its own options alone. These checks keep it from dropping a
 * protection of the existing sidecar because an option was forgotten.
 */
import * as z from 'zod';
import { toEnvVarName } from '../../agent/config/option.ts';
import { UsageError } from '../../common/input/usage-error.ts';
import { formatLoginKeys, LOGIN_PARTS, type LoginKey } from '../../common/model/login-key.ts';
import { formatNameList } from '../../common/util/pure/lists.ts';
import { quoteShellArgument } from '../../common/util/pure/shell.ts';
import { describeAccess, NAMED_FILE_PREFIX } from '../kubectl/pod-login.ts';
import {
  formatObjectName,
  isGated,
  listAppContainers,
  listQuorumProbeContainers,
  type StatefulSet,
} from './manifest.ts';
import {
  buildVariables,
  getMountedLogin,
  LOGIN_VOLUME_NAME,
  POD_SPEC_PATH,
  SERVER_VOLUME_NAME,
  WEB_VOLUME_NAME,
} from './sidecar.ts';
import type { SidecarPlan } from './sidecar-plan.ts';
import { isFieldRecorded, readUndoRecord } from './undo-record.ts';

interface Protection {
  readonly title: string;
  /** The options of `inject` that keep the protection. */
  readonly flags: string;
  /** A sentence that says why the options that were given do not suffice. */
  readonly explanation?: string;
}

const secretKeySchema = z.object({ name: z.string(), key: z.string() });

const volumeSchema = z.object({
  secret: z.object({ secretName: z.string() }).nullish(),
  projected: z
    .object({
      sources: z.array(
        z.object({
          secret: z
            .object({
              name: z.string(),
              items: z.array(z.object({ key: z.string(), path: z.string() })),
            })
            .nullish(),
        }),
      ),
    })
    .nullish(),
});

/** Throws a UsageError that names the missing options if `plan` lacks a protection of the sidecar in `input`. */
export function assertKeepsProtections(input: StatefulSet, plan: SidecarPlan): void {
  const dropped = [
    isGated(input) && !plan.gate && { title: 'the gate', flags: '--gate' },
    hasHold(input) && !plan.hold && { title: 'the hold', flags: '--hold' },
    findDroppedOption(input, plan, 'listen', 'the address on which the sidecar listens'),
    findDroppedWebConfig(input, plan),
    findDroppedPeerLogin(input, plan),
    findDroppedServerLogin(input, plan),
  ].filter((one): one is Protection => Boolean(one));
  if (dropped.length === 0) return;
  const titles = formatNameList(dropped.map(({ title }) => title));
  const flags = dropped.map((one) => one.flags).join(' ');
  const explanations = dropped.map(({ explanation }) => (explanation ? `${explanation}. ` : ''));
  throw new UsageError(
    `${formatObjectName(input)}: these options would remove ${titles} from the existing sidecar. ${explanations.join('')}To keep what it has, add \`${flags}\`. To remove a protection on purpose, first pipe the manifests through \`quorum-probe inject --remove --on-delete\``,
  );
}

/** A native sidecar has no hook of its own, so only the server's hook shows the hold there. */
function hasHold(set: StatefulSet): boolean {
  const record = readUndoRecord(set) ?? {};
  const injected = listAppContainers(set).filter(({ name }) =>
    isFieldRecorded(record, [...POD_SPEC_PATH, 'containers', name, 'lifecycle', 'preStop']),
  );
  return [...listQuorumProbeContainers(set), ...injected].some(({ lifecycle }) =>
    JSON.stringify(lifecycle?.preStop ?? null).includes('/stop-allowed'),
  );
}

function findVariable(set: StatefulSet, option: string) {
  const name = toEnvVarName({ name: option });
  return listQuorumProbeContainers(set)
    .flatMap(({ env }) => env ?? [])
    .find((variable) => variable.name === name);
}

function findVolume(set: StatefulSet, name: string) {
  const volume = set.spec.template.spec.volumes?.find((one) => one.name === name);
  return volumeSchema.safeParse(volume).data;
}

function setsOption(plan: SidecarPlan, option: string): boolean {
  return toEnvVarName({ name: option }) in buildVariables(plan);
}

/** Returns a protection if the existing sidecar has an option of `serve` that the plan lacks. */
function findDroppedOption(
  input: StatefulSet,
  plan: SidecarPlan,
  option: string,
  title: string,
): Protection | null {
  const variable = findVariable(input, option);
  if (variable === undefined || setsOption(plan, option)) return null;
  // An inline configuration can contain a password, so only a path or an address is repeated.
  const value = /^[\w/.:[\]-]+$/.test(variable.value ?? '') ? variable.value : 'VALUE';
  return { title, flags: `--set ${quoteShellArgument(`${option}=${value}`)}` };
}

function formatSecretFlag(input: StatefulSet, volume: string, flag: string): string | undefined {
  const name = findVolume(input, volume)?.secret?.secretName;
  return name === undefined ? undefined : `${flag} ${quoteShellArgument(name)}`;
}

function findDroppedWebConfig(input: StatefulSet, plan: SidecarPlan): Protection | null {
  const title = "the TLS settings and passwords of the sidecar's port";
  const dropped = findDroppedOption(input, plan, 'web-config', title);
  const flags = formatSecretFlag(input, WEB_VOLUME_NAME, '--web-config-secret');
  return dropped && { title, flags: flags ?? dropped.flags };
}

/** `--web-config-secret` sets this option too, whenever the sidecar queries its peers. */
function findDroppedPeerLogin(input: StatefulSet, plan: SidecarPlan): Protection | null {
  if (findVolume(input, WEB_VOLUME_NAME) !== undefined || !plan.ask.includes('peers')) return null;
  return findDroppedOption(input, plan, 'peer-client-config', 'the login to the other sidecars');
}

function findDroppedServerLogin(input: StatefulSet, plan: SidecarPlan): Protection | null {
  const title = 'the login to the server';
  const { access, podLogin } = plan;
  if (findVolume(input, LOGIN_VOLUME_NAME) === undefined) {
    if (!needsServerLogin(plan)) return null;
    const dropped = findDroppedOption(input, plan, 'server-client-config', title);
    const flags =
      formatSecretFlag(input, SERVER_VOLUME_NAME, '--server-client-secret') ??
      dropped?.flags ??
      formatPasswordFlags(input);
    return flags === undefined ? null : { title, flags };
  }
  const keys = listNamedLoginKeys(input);
  // Without its keys, the same option would silently replace a restricted login with the administrator's.
  const losesKeys = keys.length > 0 && getMountedLogin(plan) !== null && !plan.loginKeys?.length;
  if (!losesKeys && !needsServerLogin(plan)) return null;
  if (keys.length > 0) return { title, flags: formatLoginKeys(keys) };
  if (!podLogin || access === undefined) return { title, flags: '--pod-login' };
  // The server itself no longer has a login.
  if (access.kind === 'open') return null;
  return {
    title,
    flags: '--login-key password=SECRET/KEY',
    explanation: describeAccess(access, '--server-client-secret'),
  };
}

/** A list of sources without the server is the user's own choice, and makes a login useless. */
function needsServerLogin(plan: SidecarPlan): boolean {
  return !plan.omitsServer && !setsOption(plan, 'server-client-config');
}

function listNamedLoginKeys(input: StatefulSet): LoginKey[] {
  const sources = findVolume(input, LOGIN_VOLUME_NAME)?.projected?.sources ?? [];
  return sources.flatMap(({ secret }) =>
    LOGIN_PARTS.flatMap((file) => {
      const item = secret?.items.find(({ path }) => path === NAMED_FILE_PREFIX + file);
      return secret && item ? [{ file, name: secret.name, key: item.key }] : [];
    }),
  );
}

/** `inject` never writes the password's variable, but the README tells users to add it. */
function formatPasswordFlags(input: StatefulSet): string | undefined {
  const variable = findVariable(input, 'server-password');
  if (variable === undefined) return undefined;
  const reference = secretKeySchema.safeParse(variable.valueFrom?.['secretKeyRef']).data;
  return formatLoginKeys([{ file: 'password', name: 'SECRET', key: 'KEY', ...reference }]);
}
