import { INJECT_OPTIONS as OPTIONS } from '../../agent/config/cli-options.ts';
import { toEnvVarName } from '../../agent/config/option.ts';
import { AUTO_DETECT_PROFILE } from '../../agent/config/profile-names.ts';
import {
  adviseOnExtraArgument,
  parseCommandLine,
  parseOption,
  parseOptions,
  type RawSettings,
  withErrorContext,
} from '../../agent/config/sources.ts';
import { describeFileError, quote, UsageError } from '../../common/input/usage-error.ts';
import {
  formatPolicyName,
  formatPolicyRemoval,
  formatRestartCommand,
} from '../../common/problems/policy-command.ts';
import type { AddSidecarOptions, InjectSettings } from './options.ts';
import { parseResourceOverrides } from './resources.ts';
import { readSetOptions } from './set-option.ts';
import { HEALTH_PORT, SIDECAR_HTTP_PORT } from './sidecar.ts';

const REMOVE_OPTIONS = ['remove', 'statefulset', 'on-delete', 'rolling-update', 'helm'];

/** Parses the command-line arguments of `inject`. Throws a UsageError if an argument is invalid. */
export function readInjectArguments(args: readonly string[], version: string): InjectSettings {
  const commandLine = parseCommandLine(args, 'inject');
  const { given, positionals } = commandLine;
  const [file = '-', second] = positionals;
  if (second !== undefined) {
    const remedy = 'specify exactly one manifest file, or - for standard input';
    throw new UsageError(
      `unexpected argument ${quote(second)}; ${adviseOnExtraArgument(commandLine, remedy)}`,
    );
  }
  const statefulSets = parseOption(given, OPTIONS.statefulset) ?? [];
  const isHelm = parseOption(given, OPTIONS.helm);
  const allowsRollingUpdate = parseOption(given, OPTIONS.rollingUpdate);
  if (allowsRollingUpdate && parseOption(given, OPTIONS.onDelete))
    throw new UsageError(
      '--on-delete and --rolling-update are mutually exclusive; set only one of them',
    );
  if (parseOption(given, OPTIONS.remove)) {
    if (parseOption(given, OPTIONS.policy))
      throw new UsageError(
        explainPolicyRemoval(parseOption(given, OPTIONS.namespace), statefulSets),
      );
    const other = [...given.keys()].find((name) => !REMOVE_OPTIONS.includes(name));
    if (other !== undefined)
      throw new UsageError(`--${other} has no effect with --remove; omit --${other}`);
    return {
      file,
      statefulSets,
      isHelm,
      allowsRollingUpdate,
      action: { kind: 'remove', onDelete: parseOption(given, OPTIONS.onDelete) },
    };
  }
  return {
    file,
    statefulSets,
    isHelm,
    allowsRollingUpdate,
    action: parseAddOptions(given, version),
  };
}

/**
 * Explains why the manifest file cannot be read. In a pipeline, `--ask server peers` makes `peers` the
 * only positional argument, so the mistake shows as a missing file.
 */
export function explainUnreadableFile(args: readonly string[], error: unknown): string {
  const commandLine = parseCommandLine(args, 'inject');
  const problem = describeFileError(error);
  // A list of host names accepts most file names too, so only a list with fixed choices is suspected.
  return commandLine.splitList?.option.type.choices === undefined
    ? problem
    : `${problem}; ${adviseOnExtraArgument(commandLine, 'check the path')}`;
}

function explainPolicyRemoval(givenNamespace: string | null, names: readonly string[]): string {
  const namespace = givenNamespace ?? 'NAMESPACE';
  const steps = (names.length > 0 ? names : ['NAME']).flatMap((name) => [
    formatPolicyRemoval(formatPolicyName(namespace, name)),
    formatRestartCommand(name, namespace),
  ]);
  return `--remove only edits manifests, and cannot delete a policy from the cluster; run ${steps.map((step) => `\`${step}\``).join(' and then ')}. If inject also printed a NetworkPolicy, see "Remove the policy" in deploy/README.md`;
}

function parseAddOptions(written: RawSettings, version: string): AddSidecarOptions {
  const { flags: given, settings } = readSetOptions(written);
  const conflict = ['hold', 'on-delete', 'rolling-update'].find(
    (name) => given.has('policy') && given.has(name),
  );
  if (conflict !== undefined) {
    throw new UsageError(
      `--${conflict} has no effect with --policy, because the admission policy only adds a container to pods; omit --${conflict}`,
    );
  }
  const options = parseOptions(given, OPTIONS);
  const { profile, gate, hold, ask, policy, webConfigSecret, listenHealth } = options;
  if (listenHealth === SIDECAR_HTTP_PORT) {
    throw new UsageError(
      `--listen-health: ${SIDECAR_HTTP_PORT} is already the sidecar's main HTTP port; choose a different port, such as ${HEALTH_PORT}`,
    );
  }
  if (options.serverClientSecret !== null && ask?.includes('server') === false) {
    throw new UsageError(
      '--server-client-secret has no effect unless --ask includes server; add server to --ask, or omit --server-client-secret',
    );
  }
  const { namespace, sidecarResources } = options;
  if (namespace !== null && !policy) {
    throw new UsageError(
      '--namespace has no effect without --policy; omit it, and pass the namespace to kubectl when you apply the manifests',
    );
  }
  const image = options.image ?? `quorum-probe:${version}`;
  const hasWebConfig = webConfigSecret !== null || settings.has('web-config');
  return {
    kind: 'add',
    namespace,
    ...(options.prometheusNamespace !== null && {
      prometheusNamespace: options.prometheusNamespace,
    }),
    settings,
    resourceOverrides:
      sidecarResources === null
        ? undefined
        : withErrorContext('--sidecar-resources', () => parseResourceOverrides(sidecarResources)),
    gate,
    hold,
    ask,
    policy,
    webConfigSecret,
    podLogin: options.podLogin || options.loginKey !== null,
    ...(options.loginKey !== null && { loginKeys: options.loginKey }),
    serverClientSecret: options.serverClientSecret,
    ...(options.acceptRisk !== null && { acceptedRisks: options.acceptRisk }),
    onDelete: options.onDelete,
    runAsUser: options.runAsUser,
    profile: profile === null || profile === AUTO_DETECT_PROFILE ? null : profile.name,
    auto: profile === AUTO_DETECT_PROFILE,
    image,
    placement: options.nativeSidecar ? 'native-sidecar' : 'container',
    healthPort: listenHealth ?? (hasWebConfig ? HEALTH_PORT : null),
    // These flags become environment variables of the sidecar container, so their original text is
    // kept instead of the parsed values.
    overrides: Object.fromEntries(
      [OPTIONS.ports, OPTIONS.members, OPTIONS.observers].flatMap((option) => {
        const text = given.get(option.name)?.text;
        return text === undefined ? [] : [[toEnvVarName(option), text]];
      }),
    ),
  };
}
