import { INJECT_OPTIONS as OPTIONS, toEnvVarName } from '../../config/options.ts';
import {
  parseCommandLine,
  parseOption,
  parseOptions,
  type RawSettings,
} from '../../config/sources.ts';
import { quote, UsageError } from '../../config/usage-error.ts';
import { AUTO_PROFILE } from '../../config/values.ts';
import type { QuerySource } from '../../model/settings.ts';
import { type EnvOverrides, HEALTH_PORT, PROBE_PORT, type SidecarOptions } from './sidecar.ts';

/** What `inject` is to do. */
export interface InjectSettings {
  /** A path, or `-` for standard input. */
  readonly file: string;
  /** The names of the sets that are meant; all of known systems where there are none. */
  readonly statefulSets: readonly string[];
  readonly action: InjectAction;
}

export type InjectAction = { readonly kind: 'remove' } | AddProbeOptions;

/** What is added, and how. */
export interface AddProbeOptions extends SidecarOptions {
  readonly kind: 'add';
  /** The profile's name; `null` where the manifest is to show it. */
  readonly profile: string | null;
  /** Whether a manifest that shows several systems is an error. */
  readonly auto: boolean;
  /** `null` unless given. */
  readonly ask: readonly QuerySource[] | null;
  /** Ports and members as the user gave them. */
  readonly overrides: EnvOverrides;
  /** Whether to print a policy for the pods of operators instead. */
  readonly policy: boolean;
}

/** Reads the words after `inject`; throws a Problem that says what to write instead. */
export function readInjectArguments(args: readonly string[], version: string): InjectSettings {
  const { given, positionals: others } = parseCommandLine(args, 'inject');
  const [file = '-', second] = others;
  if (second !== undefined) {
    throw new UsageError(
      `unexpected argument ${quote(second)}; give one file, or - for standard input`,
    );
  }
  const statefulSets = parseOption(given, OPTIONS.statefulset) ?? [];
  if (parseOption(given, OPTIONS.remove)) {
    const other = [...given.keys()].find((name) => name !== 'remove' && name !== 'statefulset');
    if (other !== undefined)
      throw new UsageError(`--${other} has no effect with --remove; leave it out`);
    return { file, statefulSets, action: { kind: 'remove' } };
  }
  return { file, statefulSets, action: parseAddOptions(given, version) };
}

function parseAddOptions(given: RawSettings, version: string): AddProbeOptions {
  if (given.has('policy') && given.has('hold')) {
    throw new UsageError(
      '--hold has no effect with --policy, which changes no container of the server',
    );
  }
  const options = parseOptions(given, OPTIONS);
  const { profile, gate, hold, ask, policy, webConfigSecret, listenHealth } = options;
  if (listenHealth === PROBE_PORT) {
    throw new UsageError(
      `--listen-health: ${PROBE_PORT} is the probe's common port; choose another, such as ${HEALTH_PORT}`,
    );
  }
  return {
    ...{ kind: 'add', gate, hold, ask, policy, webConfigSecret },
    profile: profile === null || profile === AUTO_PROFILE ? null : profile.name,
    auto: profile === AUTO_PROFILE,
    image: options.image ?? `quorum-probe:${version}`,
    placement: options.nativeSidecar ? 'native-sidecar' : 'container',
    healthPort: listenHealth ?? (webConfigSecret === null ? null : HEALTH_PORT),
    // Ports and members as the probe will read them.
    overrides: Object.fromEntries(
      [OPTIONS.ports, OPTIONS.members, OPTIONS.observers].flatMap((option) => {
        const text = given.get(option.name)?.text;
        return text === undefined ? [] : [[toEnvVarName(option), text]];
      }),
    ),
  };
}
